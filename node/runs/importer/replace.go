package importer

import (
	"context"
	"fmt"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// ReplaceRuns implements the CorrectionService.
func (im *Importer) ReplaceRuns(ctx context.Context, req *connect.Request[karasuv1.ReplaceRunsRequest]) (*connect.Response[karasuv1.ReplaceRunsResponse], error) {
	replacements := make([]private.Replacement, len(req.Msg.GetReplacements()))
	for i, m := range req.Msg.GetReplacements() {
		var err error
		if replacements[i].Runs, err = im.toRuns(m.GetRuns()); err != nil {
			return nil, fmt.Errorf("replacement %d: %w", i+1, err)
		}
		replacements[i].IDs, replacements[i].Loan, replacements[i].KeepsOld = m.GetIds(), loanOf(req.Msg), req.Msg.GetKeepsOld()
		for k := range replacements[i].Runs {
			// The machine type that a table lends names a node, whereas that of a search is also its unit.
			if a := &replacements[i].Runs[k].Allocation; replacements[i].Loan == private.CommandLoan && a.Unit == model.NodeUnit {
				a.Unit = ""
			}
		}
	}
	done, err := im.private.ReplaceRuns(ctx, replacements)
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(&karasuv1.ReplaceRunsResponse{
		Deleted: uint32(done.Deleted), Imported: uint32(done.Added), Unchanged: uint32(done.Unchanged), KeptIds: done.Kept,
	}), nil
}

// toRuns validates some rows, and gives their machine types the catalog's spelling.
func (im *Importer) toRuns(messages []*karasuv1.Run) (runs []model.Run, _ error) {
	for _, m := range messages {
		run, err := wire.ToRun(m)
		if err != nil {
			return nil, err
		}
		runs = append(runs, run)
	}
	return runs, im.spellMachineTypes(runs)
}

func loanOf(req *karasuv1.ReplaceRunsRequest) private.Loan {
	switch {
	case !req.GetLendsLabels():
		return private.NoLoan
	case req.GetForSearch():
		return private.SearchLoan
	}
	return private.CommandLoan
}

// Import stores the runs of one request, as [private.DB.Import] describes. Their machine types must be in the catalog.
func (im *Importer) Import(ctx context.Context, in private.Import) (private.Imported, error) {
	if err := im.spellMachineTypes(in.Runs); err != nil {
		return private.Imported{}, err
	}
	return im.private.Import(ctx, in)
}
