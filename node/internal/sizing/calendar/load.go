package calendar

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
)

// loadsOf returns how heavy each chronological run was, as a multiple of the usual one of its week.
// It uses no fitted model, since a model would learn that the size for peaks is a slow size. A run
// of which nothing is known has no load.
func loadsOf(runs []*history.Run, baseline model.Configuration) map[*history.Run]float64 {
	loads := make(map[*history.Run]float64, len(runs))
	for _, block := range weeks(runs) {
		values := map[scale][]float64{}
		for _, r := range block {
			for _, m := range measuresOf(r, baseline) {
				values[m.scale] = append(values[m.scale], m.value)
			}
		}
		usual := map[scale]float64{}
		for s, all := range values {
			slices.Sort(all)
			usual[s] = all[(len(all)-1)/2] // the lower median, so that peaks in half of the runs still stand out
		}
		for _, r := range block {
			for _, m := range measuresOf(r, baseline) {
				loads[r] = max(loads[r], m.value/usual[m.scale])
			}
		}
	}
	return loads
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

// measuresOf returns a run's input, and its task time or else its runtime.
func measuresOf(r *history.Run, baseline model.Configuration) (out []measure) {
	add := func(s scale, value float64) {
		if value > 0 {
			out = append(out, measure{s, value})
		}
	}
	add(scale{quantity: inputBytes}, r.Input())
	switch {
	case r.Outcome != model.OK:
	case r.Logged():
		add(scale{quantity: taskSeconds}, r.Log.TaskSeconds)
	case r.Expected.Slowdown > 0:
		add(scale{quantity: baselineSeconds}, r.RuntimeSeconds/r.Expected.Slowdown)
	case r.Configuration == baseline:
		add(scale{quantity: baselineSeconds}, r.RuntimeSeconds)
	default:
		add(scale{runtimeSeconds, r.Configuration}, r.RuntimeSeconds)
	}
	return out
}
