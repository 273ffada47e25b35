package doubt

import (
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
	// Doubts hold the workload from publication.
	Doubts []Doubt
	Sizes  SizeFacts
}

// SizeFacts say from which sizes, and to which, a job may move despite its doubts.
type SizeFacts struct {
	// Tried have a run. Each is spelled as [model.Configuration.String] does.
	Tried []string
	// Work is nil if the runtimes cannot show whether the job has done its work.
	Work *Work
}

// Judge is the one function that judges a workload's runs. It knows nothing of their owner's decisions.
func Judge(e Evidence) (v Verdict) {
	main := history.OneCurve(e.Counted)
	listedModel := func(machineType string) string { return e.NodeOf(machineType).GPUModel }
	v.Doubts = slices.Concat(WithMixedGPUs(OfSources(e.Counted), e.Counted), OfInputs(main), OfAllocations(e.Counted, listedModel), OfRepeats(main))
	if HasSeveralSizes(main) {
		work, ofWork := OfWork(e.Fitted, main, e.Style)
		nodeOf := func(size model.Configuration) model.Resources { return e.NodeOf(size.MachineType) }
		v.Doubts = Explain(append(v.Doubts, e.ofShape(main, ofWork)...), work, FixedBusyCores(main, nodeOf))
		v.Sizes = SizeFacts{Tried: spelledSizes(main), Work: work}
	}
	return e.withSlowTrials(v)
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

// withSlowTrials corrects a verdict for the first trial that was set aside and may have done more work than the others.
func (e Evidence) withSlowTrials(v Verdict) Verdict {
	for _, slow := range e.Slow {
		if first := OfFirstTrial(&slow.Run, e.Counted); first != nil { // it explains any shape of the curve
			v.Doubts = slices.Concat(first, slices.DeleteFunc(v.Doubts, func(d Doubt) bool { return d.Kind.IsAboutShape() || d.Kind == SameCores }))
			return v
		}
		if contradicts := OfSlowTrial(&slow.Run, e.Counted); contradicts != nil && !slow.HasRepeat {
			v.Sizes.Work = nil // it has not seen that trial
			if !slices.ContainsFunc(v.Doubts, func(d Doubt) bool { return !d.Kind.ConcernsOnlyCost() }) {
				v.Doubts = contradicts
			}
			return v
		}
	}
	return v
}

func hasKind(doubts []Doubt, kind Kind) bool {
	return slices.ContainsFunc(doubts, func(d Doubt) bool { return d.Kind == kind })
}

func spelledSizes(runs []model.Run) (spelled []string) {
	seen := map[model.Configuration]bool{}
	for i := range runs {
		if size := runs[i].Configuration; !seen[size] {
			seen[size], spelled = true, append(spelled, size.String())
		}
	}
	return spelled
}
