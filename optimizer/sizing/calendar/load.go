package calendar

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// loadsOf returns how heavy each chronological run was, as a multiple of the usual one of its week.
// It uses no fitted model, since a model would learn that the size for peaks is a slow size. A run
// of which nothing is known has no load.
func loadsOf(runs []*history.Run, baseline model.Configuration) map[*history.Run]float64 {
	loads := make(map[*history.Run]float64, len(runs))
	for _, block := range weeks(runs) {
		usual := usualValues(block, baseline)
		for _, r := range block {
			for _, m := range measuresOf(r, baseline) {
				loads[r] = max(loads[r], m.value/usual[m.scale])
			}
			if r.Outcome == model.OK {
				continue
			}
			// A failed run did only part of its work, so its load is known only if that part was heavy.
			if m := effortOf(r, baseline); usual[m.scale] > 0 && m.value >= params.PeakLoad*usual[m.scale] {
				loads[r] = max(loads[r], m.value/usual[m.scale])
			}
		}
	}
	return loads
}

// usualValues returns what an ordinary run of a block measures: the median of its middle time of
// day, or of the heavier one of two. The median of all runs would jump between a job's nights and
// days whenever one run is missing.
func usualValues(block []*history.Run, baseline model.Configuration) map[scale]float64 {
	usual := mediansOf(block, baseline)
	byTimeOfDay := map[scale][]float64{}
	for _, runs := range regularTimesOfDay(block) {
		for s, median := range mediansOf(runs, baseline) {
			byTimeOfDay[s] = append(byTimeOfDay[s], median)
		}
	}
	for s, medians := range byTimeOfDay {
		slices.Sort(medians)
		usual[s] = medians[len(medians)/2]
	}
	return usual
}

// mediansOf returns lower medians, so that peaks in half of the runs still stand out.
func mediansOf(runs []*history.Run, baseline model.Configuration) map[scale]float64 {
	values := map[scale][]float64{}
	for _, r := range runs {
		for _, m := range measuresOf(r, baseline) {
			values[m.scale] = append(values[m.scale], m.value)
		}
	}
	medians := make(map[scale]float64, len(values))
	for s, all := range values {
		slices.Sort(all)
		medians[s] = all[(len(all)-1)/2]
	}
	return medians
}

// regularTimesOfDay groups runs by their time of day. It omits times with at most half of the runs
// of the most frequent one, such as those of reruns.
func regularTimesOfDay(runs []*history.Run) (groups [][]*history.Run) {
	largest := 0
	for _, r := range runs {
		i := slices.IndexFunc(groups, func(group []*history.Run) bool { return sameTimeOfDay(group[0].When(), r.When()) })
		if i < 0 {
			i, groups = len(groups), append(groups, nil)
		}
		groups[i] = append(groups[i], r)
		largest = max(largest, len(groups[i]))
	}
	return calc.Filter(groups, func(group []*history.Run) bool { return 2*len(group) > largest })
}

// weeks splits chronological runs, from the latest, into as few whole weeks as have [params.MinLoadRuns].
func weeks(runs []*history.Run) (blocks [][]*history.Run) {
	for len(runs) > 0 {
		latest, first := runs[len(runs)-1].When(), max(0, len(runs)-params.MinLoadRuns)
		weeksBack := func(i int) int { return int((latest.Sub(runs[i].When()) + params.UsualStartTolerance) / week) }
		for first > 0 && weeksBack(first-1) == weeksBack(first) {
			first--
		}
		if first < params.MinLoadRuns {
			first = 0
		}
		blocks, runs = append(blocks, runs[first:]), runs[:first]
	}
	return blocks
}

// scale says which values can be compared.
type scale struct {
	quantity
	// on is the configuration of a runtime that cannot be converted to the baseline.
	on model.Configuration
}

type quantity int

const (
	inputBytes quantity = iota
	taskSeconds
	baselineSeconds
	runtimeSeconds
)

type measure struct {
	scale
	value float64
}

// measuresOf returns a run's input and, if it succeeded, its effort.
func measuresOf(r *history.Run, baseline model.Configuration) []measure {
	out := []measure{{scale{quantity: inputBytes}, r.Input()}}
	if r.Outcome == model.OK {
		out = append(out, effortOf(r, baseline))
	}
	return slices.DeleteFunc(out, func(m measure) bool { return m.value <= 0 })
}

// effortOf returns a run's task time, or else its runtime.
func effortOf(r *history.Run, baseline model.Configuration) measure {
	switch {
	case r.Logged():
		return measure{scale{quantity: taskSeconds}, r.Log.TaskSeconds}
	case r.Expected.Slowdown > 0:
		return measure{scale{quantity: baselineSeconds}, r.RuntimeSeconds / r.Expected.Slowdown}
	case r.Configuration == baseline:
		return measure{scale{quantity: baselineSeconds}, r.RuntimeSeconds}
	}
	return measure{scale{runtimeSeconds, r.Configuration}, r.RuntimeSeconds}
}
