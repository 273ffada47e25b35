package search

import (
	"bytes"
	"fmt"

	"github.com/karasu-project/karasu/cmd/karasu/internal/chart"
	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/newjob"
	"github.com/karasu-project/karasu/cmd/karasu/internal/trials"
	"github.com/karasu-project/karasu/node/base/machine"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
)

// In a terminal, a search prints each fact once: an opening line, a line as each trial starts, and at the end one
// table, the result and what to run. Only warnings are added. karasu search status --explain has the rest.

// isBrief reports whether a person sees both the progress and the result. Scripts may read a redirected result, so
// that keeps all its lines and tables.
func (c searchRunCmd) isBrief(a *cmdutil.App) bool {
	return !c.JSON && cmdutil.IsTerminal(a.Stdout) && cmdutil.IsTerminal(a.Stderr)
}

// openingLine states the limits of a search that has trials left.
func (c searchRunCmd) openingLine(launcher *wrapper.Launcher, spent trials.Spending) string {
	noun := "trial"
	if spent.Trials > 0 {
		noun = "more trial"
	}
	limits := report.Counted(c.maxRuns()-spent.Trials, noun)
	switch amount, _, isFirm := c.costLimit(launcher, spent); {
	case isFirm:
		limits += " and " + amount + " in all"
	case amount != "":
		limits += ", and none after " + amount
	}
	return fmt.Sprintf("search %s: up to %s, so the job must be safe to repeat", report.Clean(c.Job), limits)
}

// printBriefly ends on the answer and the next command.
func (c searchRunCmd) printBriefly(w *bytes.Buffer, out conclusion, r trials.Result) {
	printOneTable(w, r)
	fmt.Fprintln(w)
	if speaksForItself := r.End == trials.Concluded && r.Best != nil; !speaksForItself {
		fmt.Fprintln(w, c.describeEnd(r))
	}
	if peers := r.State.GetPeers(); peers != "" {
		fmt.Fprintln(w, report.Clean(peers))
	}
	c.printAccount(w, out, r)
	c.printAnswer(w, out, r)
}

// printOneTable prints the table that suits the search's goal.
func printOneTable(w *bytes.Buffer, r trials.Result) {
	settings, curve := r.State.GetSettings(), r.State.GetScaling()
	measured := len(report.MeasuredPoints(curve))
	curveHasEveryTrial := r.Unit == report.InCoreHours && measured == len(r.State.GetSteps())
	switch {
	case report.Several(settings.GetObjective()) && len(r.State.GetFront()) > 0:
		chart.PrintFront(w, r.State)
	case measured > 1 && (isStudy(settings) || curveHasEveryTrial):
		printMeasuredScaling(w, curve)
	default:
		fmt.Fprintln(w)
		printSteps(w, r.State, false)
	}
}

// printStudyBriefly names a study's result, whose figures are in its table.
func (c searchRunCmd) printStudyBriefly(w *bytes.Buffer, out conclusion, r trials.Result) {
	size := "largest size"
	if r.End != trials.Concluded {
		size = "largest measured size"
	}
	fmt.Fprintf(w, "Result: %s, the %s with an efficiency of at least %s.", out.Best, size, report.Percent(r.State.GetSettings().GetMinEfficiency()))
	out.printCommand(w)
}

// printCoreLimit says if the cores of this machine, and not the job, have limited a result.
func (c searchRunCmd) printCoreLimit(w *bytes.Buffer, r trials.Result) {
	listsSizes := len(c.asked.GetScaleOuts())+len(c.asked.GetConfigurations()) > 0
	usesAllCores := int(r.Best.GetRun().GetConfiguration().GetScaleOut()) == machine.This().Cores
	if usesAllCores && !listsSizes && newjob.WorksHere(r.State.GetSettings()) {
		fmt.Fprintln(w, "This machine has no more cores.")
	}
}
