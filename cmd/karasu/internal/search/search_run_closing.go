package search

import (
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/trials"
	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/rationale"
)

// leaveJobWhole makes a closing run if the search's trials have left the job's output incomplete. It makes none
// after a signal, or an error such as a cancelled trial, since the job may then be unwanted or still running.
func (c searchRunCmd) leaveJobWhole(a *cmdutil.App, runner *trials.Runner, r *trials.Result, failure error) error {
	hasResult := failure == nil && r.Signal == nil && r.Best != nil
	hasEndedByItself := r.Signal == nil && (failure == nil || trials.HasGivenUp(failure))
	switch {
	case hasResult && r.IsOutputIncomplete:
		handed, _ := c.productionSize(a, *r) // the best size completes the output too
		// A job that is being measured again keeps a size of its earlier command, on which this one may not work.
		if handed.IsInDoubt() && (handed.Size == nil || report.IsRemeasuring(r.State)) {
			handed.Size = handover.TrustedSize(r.State.GetDoubts(), r.Best.GetRun().GetConfiguration())
		}
		return runner.Close(a.Ctx, r, handed.Size, trials.LastDidNotComplete)
	case hasEndedByItself && r.IsOutputIncomplete:
		// The search fails in any case, and its own error comes last.
		if err := runner.CloseOnOwnSize(a.Ctx, r, c.ownSize(a, *r)); err != nil {
			a.Note("%s", cmdutil.OneLine(err.Error()))
		}
	case r.IsOutputIncomplete:
		a.Note("%v, because %s", trials.ErrIncompleteOutput, trials.LastDidNotComplete)
	case hasResult && r.LastRanOn != nil && r.State.GetInDoubt():
		// That trial may have crashed unseen, whereas the size that the job keeps is known to work.
		kept, err := c.productionSize(a, *r)
		if err != nil {
			return err
		}
		size := kept.Size
		if hasNoOwnSize := size == nil || rationale.Origin(r.State.GetProduction().GetOrigin()).IsInterim(); hasNoOwnSize {
			size = handover.TrustedSize(r.State.GetDoubts(), r.LastRanOn)
		}
		if kept.IsInDoubt() && size != nil && !proto.Equal(size, r.LastRanOn) {
			r.IsOutputIncomplete = true
			return runner.Close(a.Ctx, r, size, trials.LastIsInDoubt)
		}
	}
	return nil
}
