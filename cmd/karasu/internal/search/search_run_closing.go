package search

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/trials"
	"github.com/karasu-project/karasu/node/runs/doubt"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// leaveJobWhole makes a closing run if the search's trials have left the job's output incomplete. A search without
// a result has no size for it, and fails in any case.
func (c searchRunCmd) leaveJobWhole(a *cmdutil.App, runner *trials.Runner, r *trials.Result, failure error) error {
	hasResult := failure == nil && r.Signal == nil && r.Best != nil
	switch {
	case hasResult && r.IsOutputIncomplete:
		handed, _ := c.productionSize(a, *r) // the best size completes the output too
		return runner.Close(a.Ctx, r, handed.Size, trials.LastDidNotComplete)
	case r.IsOutputIncomplete:
		a.Note("%v, because %s", trials.ErrIncompleteOutput, trials.LastDidNotComplete)
	case hasResult && r.LastRanOn != nil && r.State.GetInDoubt():
		// That trial may have crashed unseen, whereas the size that the job keeps is known to work.
		kept, err := c.productionSize(a, *r)
		if err != nil {
			return err
		}
		if size := cmp.Or(kept.Size, farSlowerSize(r.State, r.LastRanOn)); kept.IsInDoubt() && size != nil && !proto.Equal(size, r.LastRanOn) {
			r.IsOutputIncomplete = true
			return runner.Close(a.Ctx, r, size, trials.LastIsInDoubt)
		}
	}
	return nil
}

// farSlowerSize stands in for the own size of a job that has none. If a doubt suspects an early crash, it returns the
// slowest size that has completed, provided that it took far longer than another. Otherwise it returns nil.
func farSlowerSize(s *karasuv1.SearchState, other *karasuv1.Configuration) (slowest *karasuv1.Configuration) {
	const far = 3
	if !slices.ContainsFunc(s.GetDoubts(), func(d *karasuv1.Doubt) bool { return doubt.Kind(d.GetKind()).SuspectsEarlyCrash() }) {
		return nil
	}
	longest, longestOnOther := 0.0, 0.0
	for _, step := range s.GetSteps() {
		switch run := step.GetRun(); {
		case run.GetOutcome() != karasuv1.Outcome_OUTCOME_OK:
		case proto.Equal(run.GetConfiguration(), other):
			longestOnOther = max(longestOnOther, run.GetRuntimeSeconds())
		case run.GetRuntimeSeconds() > longest:
			slowest, longest = run.GetConfiguration(), run.GetRuntimeSeconds()
		}
	}
	if longest < far*longestOnOther {
		return nil
	}
	return slowest
}
