package web

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/web/internal/chart"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Charts returns the job's charts that have data.
func (v *jobView) Charts() []*chart.Chart {
	runtime := v.historyChart("Runtime per run", chart.Seconds, runRow.GetRuntimeSeconds)
	scaling, backtest := v.scalingChart(), v.backtestChart()
	if v.Deadline > 0 {
		for _, c := range withData(runtime, scaling, backtest) {
			c.Add("Deadline", chart.Level, chart.Bad, chart.Point{Y: v.Deadline})
		}
	}
	return withData(runtime, v.costChart(), scaling, v.frontChart(), backtest)
}

// costChart leaves out the runs whose cost is not in the job's unit.
func (v *jobView) costChart() *chart.Chart {
	unit := report.CostUnit(v.GetCostUnit())
	if unit == "" || unit == report.InDollars || slices.ContainsFunc(v.runs(), func(r runRow) bool { return r.CostUsd != nil }) {
		return v.historyChart("Cost per run", chart.Dollars, runRow.GetCostUsd)
	}
	return v.historyChart(capital(report.ObjectiveNoun(string(unit)))+" per run", chart.Number, func(r runRow) float64 {
		return *cmp.Or(unit.Of(r.AnalyzedRun), new(float64))
	})
}

// backtestChart shows the stored runs beside their replays on a proposed size.
func (v *jobView) backtestChart() *chart.Chart {
	advice := v.GetAdvice()
	c := &chart.Chart{Title: "Backtest on " + size(advice.GetProposed()), XLabel: "Start (UTC)", X: chart.Time, Y: chart.Seconds}
	sample := advice.GetBacktest().GetSample()
	if len(sample) < 2 || sample[0].GetStart() == "" || advice.GetProposed().GetScaleOut() == v.GetScaleOut() && advice.GetAction() != report.ActionSwitch {
		return c
	}
	var measured []chart.Point
	replayed := map[bool][]chart.Point{}
	for _, r := range sample {
		tip := fmt.Sprintf("%s UTC\nTook %s\nWould take %s", when(r.GetStart()), duration(r.GetRuntimeSeconds()), duration(r.GetReplayedSeconds()))
		measured = append(measured, chart.Point{X: unix(r.GetStart()), Y: r.GetRuntimeSeconds()})
		replayed[r.GetLate()] = append(replayed[r.GetLate()], chart.Point{X: unix(r.GetStart()), Y: r.GetReplayedSeconds(), Tip: tip})
	}
	c.Add("Measured", chart.Dots, chart.Muted, measured...)
	c.Add("Replayed", chart.Triangles, chart.Good, replayed[false]...)
	c.Add("Late", chart.Squares, chart.Bad, replayed[true]...)
	return c
}

func withData(charts ...*chart.Chart) []*chart.Chart {
	return slices.DeleteFunc(charts, func(c *chart.Chart) bool { return len(c.Series) == 0 })
}

// historyChart plots one value of each run; 0 is unknown. A single run makes no chart.
func (v *jobView) historyChart(title string, unit chart.Unit, value func(runRow) float64) *chart.Chart {
	c, runs := &chart.Chart{Title: title, XLabel: "Start (UTC)", X: chart.Time, Y: unit}, v.runs()
	if slices.ContainsFunc(runs, func(r runRow) bool { return r.GetStart() == "" }) {
		c.XLabel, c.X = "Run number", chart.Count
	}
	var line, ordinary, trials, ignored, failed, changes []chart.Point
	for i, r := range runs {
		p := chart.Point{X: float64(i + 1), Y: value(r), Tip: r.tip()}
		if c.X == chart.Time {
			p.X = unix(r.GetStart())
		}
		switch {
		case p.Y == 0:
		case r.GetOutcome() != model.OK.String():
			failed = append(failed, p)
		case r.GetIgnored() != "":
			ignored = append(ignored, p)
		case r.Trial:
			trials, line = append(trials, p), append(line, chart.Point{X: p.X, Y: p.Y})
		default:
			ordinary, line = append(ordinary, p), append(line, chart.Point{X: p.X, Y: p.Y})
		}
	}
	if len(line)+len(ignored)+len(failed) < 2 {
		return c
	}
	c.Add("", chart.Line, chart.Pale, line...)
	c.Add("Run", chart.Dots, chart.Primary, ordinary...)
	c.Add("Trial", chart.Triangles, chart.Warning, trials...)
	c.Add("Ignored", chart.Dots, chart.Muted, ignored...)
	c.Add("Failed", chart.Squares, chart.Bad, failed...)
	for _, change := range v.GetChanges() {
		if c.X == chart.Time {
			changes = append(changes, chart.Point{X: unix(change.GetStart()), Tip: sentence(change.GetText())})
		}
	}
	c.Add("Change point", chart.Vertical, chart.Muted, changes...)
	return c
}

func (r runRow) tip() string {
	text := duration(r.GetRuntimeSeconds())
	if amount := costOf(r.AnalyzedRun); amount != report.Unknown {
		text += ", " + amount
	}
	if r.GetOutcome() != model.OK.String() {
		text += ", " + r.GetOutcome()
	}
	if text += "\n" + size(r); r.Trial {
		text += " (trial)"
	}
	if r.GetInputBytes() > 0 {
		text += "\n" + report.Size(r.GetInputBytes()) + " input"
	}
	if r.GetStart() != "" {
		text += "\n" + when(r.GetStart()) + " UTC"
	}
	return text
}

func predictionTip(p *karasuv1.ScalingPoint) string {
	text := fmt.Sprintf("%s\n%s (80%%: %s to %s)", size(p),
		duration(p.GetRuntimeSeconds()), duration(p.GetRuntimeLowSeconds()), duration(p.GetRuntimeHighSeconds()))
	if amount := costOf(p); amount != report.Unknown {
		text += "\n" + amount + " per run"
	}
	if p.GetRuns() == 0 {
		return text + "\nNot tried"
	}
	return text + "\n" + report.Counted(p.GetRuns(), "run")
}

// Workers names what the job's scale-out counts.
func (v *jobView) Workers() string {
	return capital(report.SizeUnits(v.GetInfrastructure(), v.GetMachineType()))
}

func (v *jobView) scalingChart() *chart.Chart {
	c := &chart.Chart{Title: "Runtime by size", XLabel: v.Workers(), X: chart.Count, Y: chart.Seconds, Log: true}
	if v.GetScalingBasis() == report.BasisStreaming {
		return c
	}
	position := func(p *karasuv1.ScalingPoint) chart.Point {
		return chart.Point{X: float64(p.GetScaleOut()), Y: p.GetRuntimeSeconds()}
	}
	var band, curve, tried, solo []chart.Point
	for _, p := range v.GetScaling() {
		at := position(p)
		if p.GetRuns() > 0 {
			tried = append(tried, at)
		}
		at.Tip = predictionTip(p)
		curve, band = append(curve, at), append(band, chart.Point{X: at.X, Y: p.GetRuntimeLowSeconds(), To: p.GetRuntimeHighSeconds()})
	}
	for _, p := range v.Solo.GetScaling() {
		solo = append(solo, position(p))
	}
	c.Add("80% interval", chart.Band, chart.Pale, band...)
	if len(curve) > 1 {
		c.Add("Ideal", chart.Guide, chart.Ink, idealLine(curve[0], curve)...)
	}
	c.Add("Without peers", chart.Line, chart.Muted, solo...)
	c.Add("Predicted", chart.Line, chart.Primary, curve...)
	c.Add("Tried", chart.Dots, chart.Primary, tried...)
	v.markSizes(c, v.GetScaling(), position)
	return c
}

func (v *jobView) frontChart() *chart.Chart {
	c := &chart.Chart{Title: "Cost versus runtime", XLabel: "Runtime", X: chart.Seconds, Y: chart.Dollars}
	if v.GetScalingBasis() == report.BasisStreaming || report.IsInDoubt(v.JobAnalysis) { // its best sizes would be advice
		return c
	}
	points := slices.DeleteFunc(slices.Concat(v.GetScaling(), v.GetAlsoTried()), func(p *karasuv1.ScalingPoint) bool { return p.CostUsd == nil })
	slices.SortStableFunc(points, func(a, b *karasuv1.ScalingPoint) int {
		return cmp.Compare(a.GetRuntimeSeconds(), b.GetRuntimeSeconds())
	})
	position := func(p *karasuv1.ScalingPoint) chart.Point {
		return chart.Point{X: p.GetRuntimeSeconds(), Y: p.GetCostUsd()}
	}
	var line, front, dominated []chart.Point
	for _, p := range points {
		at := position(p)
		if at.Tip = predictionTip(p); p.GetPareto() {
			line, front = append(line, position(p)), append(front, at)
		} else {
			dominated = append(dominated, at)
		}
	}
	c.Add("", chart.Line, chart.Primary, line...)
	c.Add("Best trade-offs (Pareto front)", chart.Dots, chart.Primary, front...)
	c.Add("Other sizes", chart.Dots, chart.Muted, dominated...)
	v.markSizes(c, points, position)
	return c
}

// markSizes highlights the current and the proposed size.
func (v *jobView) markSizes(c *chart.Chart, points []*karasuv1.ScalingPoint, position func(*karasuv1.ScalingPoint) chart.Point) {
	for _, p := range points {
		if sameSize(p, v) {
			c.Add("Current", chart.Rings, chart.Ink, position(p))
		} else if sameSize(p, v.GetAdvice().GetProposed()) {
			c.Add("Proposed", chart.Triangles, chart.Good, position(p))
		}
	}
}
