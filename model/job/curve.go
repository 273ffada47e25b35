package job

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
)

// Omission is the reason why a configuration that has a runtime is not on a job's curve.
type Omission string

// The omissions.
const (
	// OtherWork is that of a configuration which ran only with other arguments than those on the curve.
	OtherWork Omission = "other_work"
	// OtherPeriod is that of one which no other configuration ran beside, before or after the job changed its speed.
	OtherPeriod Omission = "other_period"
	// SlowSpell is that of one which may have run only while the job was unusually slow.
	SlowSpell Omission = "slow_spell"
	// FewRuns is that of one with too few runs for a job whose runtime often differs from day to day.
	FewRuns Omission = "few_runs"
)

// Measure returns ln(runtime in seconds) for the configurations that the runs can compare, and why it leaves out
// each other one that has a runtime.
//
// Configurations that did the same work have the ratio of their medians. Work is the same if its input, its arguments and
// its period are; a period ends when repeated runs change their speed for good. Other work joins by one factor, through the
// configurations that both have. Where two disagree, the work with more configurations decides. Only if the input varies
// from run to run, or no equal work connects two configurations, does the model convert between their inputs.
//
// The result is the largest such curve, at the level of [Model.Adjusted] on the latest configuration.
func (m *Model) Measure(inputBytes float64) (map[model.Configuration]float64, map[model.Configuration]Omission) {
	all := m.measurements(inputBytes)
	if len(all) == 0 {
		return nil, nil
	}
	markScheduled(all)
	stretches, threshold := setPeriods(all)
	usual, omitted := usualRuns(all, stretches, threshold)
	usual = withoutWeakBounds(usual)
	chosen := withChosenInputs(usual)
	measured := m.join(usual, slices.Concat(seriesOf(withUsualInputs(chosen), asMeasured), seriesOf(chosen, asMeasured)), inputBytes)

	isOnCurve := func(size model.Configuration) bool { _, found := measured[size]; return found }
	curveSettings := map[string]bool{}
	for _, r := range usual {
		if isOnCurve(r.size()) {
			curveSettings[r.work.settings] = true
		}
	}
	for _, r := range usual {
		switch {
		case isOnCurve(r.size()):
			delete(omitted, r.size())
		case curveSettings[r.work.settings]:
			omitted[r.size()] = OtherPeriod
		default:
			omitted[r.size()] = OtherWork
		}
	}
	return measured, omitted
}

// join returns the largest curve that some runs connect. The series that need no model come first, and an earlier one
// keeps its ratios.
func (m *Model) join(runs []*measurement, ofEqualWork []series, inputBytes float64) curve {
	joined := curves{}
	for _, s := range slices.Concat(ofEqualWork, seriesOf(runs, asConverted)) {
		joined.add(s.curve)
	}
	largest := joined.largest(runs)
	for _, r := range slices.Backward(runs) {
		if logRuntime, isOnCurve := largest[r.Configuration]; isOnCurve {
			largest.shift(m.adjustedOn(r.Configuration, inputBytes) - logRuntime)
			break
		}
	}
	return largest
}

// adjustedOn returns the typical ln(runtime) of a configuration's adjusted runs.
func (m *Model) adjustedOn(c model.Configuration, inputBytes float64) float64 {
	var on cell
	for _, r := range m.Adjusted(inputBytes) {
		if r.Configuration == c && hasRuntime(&r) {
			on.add(r.Outcome, math.Log(r.RuntimeSeconds))
		}
	}
	return model.TypicalRuntime(on.completed, on.stopped)
}

// curve has ln(runtime) by configuration, up to a constant.
type curve map[model.Configuration]float64

func (c curve) shift(by float64) {
	for size := range c {
		c[size] += by
	}
}

func (c curve) sizes() []model.Configuration { return slices.SortedFunc(maps.Keys(c), bySize) }

func bySize(a, b model.Configuration) int {
	return cmp.Or(cmp.Compare(a.MachineType, b.MachineType), cmp.Compare(a.ScaleOut, b.ScaleOut))
}

// cell has the log runtimes of one work on one configuration.
type cell struct{ completed, stopped []float64 }

func (c *cell) add(outcome model.Outcome, logRuntime float64) {
	if outcome == model.OK {
		c.completed = append(c.completed, logRuntime)
	} else {
		c.stopped = append(c.stopped, logRuntime)
	}
}

// withoutWeakBounds keeps stopped runs from connecting two works, since they only bound a runtime. Such a run stays
// beside a completed one of its work, or if it is the longest on a configuration that never completed.
func withoutWeakBounds(runs []*measurement) []*measurement {
	type place struct {
		work work
		size model.Configuration
	}
	completedAt, completedOn := map[place]bool{}, map[model.Configuration]bool{}
	longest := map[model.Configuration]*measurement{}
	for _, r := range runs {
		size := r.Configuration
		if r.Outcome == model.OK {
			completedAt[place{r.work, size}], completedOn[size] = true, true
		} else if longest[size] == nil || r.converted > longest[size].converted {
			longest[size] = r
		}
	}
	return slices.DeleteFunc(runs, func(r *measurement) bool {
		if completedOn[r.Configuration] {
			return !completedAt[place{r.work, r.Configuration}]
		}
		return r != longest[r.Configuration]
	})
}

// reading returns the work that a run is taken to have done, and its ln(runtime) for that.
type reading func(*measurement) (work, float64)

func asMeasured(r *measurement) (work, float64) { return r.work, r.measured }

func asConverted(r *measurement) (work, float64) {
	return work{settings: r.work.settings, period: r.work.period}, r.converted
}

// series is the curve of one work, or the median curve of several that ran on the same configurations.
type series struct {
	curve curve
	runs  int
}

// seriesOf returns those with the most configurations first, and then those with the most runs.
func seriesOf(runs []*measurement, read reading) (all []series) {
	var ofWorks []series
	for _, ofWork := range groupBy(runs, func(r *measurement) work { w, _ := read(r); return w }) {
		s := series{curve{}, len(ofWork)}
		for _, onSize := range groupBy(ofWork, (*measurement).size) {
			var on cell
			for _, r := range onSize {
				_, logRuntime := read(r)
				on.add(r.Outcome, logRuntime)
			}
			s.curve[onSize[0].Configuration] = model.TypicalRuntime(on.completed, on.stopped)
		}
		ofWorks = append(ofWorks, s)
	}
	for _, alike := range groupBy(ofWorks, func(s series) string { return fmt.Sprint(s.curve.sizes()) }) {
		all = append(all, medianSeries(alike))
	}
	slices.SortStableFunc(all, func(a, b series) int { return cmp.Or(len(b.curve)-len(a.curve), b.runs-a.runs) })
	return all
}

// medianSeries combines series that have the same configurations.
func medianSeries(alike []series) series {
	out, relative := series{curve: curve{}}, map[model.Configuration][]float64{}
	for _, s := range alike {
		out.runs += s.runs
		level := stats.Median(slices.Collect(maps.Values(s.curve)))
		for size, logRuntime := range s.curve {
			relative[size] = append(relative[size], logRuntime-level)
		}
	}
	for size, values := range relative {
		out.curve[size] = stats.Median(values)
	}
	return out
}

// curves has the curve that each configuration is on.
type curves map[model.Configuration]*curve

// add joins the curves that share a configuration with a link. Each moves by one factor, and so keeps its ratios.
func (all curves) add(link curve) {
	joined, offsets := maps.Clone(link), map[*curve][]float64{}
	for size, logRuntime := range link {
		if known := all[size]; known != nil {
			offsets[known] = append(offsets[known], logRuntime-(*known)[size])
		}
	}
	for known, toLink := range offsets {
		if addsNothing := len(toLink) == len(link); addsNothing {
			return
		}
		known.shift(stats.Median(toLink))
		maps.Copy(joined, *known)
	}
	for size := range joined {
		all[size] = &joined
	}
}

// largest returns the curve with the most configurations, and then with the most runs.
func (all curves) largest(runs []*measurement) curve {
	curveOf := func(r *measurement) *curve { return all[r.Configuration] }
	best := slices.MaxFunc(groupBy(runs, curveOf), func(a, b []*measurement) int {
		return cmp.Or(len(*curveOf(a[0]))-len(*curveOf(b[0])), len(a)-len(b))
	})
	return *curveOf(best[0])
}

// groupBy keeps the order of the items, within the groups and between their first items.
func groupBy[T any, K comparable](items []T, keyOf func(T) K) (groups [][]T) {
	index := map[K]int{}
	for _, item := range items {
		key := keyOf(item)
		if _, isKnown := index[key]; !isKnown {
			index[key] = len(groups)
			groups = append(groups, nil)
		}
		groups[index[key]] = append(groups[index[key]], item)
	}
	return groups
}
