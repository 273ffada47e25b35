package job

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
)

const (
	// erraticShare is the share of unusual runs from which a single run says little about its configuration.
	// One day of each week is more than that.
	erraticShare = 0.08
	// agreeingRuns is the number of runs that such a job needs on a configuration.
	agreeingRuns = weekend + 1
)

// markScheduled finds the runs that have about the usual pause on both sides. The trials of a search and the runs of a
// benchmark follow each other more closely than a recurring job's, and so meet the same data and the same cluster.
func markScheduled(runs []*measurement) {
	if len(runs) < 2 {
		return
	}
	pauses := make([]float64, len(runs)-1)
	for i := range pauses {
		pauses[i] = runs[i+1].Start.Sub(runs[i].Start).Hours()
	}
	usual := stats.Median(pauses)
	for i, r := range runs {
		nearest := slices.Min(pauses[max(i-1, 0):min(i+1, len(pauses))])
		r.isScheduled = !r.Trial && nearest > usual/2
	}
}

// usualRuns returns the runs that show their configuration's usual speed, of which there is at least one. It also says why
// it has dropped runs of a configuration. Only a long stretch shows what is usual, so the runs of a visit, which has no
// such stretch, are judged by the runs around it.
func usualRuns(runs []*measurement, stretches []stretch, threshold float64) (usual []*measurement, dropped map[model.Configuration]Omission) {
	deviation, lacksRuns := map[*measurement]float64{}, map[*measurement]bool{}
	for _, s := range stretches {
		if isLong := len(s) > briefStay && s.last().Start.After(s[0].Start); !isLong {
			continue
		}
		level := s.level()
		for _, r := range s {
			deviation[r] = r.converted - level
		}
	}
	isSlow := func(r *measurement) bool { return deviation[r] > threshold }
	isVisit := func(r *measurement) bool { _, isJudged := deviation[r]; return !isJudged }

	// Tuning tries a configuration for a night or two, which may be a weekend or a heavy day.
	isUnusual := func(r *measurement) bool { return math.Abs(deviation[r]) > max(threshold, clearStep) }
	judged := stretch(slices.DeleteFunc(slices.Clone(runs), isVisit))
	isErratic := judged.occasions(isUnusual) >= recurrences && float64(judged.count(isUnusual)) >= erraticShare*float64(len(judged))
	if isErratic {
		for _, onSize := range groupBy(runs, (*measurement).size) {
			level := stretch(onSize).level()
			agreeing := stretch(onSize).count(func(r *measurement) bool { return math.Abs(r.converted-level) <= threshold })
			for _, r := range onSize {
				lacksRuns[r] = agreeing < agreeingRuns && r.isScheduled && isVisit(r)
			}
		}
	}

	// following has the next run of a long stretch, or nil.
	following := make([]*measurement, len(runs)+1)
	for i, r := range slices.Backward(runs) {
		if following[i] = r; isVisit(r) {
			following[i] = following[i+1]
		}
	}
	dropped = map[model.Configuration]Omission{}
	var preceding *measurement
	for i, r := range runs {
		isInSpell := isSlow(r)
		if !isVisit(r) {
			preceding = r
		} else if preceding != nil {
			// A slow run on a further configuration is only its first night, so the visit must have returned.
			next := following[i]
			slowBefore := isSlow(preceding) && r.Start.Sub(preceding.Start) <= longestSpell
			slowAfter := isSlow(next) && next.size() == preceding.size() && next.Start.Sub(r.Start) <= longestSpell
			// One slow night must not cost a whole study, and is no sign of a spell in a job that often has one.
			isInSpell = slowBefore && slowAfter
			if r.isScheduled && !isErratic {
				isInSpell = slowBefore || slowAfter
			}
		}
		switch {
		case isInSpell:
			dropped[r.size()] = SlowSpell
		case lacksRuns[r]:
			dropped[r.size()] = FewRuns
		default:
			usual = append(usual, r)
		}
	}
	return usual, dropped
}

// withChosenInputs omits the scheduled runs of each configuration whose input varies from run to run. If those inputs are
// rounded, a few are equal by chance, and must not outweigh the rest. A grid of benchmarks has many inputs too, but it
// runs each on several configurations.
func withChosenInputs(runs []*measurement) []*measurement {
	inputs, hasOwnInput := map[model.Configuration]int{}, map[model.Configuration]bool{}
	for _, ofInput := range groupBy(runs, (*measurement).input) {
		sizes := groupBy(ofInput, (*measurement).size)
		for _, onSize := range sizes {
			inputs[onSize[0].size()]++
		}
		if len(sizes) == 1 {
			hasOwnInput[ofInput[0].size()] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(runs), func(r *measurement) bool {
		return r.isScheduled && inputs[r.size()] > briefStay && hasOwnInput[r.size()]
	})
}

// withUsualInputs omits a configuration's scheduled runs on other inputs than the one that most of its runs have. A light
// weekend scales worse than the weekdays, and must not decide their ratio, even if it has run on more configurations.
func withUsualInputs(runs []*measurement) []*measurement {
	usualInput := map[model.Configuration]float64{}
	for _, onSize := range groupBy(runs, (*measurement).size) {
		for _, ofInput := range groupBy(onSize, (*measurement).input) {
			if len(ofInput) > max(briefStay, len(onSize)/2) {
				usualInput[onSize[0].size()] = ofInput[0].input()
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(runs), func(r *measurement) bool {
		input, hasOne := usualInput[r.size()]
		return r.isScheduled && hasOne && r.input() != input
	})
}
