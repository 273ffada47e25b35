package importer

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/private"
)

// Rules and families know a job by the name that its logs give it. The user's renames and relabellings are applied
// after them, so that naming the logs again does not undo those.

// afterMoves returns a log's run with the name and the labels that its job has now.
func (im *Importer) afterMoves(run model.Run, e *model.Execution) model.Run {
	return im.private.AfterMoves(run, e.Properties[naming.PropertyJob] != "")
}

// FindMovedRows implements the CorrectionService.
func (im *Importer) FindMovedRows(ctx context.Context, req *connect.Request[karasuv1.FindMovedRowsRequest]) (*connect.Response[karasuv1.FindMovedRowsResponse], error) {
	if n := len(req.Msg.GetRows()); n > private.MaxBatch {
		return nil, fmt.Errorf("%w: %d rows in one request, at most %d", private.ErrBatchTooLarge, n, private.MaxBatch)
	}
	rows, err := im.toRuns(req.Msg.GetRows())
	if err != nil {
		return nil, err
	}
	moved, err := im.private.MovedRuns(ctx, rows)
	if err != nil {
		return nil, err
	}
	out := new(karasuv1.FindMovedRowsResponse)
	for _, i := range slices.Sorted(maps.Keys(moved)) {
		out.Positions = append(out.Positions, uint32(i))
	}
	return connect.NewResponse(out), nil
}

// nameInLogs returns the name that a job had before the user renamed it.
func nameInLogs(db *private.DB, job string) string {
	if moves := db.JobRecord(job).GetLogMoves(); len(moves) > 0 {
		return moves[0].GetFromJob()
	}
	return job
}

// presentName reverses [nameInLogs].
func presentName(db *private.DB, name string) string {
	return db.AfterMoves(model.Run{Workload: model.Workload{Job: name}}, false).Workload.Job
}

// ChangeJobs calls change while no log is stored or named. The user has then acted on the present
// names, so they are no longer provisional.
func (im *Importer) ChangeJobs(change func() error) error {
	im.renaming.Lock()
	defer im.renaming.Unlock()
	im.families.mu.Lock()
	defer im.families.mu.Unlock()
	im.families.byName = nil
	im.families.imports = nil
	clear(im.oneMeasure)
	im.classes.unload()
	return change()
}
