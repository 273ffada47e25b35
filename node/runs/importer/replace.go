package importer

import (
	"context"
	"fmt"

	"connectrpc.com/connect"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// ReplaceRuns implements the CorrectionService.
func (im *Importer) ReplaceRuns(ctx context.Context, req *connect.Request[karasuv1.ReplaceRunsRequest]) (*connect.Response[karasuv1.ReplaceRunsResponse], error) {
	replacements := make([]private.Replacement, len(req.Msg.GetReplacements()))
	for i, m := range req.Msg.GetReplacements() {
		var err error
		if replacements[i], err = im.toReplacement(m); err != nil {
			return nil, fmt.Errorf("replacement %d: %w", i+1, err)
		}
		replacements[i].Loan = loanOf(req.Msg)
	}
	done, err := im.private.ReplaceRuns(ctx, replacements)
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(&karasuv1.ReplaceRunsResponse{
		Deleted: uint32(done.Deleted), Imported: uint32(done.Added), Unchanged: uint32(done.Unchanged), KeptIds: done.Kept,
	}), nil
}

func (im *Importer) toReplacement(m *karasuv1.Replacement) (private.Replacement, error) {
	r := private.Replacement{IDs: m.GetIds()}
	for _, encoded := range m.GetRuns() {
		run, err := wire.ToRun(encoded)
		if err != nil {
			return r, err
		}
		r.Runs = append(r.Runs, run)
	}
	return r, im.spellMachineTypes(r.Runs)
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
