package short

import (
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
)

const (
	// maxDrift is the change in speed beyond which a study is in doubt.
	maxDrift = 0.1
	// clearlyLonger is the factor by which a trial must outlast another to show that no time limit ended that one.
	clearlyLonger = 1.2
	// nearlyAll of the work allows for steps after the last line of progress.
	nearlyAll = 0.9
	// clearlySuperlinear is the efficiency beyond which noise no longer explains a speed-up.
	clearlySuperlinear = 1.1
)

// SizedSpeed is a speed on some number of one machine type.
type SizedSpeed struct {
	Speed
	Size int
}

// Compare is the function [Compare], after the checks that depend on how the plan counts work.
func (p Plan) Compare(latest SizedSpeed, others []SizedSpeed) (_ model.DoubtReason, detail string) {
	for _, other := range others {
		smaller, larger := other, latest
		if smaller.Size > larger.Size {
			smaller, larger = larger, smaller
		}
		growth := float64(larger.Size) / float64(smaller.Size)
		speedUp := smaller.SecondsPerStep() / larger.SecondsPerStep()
		isSuperlinear := growth > 1 && speedUp > clearlySuperlinear*growth
		figures := fmt.Sprintf("size %d seems %.2f times as fast as size %d", larger.Size, speedUp, smaller.Size)
		a, b := smaller.Found.Total, larger.Found.Total
		switch {
		case !isSameTotal(a, b, 1) && !isSameTotal(a, b*growth, growth):
			return model.DoubtOtherStages, fmt.Sprintf("size %d counts to %.0f, but size %d to %.0f", smaller.Size, a, larger.Size, b)
		case isSuperlinear && p.Pattern.mayCountRanks():
			return model.DoubtCountedRanks, figures
		case isSuperlinear && p.StepGrows:
			return model.DoubtStepsDoNotGrow, figures
		case p.StepGrows && p.SeemsFixed:
			return model.DoubtFixedWorkers, figures
		}
	}
	if p.misjudgedOwnTotal() {
		return model.DoubtOtherTotal, fmt.Sprintf("the script's own size counts to %.0f, and not to %.0f", p.estimateOwnTotal(p.HasGrowingSteps()), p.OwnTotal)
	}
	return Compare(latest, others, p.Work)
}

// Compare checks the latest trial of a study, by itself and beside the others. It returns a doubt with the figures
// behind it, or two empty strings. work is as in [Plan].
func Compare(latest SizedSpeed, others []SizedSpeed, work float64) (_ model.DoubtReason, detail string) {
	for _, other := range others {
		switch {
		case other.Stage != latest.Stage:
			return model.DoubtOtherStages, fmt.Sprintf("size %d was measured in %s, but size %d in %s", latest.Size, latest.Stage, other.Size, other.Stage)
		case latest.endsBefore(other.Speed, work):
			return model.DoubtEarlyEnd, describeEarlyEnd(latest, other)
		case other.endsBefore(latest.Speed, work):
			return model.DoubtEarlyEnd, describeEarlyEnd(other, latest)
		}
	}
	if detail := drift(latest, others); detail != "" {
		return model.DoubtDrift, detail
	}
	return "", ""
}

// endsBefore reports whether a script ended by itself before its work was done, and another trial shows that no time limit ended it.
func (s Speed) endsBefore(other Speed, work float64) bool {
	own := series(s.Readings)
	isDone := work > 0 && own.last().Work >= nearlyAll*work
	return !s.WasCut && !isDone && series(other.Readings).seconds() > clearlyLonger*own.seconds()
}

func describeEarlyEnd(early, other SizedSpeed) string {
	return fmt.Sprintf("size %d ended at step %.10g, although size %d ran longer", early.Size, series(early.Readings).last().Work/early.stepWork(), other.Size)
}

// drift describes a sign that the job's steps do not all take equally long, or returns "".
//
// A larger size gets further, where steps may be cheaper. Each size is therefore also compared with the next
// smaller one on the same steps. On those of the smallest, a large size would still be warming up.
func drift(latest SizedSpeed, others []SizedSpeed) string {
	if change := latest.changeWithin(); math.Abs(change) > maxDrift {
		return fmt.Sprintf("the time per step changed by %+.0f%% during the trial", 100*change)
	}
	all := append(slices.Clone(others), latest)
	slices.SortStableFunc(all, func(a, b SizedSpeed) int { return a.Size - b.Size })
	onSameSteps := 1.0
	for i := 1; i < len(all); i++ {
		onSameSteps *= speedUpOnSameSteps(all[i-1].Speed, all[i].Speed)
		measured := all[0].SecondsPerStep() / all[i].SecondsPerStep()
		if all[i].Size >= latest.Size && math.Abs(measured/onSameSteps-1) > maxDrift {
			return fmt.Sprintf("the speed-up from size %d to %d is %.2f, but %.2f on the same steps", all[0].Size, all[i].Size, measured, onSameSteps)
		}
	}
	return ""
}

// changeWithin returns how the time per step changed from the first half of the measured readings to the second.
func (s Speed) changeWithin() float64 {
	measured := s.measured()
	middle := len(measured) / 2
	return measured[middle:].secondsPerStep()/measured[:middle+1].secondsPerStep() - 1
}

// speedUpOnSameSteps times a larger size on the steps that a smaller one was measured on. If they have none in
// common, it compares their measured speeds.
func speedUpOnSameSteps(smaller, larger Speed) float64 {
	a, b := smaller.measured(), series(larger.Readings)
	first, last := max(a[0].Work, b[0].Work), min(a.last().Work, b.last().Work)
	if last <= first {
		return smaller.SecondsPerStep() / larger.SecondsPerStep()
	}
	return (a.secondsAt(last) - a.secondsAt(first)) / (b.secondsAt(last) - b.secondsAt(first))
}
