package search

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/trials"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// quickTrial is the longest that a person is expected to wait without being told for what.
const quickTrial = 10 * time.Second

// isBrief reports whether a person sees both the progress and the result, which then does not repeat the trials.
// Scripts may read a redirected result, so that keeps all its lines and tables.
func (c searchRunCmd) isBrief(a *cmdutil.App) bool {
	return !c.JSON && cmdutil.IsTerminal(a.Stdout) && cmdutil.IsTerminal(a.Stderr)
}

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
	// mayQueue is true if a quick trial says nothing about the wait for the next one.
	mayQueue bool

	started  time.Time
	wasQuick bool
}

// starting announces a trial. A brief search omits that after a quick one, since the result will follow at once.
func (p *progress) starting(description string) {
	expectsWait := p.mayQueue || !p.wasQuick
	if expectsWait || !p.isBrief {
		p.app.Note("%s", cmdutil.OneLine(description))
	}
	p.started, p.wasQuick = p.app.Now(), false
}

// recorded shows a trial's result.
func (p *progress) recorded(state *karasuv1.SearchState, index int) {
	p.wasQuick, state = p.app.Now().Sub(p.started) < quickTrial, report.InCostUnit(state)
	measured := describeStep(state, state.GetSteps()[index])
	hasSuspectRuns := trials.IsChecking(state) && !report.IsRemeasuring(state)
	if run := state.GetSteps()[index].GetRun(); hasSuspectRuns { // they are no basis for a verdict
		measured = fmt.Sprintf("%s, %s after %s", report.Configuration(run.GetConfiguration()), report.Outcome(run.GetOutcome()), report.Seconds(run.GetRuntimeSeconds()))
	}
	if !p.isBrief {
		// The final table ranks the runs with hindsight, and could contradict a rank that is stated now.
		p.app.Note("run %d: %s", index+1, measured)
		return
	}
	number := 0
	for _, step := range state.GetSteps()[:index+1] {
		if step.GetRun().GetTrial() {
			number++
		}
	}
	p.app.Note("trial %d: %s%s", number, measured, describeRank(state, index))
}
