package search

import (
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/trials"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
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
		size := kept.Size
		if rationale.Origin(r.State.GetProduction().GetOrigin()).IsInterim() {
			size = farSlowerSize(r.State, r.LastRanOn)
		}
		if kept.IsInDoubt() && size != nil && !proto.Equal(size, r.LastRanOn) {
			r.IsOutputIncomplete = true
			return runner.Close(a.Ctx, r, size, trials.LastIsInDoubt)
		}
	}
	return nil
}

// farSlowerSize applies [handover.FarSlowerSize] to a search and the size of one of its trials.
func farSlowerSize(s *karasuv1.SearchState, other *karasuv1.Configuration) *karasuv1.Configuration {
	var runs []model.Run
	for _, step := range s.GetSteps() {
		run, _ := wire.ToRun(step.GetRun()) // the daemon has validated it
		runs = append(runs, run)
	}
	move := rationale.Move{Named: other, Goal: rationale.GoalOfSearch(s.GetSettings())}
	return handover.FarSlowerSize(s.GetDoubts(), move, handover.CompletedAmong(runs))
}
