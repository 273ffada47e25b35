package web

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/web/internal/chart"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// machineTypes returns those of the search's candidates.
func (v searchView) machineTypes() (names []string) {
	for _, p := range v.GetForecasts() {
		names = append(names, p.GetConfiguration().GetMachineType())
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// shownType returns the machine type of the curve: the chosen one, or else that of the best or the next size.
func (v searchView) shownType() string {
	names := v.machineTypes()
	if chosen := v.Query.Get("type"); slices.Contains(names, chosen) {
		return chosen
	}
	usual := cmp.Or(v.GetIncumbent(), v.GetNext().GetPrediction())
	return cmp.Or(usual.GetConfiguration().GetMachineType(), cmp.Or(names...))
}

// TypeMenu returns the machine types whose curve can be shown.
func (v searchView) TypeMenu() (menu []choice) {
	shown := v.shownType()
	for _, name := range v.machineTypes() {
		menu = append(menu, choice{report.Clean(name), name, name == shown})
	}
	return menu
}

// Chart draws the forecast for one machine type, with its runs. It is nil while nothing says how long the job takes.
func (v searchView) Chart() *chart.Chart {
	machineType := v.shownType()
	var band, curve, best []chart.Point
	for _, p := range v.GetForecasts() { // those of one machine type are sorted by size
		c := p.GetConfiguration()
		if c.GetMachineType() != machineType {
			continue
		}
		at := chart.Point{X: float64(c.GetScaleOut()), Y: p.GetRuntimeSeconds()}
		if v.isBest(c) {
			best = append(best, at)
		}
		low, high := p.GetRuntimeLowSeconds(), p.GetRuntimeHighSeconds()
		at.Tip = fmt.Sprintf("%s\n%s (80%%: %s to %s)", size(c), duration(at.Y), duration(low), duration(high))
		curve, band = append(curve, at), append(band, chart.Point{X: at.X, Y: low, To: high})
	}
	if len(curve) == 0 || !v.GetNext().GetLevelKnown() {
		return nil
	}
	units := report.SizeUnits(v.GetSettings().GetWorkload().GetInfrastructure(), machineType)
	c := &chart.Chart{Title: "Runtime by size", XLabel: capital(units), X: chart.Count, Y: chart.Seconds, Log: true}
	c.Add("80% interval", chart.Band, chart.Pale, band...)
	c.Add("Forecast", chart.Line, chart.Primary, curve...)
	if target := v.GetSettings().GetTargetSeconds(); target > 0 {
		c.Add("Deadline", chart.Level, chart.Bad, chart.Point{Y: target})
	}
	v.addRuns(c, machineType)
	c.Add("Best", chart.Rings, chart.Ink, best...)
	return c
}

func (v searchView) addRuns(c *chart.Chart, machineType string) {
	var completed, ignored, incomplete []chart.Point
	for i, step := range v.GetSteps() {
		run := step.GetRun()
		at := chart.Point{X: float64(run.GetConfiguration().GetScaleOut()), Y: cmp.Or(step.GetAdjustedRuntimeSeconds(), run.GetRuntimeSeconds())}
		at.Tip = fmt.Sprintf("Run %d on %s\n%s, %s", i+1, size(run.GetConfiguration()), duration(run.GetRuntimeSeconds()), report.StepOutcome(v.GetSettings(), step))
		switch {
		case at.Y == 0, run.GetConfiguration().GetMachineType() != machineType:
		case run.GetOutcome() != karasuv1.Outcome_OUTCOME_OK:
			incomplete = append(incomplete, at)
		case run.GetIgnored() != "":
			ignored = append(ignored, at)
		default:
			completed = append(completed, at)
		}
	}
	c.Add("Run", chart.Dots, chart.Primary, completed...)
	c.Add("Ignored", chart.Dots, chart.Muted, ignored...)
	c.Add("Stopped or failed", chart.Squares, chart.Bad, incomplete...)
}

// History draws each run's objective and the best so far, as the optimisation history of Optuna does. It is nil before
// the second run, and for a goal that is not one quantity.
func (v searchView) History() *chart.Chart {
	s := report.InCostUnit(v.SearchState)
	objective := cmp.Or(s.GetSettings().GetObjective(), "cost")
	if len(s.GetSteps()) < 2 || report.Several(objective) || s.GetSettings().GetMinEfficiency() > 0 {
		return nil
	}
	var best, valid, others []chart.Point
	for i, step := range s.GetSteps() {
		at := chart.Point{X: float64(i + 1), Y: step.GetObjective()}
		at.Tip = fmt.Sprintf("Run %d on %s\n%s, %s", i+1, size(step.GetRun().GetConfiguration()), prose(report.Objective(objective, at.Y)), report.StepOutcome(s.GetSettings(), step))
		if step.Best != nil {
			best = append(best, chart.Point{X: at.X, Y: step.GetBest()})
		}
		switch {
		case step.Objective == nil:
		case step.GetValid():
			valid = append(valid, at)
		default:
			others = append(others, at)
		}
	}
	unit := map[string]chart.Unit{"cost": chart.Dollars, "runtime": chart.Seconds}[objective]
	c := &chart.Chart{Title: "Best " + report.ObjectiveNoun(objective) + " so far", XLabel: "Run", X: chart.Count, Y: unit}
	c.Add("Best so far", chart.Steps, chart.Good, best...)
	c.Add("Run", chart.Dots, chart.Primary, valid...)
	c.Add("Missed the goal", chart.Squares, chart.Bad, others...)
	return cmp.Or(withData(c)...)
}
