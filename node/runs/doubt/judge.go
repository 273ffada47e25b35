package doubt

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
)

// Evidence is all that is known of one workload.
type Evidence struct {
	// Counted are the runs that count, and Slow the trials that were set aside for their runtimes.
	Counted []model.Run
	Slow    []SlowRun
	// Summarised are the points that would be published of the [history.OneCurve] of the counted runs. Fitted are those
	// of the job's model, which also has the sizes that a summary leaves out. Both are nil for a single size.
	Summarised, Fitted []model.Point
	Style              model.Style
	// IsHistory reports whether imported runs show the job at work in production, and not a benchmark.
	IsHistory func() bool
	// NodeOf returns the resources of a machine type, which are zero if it is unknown.
	NodeOf func(machineType string) model.Resources
	// IsOversized reports whether the log of the largest size shows idle task slots. Few curves need that log to be read.
	IsOversized func() bool
}

// SlowRun is a trial that does not count, because it was slower than the others.
type SlowRun struct {
	model.Run
	// HasRepeat is true if a repeat has shown that it was disturbed. Otherwise, it is implausible beside the other sizes.
	HasRepeat bool
}

// Verdict is the judgement of a workload's runs.
type Verdict struct {
	// Doubts hold the workload from publication. Each says which sizes it withholds, and whether it ends a study.
	Doubts []Doubt
	// Facts are the basis of those effects.
	Facts Facts
}

// Judge is the one function that judges a workload's runs. It knows nothing of their owner's decisions.
func Judge(e Evidence) Verdict {
	main := history.OneCurve(e.Counted)
	listedModel := func(machineType string) string { return e.NodeOf(machineType).GPUModel }
	doubts := slices.Concat(WithMixedGPUs(OfSources(e.Counted), e.Counted), OfInputs(main), OfAllocations(e.Counted, listedModel), OfRepeats(main))
	if HasSeveralSizes(main) {
		work, ofWork := OfWork(e.Fitted, main, e.Style)
		nodeOf := func(size model.Configuration) model.Resources { return e.NodeOf(size.MachineType) }
		doubts = Explain(append(doubts, e.ofShape(main, ofWork)...), work, FixedBusyCores(main, nodeOf))
	}
	doubts, contradicting := e.withSlowTrials(doubts)
	facts := e.facts(main, contradicting)
	for i, d := range doubts {
		doubts[i].Effect = facts.EffectOf(d)
	}
	return Verdict{Doubts: doubts, Facts: facts}
}

// facts also compares the curve with a trial that contradicts it, which may be nil. That may be the only one that did the work.
func (e Evidence) facts(main []model.Run, contradicting *model.Run) (f Facts) {
	all := slices.Clip(e.Counted)
	for _, slow := range e.Slow {
		all = append(all, slow.Run)
	}
	f.Tried, f.FirstTrial = sizesOf(main), heavyTrial(all, e.NodeOf)
	for i := range all {
		if all[i].Trial {
			f.Trials++
		}
	}
	points := e.Fitted
	if contradicting != nil { // a curve has only relative runtimes, so the trial cannot join it
		points = e.measuredPoints(append(slices.Clip(main), *contradicting))
	}
	f.MayDependOnSize = MayDependOnSize(main) || slices.ContainsFunc(points, isAccelerated)
	f.MayAllHaveCrashed = (AreTooShort(main) || Spread(points) <= EqualRatio) && !e.IsHistory()
	if AreTooShort(all) {
		return f
	}
	// Several machine types have no neighbouring sizes, so their cores decide. Those of machines with GPUs say little, unless a trial
	// is implausible anyway. Advice from Spark's logs is based on their tasks, and stays cautious about any size that is too fast.
	hasSeveralTypes := slices.ContainsFunc(points, func(p model.Point) bool { return p.Configuration.MachineType != points[0].Configuration.MachineType })
	comparesTypes := hasSeveralTypes && (!f.MayDependOnSize || contradicting != nil)
	hasSparkLogs := slices.ContainsFunc(main, func(r model.Run) bool { return r.Workload.Framework == "spark" && r.Origin != "" && !r.Trial })
	f.Step = findStep(points, main, e.Style, !comparesTypes && !hasSparkLogs)
	return f
}

// measuredPoints returns the typical runtime of each size that has one.
func (e Evidence) measuredPoints(runs []model.Run) (points []model.Point) {
	for _, size := range sizesOf(runs) {
		seconds := map[model.Outcome][]float64{}
		for i := range runs {
			if r := &runs[i]; r.Configuration == size {
				seconds[r.Outcome] = append(seconds[r.Outcome], r.RuntimeSeconds)
			}
		}
		if p := PointOf(size, e.NodeOf(size.MachineType), seconds); p.Observed() {
			points = append(points, p)
		}
	}
	return points
}

// PointOf summarises the runtimes on a size, which are listed by outcome. A size without a completed or stopped run has failed.
func PointOf(size model.Configuration, node model.Resources, seconds map[model.Outcome][]float64) model.Point {
	completed, stopped := seconds[model.OK], seconds[model.Timeout]
	p := model.Point{Configuration: size, Resources: node, OK: len(completed), Timeout: len(stopped)}
	if p.Observed() {
		p.LogRuntime = math.Log(model.TypicalRuntime(completed, stopped))
	} else {
		p.Failed = 1
	}
	return p
}

// HasSeveralSizes reports whether some runs make a curve.
func HasSeveralSizes(runs []model.Run) bool {
	return slices.ContainsFunc(runs, func(r model.Run) bool { return r.Configuration != runs[0].Configuration })
}

// HasSeveralScaleOuts reports whether some runs can show how their job scales.
func HasSeveralScaleOuts(runs []model.Run) bool {
	return slices.ContainsFunc(runs, func(r model.Run) bool { return r.Configuration.ScaleOut != runs[0].Configuration.ScaleOut })
}

// OfCurves applies [OfCurve] to the summarised and the fitted points.
func (e Evidence) OfCurves() []Doubt {
	doubts := OfCurve(e.Summarised, e.Style)
	for _, ofFit := range OfCurve(e.Fitted, e.Style) {
		if !hasKind(doubts, ofFit.Kind) {
			doubts = append(doubts, ofFit)
		}
	}
	return slices.DeleteFunc(doubts, e.isExplainedByLog)
}

func (e Evidence) isExplainedByLog(d Doubt) bool {
	return (d.Kind == Flat || d.Kind == EqualRuntimes) && e.IsOversized()
}

// ofShape returns the doubts that come from comparing the sizes of a curve. ofWork are those of [OfWork].
func (e Evidence) ofShape(main []model.Run, ofWork []Doubt) (doubts []Doubt) {
	if HasSeveralScaleOuts(main) {
		doubts = e.OfCurves()
	}
	if !hasKind(doubts, Flat) && !AreTooShort(main) { // a flat curve includes a rise
		doubts = append(doubts, OfSlowdown(e.Fitted, main)...)
	}
	doubts = append(doubts, OfGPUs(NamedGPUsOf(main).Complete(e.Fitted))...)
	// A second doubt about the shape would need an approval of its own.
	if !slices.ContainsFunc(doubts, func(d Doubt) bool { return d.Kind.IsAboutShape() }) {
		doubts = append(doubts, slices.DeleteFunc(ofWork, e.isExplainedByLog)...)
	}
	return doubts
}

// withSlowTrials corrects some doubts for the first trial that was set aside and may have done more work than the others.
// It also returns that trial if nothing has explained it.
func (e Evidence) withSlowTrials(doubts []Doubt) (_ []Doubt, contradicting *model.Run) {
	for _, slow := range e.Slow {
		if first := OfFirstTrial(&slow.Run, e.Counted); first != nil { // it explains any shape of the curve
			return slices.Concat(first, slices.DeleteFunc(doubts, func(d Doubt) bool { return d.Kind.IsAboutShape() || d.Kind == SameCores })), nil
		}
		if ofTrial := OfSlowTrial(&slow.Run, e.Counted); ofTrial != nil && !slow.HasRepeat {
			if !slices.ContainsFunc(doubts, func(d Doubt) bool { return !d.Kind.isAboutWork() }) {
				doubts = ofTrial
			}
			return doubts, &slow.Run
		}
	}
	return doubts, nil
}

func hasKind(doubts []Doubt, kind Kind) bool {
	return slices.ContainsFunc(doubts, func(d Doubt) bool { return d.Kind == kind })
}

func sizesOf(runs []model.Run) (sizes []model.Configuration) {
	for i := range runs {
		if !slices.Contains(sizes, runs[i].Configuration) {
			sizes = append(sizes, runs[i].Configuration)
		}
	}
	return sizes
}
