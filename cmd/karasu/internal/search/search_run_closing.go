package search

import (
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/trials"
	"github.com/karasu-project/karasu/node/wrapper"
)

// leaveJobWhole makes a closing run if the search's trials have left the job's output incomplete. A search without
// a result has no size for it, and fails in any case.
func (c searchRunCmd) leaveJobWhole(a *cmdutil.App, runner *trials.Runner, r *trials.Result, failure error) error {
	hasResult := failure == nil && r.Signal == nil && r.Best != nil
	switch {
	case hasResult && r.IsOutputIncomplete:
		return runner.Close(a.Ctx, r, c.productionSize(a, *r).Size, trials.LastDidNotComplete)
	case r.IsOutputIncomplete:
		a.Note("%v, because %s", trials.ErrIncompleteOutput, trials.LastDidNotComplete)
	case hasResult && r.LastRanOn != nil && r.State.GetInDoubt():
		// That trial may have crashed unseen, whereas the size that the job keeps is known to work.
		if kept := c.productionSize(a, *r); kept.IsInDoubt() && kept.Size != nil && !proto.Equal(kept.Size, r.LastRanOn) {
			r.IsOutputIncomplete = true
			return runner.Close(a.Ctx, r, kept.Size, trials.LastIsInDoubt)
		}
	}
	return nil
}

// productionSize returns what production gets after a search with a result. Its size is nil if it gets none.
func (c searchRunCmd) productionSize(a *cmdutil.App, r trials.Result) wrapper.Handover {
	addProduction(a, r.State)
	tuning, _ := tuningOf(a, c.Job) // most jobs have none yet
	return r.Launcher.Searched().After(tuning).HandOver(r.Best.GetRun().GetConfiguration(), r.State, r.State.GetDoubts())
}
