package scorecard

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
)

// size is a number of nodes, ranks, threads, CPUs or GPUs. Its zero value is no size.
type size struct {
	count int
	// machine is empty unless the job has a choice of machine types.
	machine string
}

func (s size) String() string {
	if s.machine == "" {
		return fmt.Sprint(s.count)
	}
	return fmt.Sprintf("%dx%s", s.count, s.machine)
}

func compareSizes(a, b size) int {
	return cmp.Or(cmp.Compare(a.machine, b.machine), cmp.Compare(a.count, b.count))
}

// hourlyUSD has the prices of Scout's machine types, as in the evaluation of the Karasu paper.
var hourlyUSD = map[string]float64{
	"c4.large": 0.1, "c4.xlarge": 0.199, "c4.2xlarge": 0.398,
	"m4.large": 0.1, "m4.xlarge": 0.2, "m4.2xlarge": 0.4,
	"r4.large": 0.133, "r4.xlarge": 0.266, "r4.2xlarge": 0.532,
}

// cost is proportional to the bill of a run. It can be compared only within one job.
func (s size) cost(seconds float64) float64 {
	return float64(s.count) * cmp.Or(hourlyUSD[s.machine], 1) * seconds
}

// runs are the runtimes in seconds of a job's completed runs.
type runs map[size][]float64

// typical takes the lower median, so that a repeat outweighs one slow run.
func (r runs) typical() runtimes {
	typical := runtimes{}
	for s, seconds := range r {
		typical[s] = lowerMedian(seconds)
	}
	return typical
}

// medians is [runs.typical] with the mean of the middle two of an even number of runs.
func (r runs) medians() runtimes {
	medians := runtimes{}
	for s, seconds := range r {
		sorted := slices.Sorted(slices.Values(seconds))
		medians[s] = (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
	}
	return medians
}

func lowerMedian(values []float64) float64 {
	return slices.Sorted(slices.Values(values))[(len(values)-1)/2]
}

// runtimes has the typical runtime in seconds on each size.
type runtimes map[size]float64

// onCounts returns the runtimes of a job with one machine type.
func onCounts(seconds map[int]float64) runtimes {
	r := runtimes{}
	for count, s := range seconds {
		r[size{count: count}] = s
	}
	return r
}

func (r runtimes) sizes() []size { return slices.SortedFunc(maps.Keys(r), compareSizes) }

func (r runtimes) smallest() size { return r.sizes()[0] }

func (r runtimes) largest() size { return r.sizes()[len(r)-1] }

func (r runtimes) shortest() float64 { return slices.Min(slices.Collect(maps.Values(r))) }

func (r runtimes) longest() float64 { return slices.Max(slices.Collect(maps.Values(r))) }

// once returns one run on each size.
func (r runtimes) once() runs {
	out := runs{}
	for s, seconds := range r {
		out[s] = []float64{seconds}
	}
	return out
}

// scaled multiplies all runtimes, and rounds them to seconds as sacct does.
func (r runtimes) scaled(factor float64) runtimes {
	out := runtimes{}
	for s, seconds := range r {
		out[s] = math.Round(factor * seconds)
	}
	return out
}

// where returns the sizes that satisfy a condition.
func (r runtimes) where(keep func(size) bool) runtimes {
	out := maps.Clone(r)
	maps.DeleteFunc(out, func(s size, _ float64) bool { return !keep(s) })
	return out
}

// on returns the runtime on any size, and gives an unmeasured one the benefit of the doubt. It follows the slope of
// the nearest two sizes in log space. Outside their range, more is never slower, and never faster than linear.
// The result is infinite if nothing was measured on the size's machine type.
func (r runtimes) on(s size) float64 {
	if seconds, isMeasured := r[s]; isMeasured {
		return seconds
	}
	sizes := r.where(func(other size) bool { return other.machine == s.machine }).sizes()
	ratio := func(a, b size) float64 { return float64(a.count) / float64(b.count) }
	switch len(sizes) {
	case 0:
		return math.Inf(1)
	case 1:
		return r[sizes[0]] * min(1, ratio(sizes[0], s))
	}
	above, _ := slices.BinarySearchFunc(sizes, s, compareSizes)
	upper := min(max(above, 1), len(sizes)-1)
	a, b := sizes[upper-1], sizes[upper]
	slope := math.Log(r[b]/r[a]) / math.Log(ratio(b, a))
	if isOutside := above != upper; isOutside {
		slope = min(max(slope, -1), 0)
	}
	from := sizes[max(above-1, 0)]
	return r[from] * math.Pow(ratio(s, from), slope)
}
