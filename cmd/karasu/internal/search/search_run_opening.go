package search

import (
	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/newjob"
	"github.com/karasu-project/karasu/cmd/karasu/internal/trials"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// introduce says what is about to happen, and warns of what that can cost.
func (c searchRunCmd) introduce(a *cmdutil.App, launcher *wrapper.Launcher, state *karasuv1.SearchState, runner *trials.Runner) {
	spent, isBrief := runner.Spent(), c.isBrief(a)
	hasConcluded := state.GetNext().GetStop() && spent.Trials >= c.MinRuns
	hasTrialsLeft := spent.Trials < c.maxRuns() && !hasConcluded
	if !isBrief {
		c.noteAim(a, state, runner)
	} else if hasTrialsLeft {
		a.Note("%s", c.openingLine(launcher, spent))
	}
	if launcher.Slurm {
		c.noteUnit(a, launcher, state)
		noteRanking(a, launcher, runner, isBrief)
	}
	if !isBrief && spent.Trials > 0 {
		a.Note("resuming after %s, which cost %s", report.Counted(spent.Trials, "trial"), spent.Describe())
	}
	if !hasTrialsLeft {
		return
	}
	if !isBrief {
		c.noteLimits(a, launcher, spent)
	}
	c.warnOfCost(a, launcher, runner)
}

func (c searchRunCmd) noteAim(a *cmdutil.App, state *karasuv1.SearchState, runner *trials.Runner) {
	a.Note("search %s: %s over %s%s", report.Clean(c.Job), report.DescribeAim(runner.Unit().Settings(state.GetSettings())),
		report.Counted(state.GetCandidates(), "size"), describeMethod(state.GetSettings()))
	if peers := state.GetPeers(); peers != "" {
		a.Note("%s", report.Clean(peers))
	}
}

// costLimit returns the limit on the cost of all trials, or "". It is firm if the user has stated it and a trial is ended there.
func (c searchRunCmd) costLimit(launcher *wrapper.Launcher, spent trials.Spending) (amount, flag string, isFirm bool) {
	isFirm = c.statedLimit() != "" && (launcher.Stoppable || c.stopsAtCost(launcher))
	switch {
	case spent.Priced:
		return report.Dollars(c.maxCostUSD()), "--max-cost", isFirm
	case c.MaxCoreHours != nil:
		return report.InCoreHours.Amount(c.maxCoreHours()), "--max-core-hours", isFirm
	}
	return "", "", false
}

func (c searchRunCmd) noteLimits(a *cmdutil.App, launcher *wrapper.Launcher, spent trials.Spending) {
	money := "no cost limit applies without prices or --max-core-hours"
	switch amount, flag, isFirm := c.costLimit(launcher, spent); {
	case isFirm:
		money = "the limit for all trials is " + amount + " (" + flag + ")"
	case amount != "":
		money = "no trial starts after " + amount + " (" + flag + ")"
	}
	a.Note("the command will run up to %s (--max-runs), so its job must be safe to repeat; %s", report.Counted(c.maxRuns()-spent.Trials, "time"), money)
}

// warnOfCost names the ways in which this command's trials can cost more than its limits suggest.
func (c searchRunCmd) warnOfCost(a *cmdutil.App, launcher *wrapper.Launcher, runner *trials.Runner) {
	if launcher.Slurm {
		a.Note("%s", runner.DescribeWorstCost())
	}
	if launcher.HidesSlurm && !launcher.Trusted() {
		a.Note("warning: Karasu cannot follow this Slurm job, so a trial's time includes its wait in the queue and is in doubt, " +
			"unless the job writes its runtime to $KARASU_RUNTIME_FILE")
	}
}

// warnOfOtherLabels says that a new search ignores the job's earlier runs, of which latest may be nil. Another
// infrastructure alone is a move, whose search is not expected to use them.
func (c searchRunCmd) warnOfOtherLabels(a *cmdutil.App, latest *karasuv1.Run, searched *karasuv1.Workload) {
	earlier := latest.GetWorkload()
	hasSameProgram := earlier.GetFramework() == searched.GetFramework() && earlier.GetAlgorithm() == searched.GetAlgorithm()
	if latest == nil || newjob.IsOnStandIn(latest) || hasSameProgram {
		return
	}
	relabel := []string{"karasu", "jobs", "set", c.Job,
		"--infrastructure", searched.GetInfrastructure(), "--framework", searched.GetFramework(), "--algorithm", searched.GetAlgorithm()}
	a.Note("warning: the job's earlier runs are labelled %s, so this search does not use them; if they are of the same program and machines, run: %s",
		report.Title(earlier), shellLine(relabel))
}
