package ingest

import (
	"context"
	"slices"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/ingest/internal/conflict"
	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/wire"
)

// The daemon applies a request in one transaction of at most 2,000 runs and 2 MiB. A request is
// sent once it has reached one of its limits, so it may exceed them by one replacement.
const (
	maxReplacementRows = 100
	fullRequestRows    = 1000
	fullRequestBytes   = 512 << 10
)

// replace stores the rows of conflicts in place of their stored runs, which it deletes or only keeps from counting. Each conflict is resolved
// completely or not at all, and an interrupt takes effect between two requests.
func (r *importResult) replace(a *cmdutil.App, conflicts []conflict.Conflict, keepsOld bool) error {
	daemon, err := cmdutil.Service(a, karasuv1connect.NewCorrectionServiceClient)
	if err != nil {
		return err
	}
	for len(conflicts) > 0 {
		if err := a.Ctx.Err(); err != nil {
			return err
		}
		request := nextRequest(conflicts)
		request.KeepsOld = keepsOld
		res, err := daemon.ReplaceRuns(context.WithoutCancel(a.Ctx), connect.NewRequest(request))
		if err != nil {
			return err
		}
		r.Imported += res.Msg.GetImported()
		r.Unchanged += res.Msg.GetUnchanged()
		isKept := func(id string) bool { return slices.Contains(res.Msg.GetKeptIds(), id) }
		for i, sent := range request.GetReplacements() {
			switch {
			case slices.ContainsFunc(sent.GetIds(), isKept):
				r.addConflict(conflicts[i], keptLog)
			case keepsOld && conflicts[i].Evidence == conflict.Resized:
				r.addConflict(conflicts[i], keptResized)
			case keepsOld:
				r.addConflict(conflicts[i], keptBoth)
			case onlyUpdatesChecksum(conflicts[i]):
				r.Imported--
				r.Unchanged++
			default:
				r.addConflict(conflicts[i], replaced)
			}
		}
		conflicts = conflicts[len(request.GetReplacements()):]
	}
	return nil
}

// withoutMovedRows drops the conflicts in which the stored runs are the table's own rows, after a change of their job. An
// unchanged table corrects nothing, so only --replace undoes that change.
func withoutMovedRows(a *cmdutil.App, conflicts []conflict.Conflict) ([]conflict.Conflict, error) {
	var rows []model.Run
	for _, found := range conflicts {
		rows = append(rows, found.Rows...)
	}
	moved, err := findMovedRows(a, rows)
	isMoved := map[string]bool{}
	for i := range moved {
		isMoved[rows[i].ID()] = true
	}
	return slices.DeleteFunc(conflicts, func(found conflict.Conflict) bool {
		return !slices.ContainsFunc(found.Rows, func(row model.Run) bool { return !isMoved[row.ID()] })
	}), err
}

// findMovedRows returns the positions of the rows whose stored runs have been renamed or relabelled with their jobs.
func findMovedRows(a *cmdutil.App, rows []model.Run) (map[int]bool, error) {
	daemon, err := cmdutil.Service(a, karasuv1connect.NewCorrectionServiceClient)
	if err != nil {
		return nil, err
	}
	isMoved := map[int]bool{}
	for first := 0; first < len(rows); first += fullRequestRows {
		request := new(karasuv1.FindMovedRowsRequest)
		for _, row := range rows[first:min(first+fullRequestRows, len(rows))] {
			request.Rows = append(request.Rows, wire.FromRun(row))
		}
		res, err := daemon.FindMovedRows(a.Ctx, connect.NewRequest(request))
		if err != nil {
			return nil, err
		}
		for _, at := range res.Msg.GetPositions() {
			isMoved[first+int(at)] = true
		}
	}
	return isMoved, nil
}

// onlyUpdatesChecksum reports whether a guessed run is stored again only because other lines of its file have changed.
func onlyUpdatesChecksum(found conflict.Conflict) bool {
	stored, row := found.Stored[0], found.Rows[0]
	staysGuessed := stored.Doubts.Has(model.DoubtGuessedReading) && row.Doubts.Has(model.DoubtGuessedReading)
	hasUtilisation := stored.Metrics != model.Metrics{}
	return staysGuessed && !hasUtilisation && len(found.Stored) == 1 && conflict.IsSameRun(stored, row)
}

// nextRequest has one replacement for each of the first conflicts.
func nextRequest(conflicts []conflict.Conflict) *karasuv1.ReplaceRunsRequest {
	request := &karasuv1.ReplaceRunsRequest{}
	rows, size := 0, 0
	for _, found := range conflicts {
		m := &karasuv1.Replacement{}
		for _, run := range found.Stored {
			m.Ids = append(m.Ids, run.ID())
		}
		for _, row := range found.Rows {
			m.Runs = append(m.Runs, wire.FromRun(row))
		}
		request.Replacements = append(request.Replacements, m)
		rows += max(len(m.Ids), len(m.Runs))
		size += proto.Size(m)
		if rows >= fullRequestRows || size >= fullRequestBytes {
			break
		}
	}
	return request
}
