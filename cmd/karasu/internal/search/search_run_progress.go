package search

import (
	"context"
	"fmt"
	"os"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/trials"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// confirmer returns [trials.Options.Confirm], which is nil unless a person both reads and types.
func (c searchRunCmd) confirmer(a *cmdutil.App) func(context.Context, string) bool {
	if input, isFile := a.Stdin.(*os.File); !isFile || !cmdutil.IsTerminal(input) || !c.isBrief(a) {
		return nil
	}
	return func(ctx context.Context, question string) bool {
		asking := *a
		asking.Ctx = ctx
		return asking.Confirm(question)
	}
}

// progress reports the trials of a search on standard error.
type progress struct {
	app     *cmdutil.App
	isBrief bool
}

// starting announces a trial.
func (p progress) starting(description string) { p.app.Note("%s", cmdutil.OneLine(description)) }

// recorded shows a trial's result. A brief search leaves that to its table, unless the trial did not complete.
func (p progress) recorded(state *karasuv1.SearchState, index int) {
	run := state.GetSteps()[index].GetRun()
	if p.isBrief && run.GetOutcome() == karasuv1.Outcome_OUTCOME_OK {
		return
	}
	state = report.InCostUnit(state)
	measured := describeStep(state, state.GetSteps()[index])
	if hasSuspectRuns := trials.IsChecking(state) && !report.IsRemeasuring(state); hasSuspectRuns { // they are no basis for a verdict
		measured = fmt.Sprintf("%s, %s after %s", report.Configuration(run.GetConfiguration()), report.Outcome(run.GetOutcome()), report.Seconds(run.GetRuntimeSeconds()))
	}
	if p.isBrief {
		p.app.Note("%s", measured)
		return
	}
	// The final table ranks the runs with hindsight, and could contradict a rank that is stated now.
	p.app.Note("run %d: %s", index+1, measured)
}
