package search

import (
	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/trials"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// leaveJobWhole makes a closing run if the search's trials have left the job's output incomplete. A search without
// a result has no size for it, and fails in any case.
func (c searchRunCmd) leaveJobWhole(a *cmdutil.App, runner *trials.Runner, r *trials.Result, failure error) error {
	switch {
	case !r.IsOutputIncomplete:
		return nil
	case failure != nil || r.Signal != nil || r.Best == nil:
		a.Note("%v, because the last trial did not complete", trials.ErrIncompleteOutput)
		return nil
	}
	return runner.Close(a.Ctx, r, c.productionSize(a, *r))
}

// productionSize returns the size that production gets after a search with a result, or nil if it gets none.
func (c searchRunCmd) productionSize(a *cmdutil.App, r trials.Result) *karasuv1.Configuration {
	addProduction(a, r.State)
	tuning, _ := tuningOf(a, c.Job) // most jobs have none yet
	return r.Launcher.Searched().After(tuning).HandOver(r.Best.GetRun().GetConfiguration(), r.State, r.State.GetDoubts()).Size
}
