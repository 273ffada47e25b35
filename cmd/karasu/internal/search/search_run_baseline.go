package search

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/trials"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// baseline is the configuration on which the job would have run without the search.
type baseline struct {
	Configuration string  `json:"configuration"`
	Cost          float64 `json:"cost"`
	// Measured is false if the cost is a prediction.
	Measured bool `json:"measured"`
	// Runs is the number of runs that measured it.
	Runs int `json:"runs"`
	// MissedLimits is true if none of them met the target and the budget.
	MissedLimits bool `json:"missed_limits,omitempty"`
	// FromUser is true if the user stated the size, or ran the job on it before the search. Otherwise it is only the
	// search's first guess, and no saving is printed.
	FromUser bool `json:"from_user"`

	// inUnit is Cost in the search's cost_unit.
	inUnit float64
	// logSD is the standard error of ln(Cost).
	logSD float64
	// untriedType is true if no run has completed on its machine type. The prediction then cannot show a saving.
	untriedType bool
	// isUnchecked is true if only the first trial measured it, and the search ended before it could repeat that.
	isUnchecked bool
	// isDoubtful is true if the user did not ask for it, and its only trial disagrees with the other sizes.
	isDoubtful bool
}

// baseline returns nil if the cost of the configuration to compare with is unknown.
func (c searchRunCmd) baseline(a *cmdutil.App, launcher *wrapper.Launcher, r trials.Result) *baseline {
	compared, fromUser := c.compared(launcher, r)
	if cost, runs := measuredCost(r, compared); runs > 0 {
		metLimits := slices.ContainsFunc(r.State.GetSteps(), func(step *karasuv1.SearchStep) bool {
			return step.GetValid() && proto.Equal(step.GetRun().GetConfiguration(), compared)
		})
		isFirstTrial := runs == 1 && proto.Equal(r.State.GetSteps()[0].GetRun().GetConfiguration(), compared)
		return &baseline{
			Configuration: report.Configuration(compared), Cost: cost, Measured: true, Runs: runs, MissedLimits: !metLimits, FromUser: fromUser,
			inUnit: measuredInUnit(r, compared), logSD: measurementSD(r, runs), isUnchecked: isFirstTrial && r.End != trials.Concluded,
			isDoubtful: c.statedBaseline(launcher) == nil && r.State.GetFirstTrialDisagrees(),
		}
	}
	res, err := cmdutil.Call(a, cmdutil.Daemon.Recommend, &karasuv1.RecommendRequest{Settings: r.State.GetSettings(), Current: compared})
	if err != nil { // the answer is worth more than the comparison
		line, _ := cmdutil.Describe(err)
		a.Note("the result cannot be compared with %s: %s", report.Configuration(compared), line)
		return nil
	}
	cost := res.GetCurrent().GetCoreHours()
	if r.Spent.Priced {
		cost = res.GetCurrent().GetCostUsd()
	}
	if cost == 0 {
		return nil
	}
	triedType := slices.ContainsFunc(r.State.GetSteps(), func(step *karasuv1.SearchStep) bool {
		run := step.GetRun()
		return run.GetOutcome() == karasuv1.Outcome_OUTCOME_OK && strings.EqualFold(run.GetConfiguration().GetMachineType(), compared.GetMachineType())
	})
	return &baseline{
		Configuration: report.Configuration(compared), Cost: cost, FromUser: fromUser,
		inUnit: r.InUnit(compared, res.GetCurrent().GetRuntimeSeconds(), cost), logSD: predictionSD(res.GetCurrent()), untriedType: !triedType,
	}
}

// statedBaseline returns the size of --baseline or of the job's own command, or nil if there is neither.
func (c searchRunCmd) statedBaseline(launcher *wrapper.Launcher) *karasuv1.Configuration {
	if c.Baseline != nil {
		return c.Baseline.Message()
	}
	if launcher.Own.Validate() == nil {
		return wire.FromConfiguration(launcher.Own)
	}
	return nil
}

// ownSize returns the size on which the job runs without a result of its search, or nil if that is unknown.
func (c searchRunCmd) ownSize(a *cmdutil.App, r trials.Result) *karasuv1.Configuration {
	if stated := c.statedBaseline(r.Launcher); stated != nil {
		return stated
	}
	if tuning, _ := tuningOf(a, c.Job); tuning.GetBaseline() != nil { // most jobs have none yet
		return tuning.GetBaseline()
	}
	for _, step := range r.State.GetSteps() {
		if run := step.GetRun(); !run.GetTrial() && run.GetOutcome() == karasuv1.Outcome_OUTCOME_OK {
			return run.GetConfiguration()
		}
	}
	return nil
}

// compared returns the baseline's configuration. The search must have a completed run.
func (c searchRunCmd) compared(launcher *wrapper.Launcher, r trials.Result) (_ *karasuv1.Configuration, fromUser bool) {
	if stated := c.statedBaseline(launcher); stated != nil {
		return stated, true
	}
	// If the first run was disturbed, its repeat stands for it.
	first := slices.IndexFunc(r.State.GetSteps(), func(step *karasuv1.SearchStep) bool {
		_, runs := measuredCost(r, step.GetRun().GetConfiguration())
		return runs > 0
	})
	run := r.State.GetSteps()[first].GetRun()
	return run.GetConfiguration(), !run.GetTrial()
}

func describePayoff(out conclusion, amount func(float64) string) string {
	b := out.Baseline
	if b.Configuration == out.Best {
		return fmt.Sprintf("No trial was better than %s, so there is no saving to pay for it. To compare with another size, pass --baseline.", out.Best)
	}
	against := fmt.Sprintf("Against %s at %s", b.Configuration, amount(b.inUnit))
	switch b.Runs {
	case 0:
		against += " (predicted)"
	case 1:
		against += " (measured once)"
	}
	saving := b.inUnit - out.bestInUnit
	switch {
	case b.isDoubtful:
		return fmt.Sprintf("No saving is stated, because the first run, on %s, disagrees with the other sizes and was not repeated. To compare with a size, pass --baseline.", b.Configuration)
	case out.PayoffRuns == nil && b.MissedLimits && saving > 0:
		return against + ", the best size meets the limits that this size missed. Its saving is within the uncertainty."
	case out.PayoffRuns == nil && b.MissedLimits:
		return against + ", the best size saves nothing, but meets the limits that this size missed."
	case saving < 0 && !b.Measured:
		return against + ", the best size may cost more. No trial has completed on that baseline."
	case out.PayoffRuns == nil && saving > 0 && !b.Measured:
		return against + ", the best size saves nothing beyond the uncertainty of that prediction."
	case out.PayoffRuns == nil && saving > 0:
		return against + ", the best size saves nothing beyond the noise between runs."
	case out.PayoffRuns == nil:
		return against + ", the best size saves nothing."
	}
	certainty := fmt.Sprintf("Allowing for uncertainty, the saving is at least %s.", report.Percent(out.minSaving))
	if b.isUnchecked {
		certainty = "The search ended before it could check that first trial for a cold start, so this saving may be too high or absent."
	}
	return fmt.Sprintf("%s, each run saves %s (%s), so the search pays off after %s.\n%s",
		against, amount(saving), report.Percent(saving/b.inUnit), report.Counted(*out.PayoffRuns, "production run"), certainty)
}
