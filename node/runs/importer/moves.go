package importer

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/private"
)

// Rules and families know a job by the name that its logs give it. The user's renames and relabellings are applied
// after them, so that naming the logs again does not undo those.

// afterMoves returns a log's run with the name and the labels that its job has now.
func (im *Importer) afterMoves(run model.Run, e *model.Execution) model.Run {
	return im.private.AfterMoves(run, e.Properties[naming.PropertyJob] != "")
}

// asMoved gives the rows that were stored before their job was renamed or relabelled the names that they have now, so
// that importing their table again adds nothing. New rows keep what they state.
func (im *Importer) asMoved(ctx context.Context, rows []model.Run) []model.Run {
	rows = slices.Clone(rows)
	for i, row := range rows {
		if row.Allocation.FromDump { // the store recognises it
			continue
		}
		moved := im.private.AfterMoves(row, false)
		if moved.Configuration == row.Configuration && moved.Workload.Identity() == row.Workload.Identity() {
			continue
		}
		if stored, err := im.private.GetRun(ctx, moved.ID()); err == nil {
			rows[i] = stored
		}
	}
	return rows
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
