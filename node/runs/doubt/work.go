package doubt

import (
	"cmp"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// Two questions show whether a job has done its work: whether all sizes are equally fast, as they are if it crashes on
// each, and whether one is far too fast.

const (
	// EqualRatio is the largest ratio of two runtimes that count as equal. Noise of 5% spreads a few early crashes less.
	EqualRatio = 1.3
	// WitnessGrowth is how many times as large a size must be for an equal runtime to be surprising. It is a search's usual step.
	WitnessGrowth = 4
	// maxUnexplained is how many times as fast as another a size may be, beyond the ratio of their cores.
	maxUnexplained = 3
)

// Work is what runtimes say about whether a job has done its work.
type Work struct {
	// HasEqualRuntimes is true if all completed sizes are about equally fast. Only a size that is known to work then shows that they do.
	HasEqualRuntimes bool
	// Suspects are the sizes that are too fast, each spelled as [model.Configuration.String] does.
	Suspects []string
}

func isAccelerated(p model.Point) bool { return p.Resources.Accelerated }

// OfWork judges the points of some runs. It also returns the doubts that state its result, for a job whose curve has none.
// The result is nil if a run's work may have depended on its size.
func OfWork(points []model.Point, runs []model.Run, style model.Style) (_ *Work, doubts []Doubt) {
	if MayDependOnSize(runs) || slices.ContainsFunc(points, isAccelerated) {
		return nil, nil
	}
	if AreTooShort(runs) {
		return &Work{HasEqualRuntimes: true}, nil
	}
	work := &Work{HasEqualRuntimes: Spread(points) <= EqualRatio}
	completed := completedOf(points)
	// Many real jobs gain only a fifth from six times the nodes. Runs outside a search are doubted only if they are flat.
	hasOnlyTrials := !slices.ContainsFunc(runs, func(r model.Run) bool { return !r.Trial })
	if work.HasEqualRuntimes && hasOnlyTrials && len(completed) > 0 {
		byCores := func(a, b model.Point) int { return cmp.Compare(cores(a), cores(b)) }
		small, large := slices.MinFunc(completed, byCores), slices.MaxFunc(completed, byCores)
		if areComparable(small, large) && cores(large) >= WitnessGrowth*cores(small) {
			doubts = []Doubt{{Kind: EqualRuntimes, Finding: "all sizes are about equally fast: " + curve{small, large}.compare(0, 1)}}
		}
	}
	for _, found := range tooFastSizes(points, runs, style) {
		if len(work.Suspects) == 0 {
			doubts = []Doubt{{Kind: TooFast, Finding: "a size is far faster than its cores explain: " + curve{found.slow, found.fast}.compare(0, 1)}}
		}
		work.Suspects = append(work.Suspects, found.fast.Configuration.String())
	}
	return work, doubts
}

// tooFast is a completed size that is too fast, with a size that shows it.
type tooFast struct{ fast, slow model.Point }

func tooFastSizes(points []model.Point, runs []model.Run, style model.Style) (found []tooFast) {
	completed, timed, seen := completedOf(points), model.Runtimes(points), observe(runs)
	// A search may have only one size that did the work. Among the dozens of a table, a few are slow for reasons of their own.
	const sizesPerWitness = 6
	needed := max(len(timed)/sizesPerWitness, 1)
	for _, fast := range completed {
		slow := slices.DeleteFunc(slices.Clone(timed), func(p model.Point) bool {
			return !isTooFast(fast, p, style) || wasSlowByChance(p, fast, completed, seen) || slowsGradually(fast, p, timed)
		})
		if len(slow) >= needed {
			found = append(found, tooFast{fast, slow[0]})
		}
	}
	return found
}

// Spread returns how many times as long as the fastest completed size the slowest takes. It is 1 if none has completed.
func Spread(points []model.Point) float64 {
	completed := completedOf(points)
	if len(completed) == 0 {
		return 1
	}
	byRuntime := func(a, b model.Point) int { return cmp.Compare(a.LogRuntime, b.LogRuntime) }
	return math.Exp(slices.MaxFunc(completed, byRuntime).LogRuntime - slices.MinFunc(completed, byRuntime).LogRuntime)
}

// isTooFast reports whether a size is faster than another by far more than its added cores or nodes explain. For example,
// 8 nodes may be six times as fast as 4, and 4 three times as fast as 8. Nodes count even if the cores stay the same, because
// each has its own memory bus, disk and link. A data job may gain much more if the other size has less memory.
func isTooFast(fast, slow model.Point, style model.Style) bool {
	if !areComparable(fast, slow) {
		return false
	}
	addedCores, addedNodes := max(cores(fast)/cores(slow), 1), float64(fast.Configuration.ScaleOut)/float64(slow.Configuration.ScaleOut)
	limit := maxUnexplained * max(addedCores, addedNodes)
	isDataJob := style != model.ComputeBound && fast.Configuration.MachineType != "rank" // whatever its labels, that is no data framework
	if isDataJob && hasLessMemory(slow, fast) {
		limit = max(limit, maxCachingCliff*addedCores)
	}
	return math.Exp(slow.LogRuntime-fast.LogRuntime) > limit
}

// wasSlowByChance reports whether a slow size says nothing against a fast one. If the job crashed for want of resources,
// it would be slow on every size that has as many as the slow one. If one of those keeps up, the slow one has had a bad day.
func wasSlowByChance(slow, fast model.Point, completed []model.Point, seen observed) bool {
	if cores(fast) > cores(slow) { // the job may crash on all larger sizes
		return seen.keepsUp(slow.Configuration, fast.Configuration)
	}
	return slices.ContainsFunc(completed, func(p model.Point) bool {
		isNoSmaller := areComparable(p, slow) && cores(p) >= cores(slow) && !hasLessMemory(p, slow)
		return isNoSmaller && p.Configuration != fast.Configuration && seen.keepsUp(p.Configuration, fast.Configuration)
	})
}

// slowsGradually reports whether the sizes from a fast one up to a slow one get slower only as communication can make them:
// from each to the next, by no more than the ratio of their nodes. An early crash leaves a step instead. Such a job is truly
// faster on fewer nodes, and may need them to meet its deadline. A wide gap could hide a step.
func slowsGradually(fast, slow model.Point, timed []model.Point) bool {
	from, to := fast.Configuration, slow.Configuration
	between := curve(slices.DeleteFunc(slices.Clone(timed), func(p model.Point) bool {
		return p.Configuration.MachineType != from.MachineType || p.Configuration.ScaleOut < from.ScaleOut || p.Configuration.ScaleOut > to.ScaleOut
	}))
	if to.MachineType != from.MachineType || len(between) < 2 {
		return false
	}
	slices.SortFunc(between, func(a, b model.Point) int { return cmp.Compare(a.Configuration.ScaleOut, b.Configuration.ScaleOut) })
	for i := 1; i < len(between); i++ {
		if between.speedUp(i, i-1) > min(max(between.growth(i-1, i), aboutAsFast), maxUnexplained) {
			return false
		}
	}
	return true
}

func completedOf(points []model.Point) []model.Point {
	return slices.DeleteFunc(slices.Clone(points), func(p model.Point) bool { return p.OK == 0 })
}

// areComparable reports whether the ratio of two sizes' cores is known.
func areComparable(a, b model.Point) bool {
	return a.Configuration.MachineType == b.Configuration.MachineType || a.Resources.VCPUs > 0 && b.Resources.VCPUs > 0
}

// cores counts a node of an unknown machine type as one core.
func cores(p model.Point) float64 {
	return float64(p.Configuration.ScaleOut) * cmp.Or(p.Resources.VCPUs, 1)
}

func hasLessMemory(p, other model.Point) bool {
	if p.Configuration.MachineType == other.Configuration.MachineType {
		return p.Configuration.ScaleOut < other.Configuration.ScaleOut
	}
	return float64(p.Configuration.ScaleOut)*p.Resources.MemoryGiB < float64(other.Configuration.ScaleOut)*other.Resources.MemoryGiB
}

// AreTooShort reports whether all runs took under a second. The start of a process varies by more than their sizes then do.
func AreTooShort(runs []model.Run) bool {
	return !slices.ContainsFunc(runs, func(r model.Run) bool { return r.RuntimeSeconds >= 1 })
}

// MayDependOnSize reports whether the work of some run may have depended on its size, as with a batch for each GPU.
// Equal runtimes then do not show that a smaller size does the same.
func MayDependOnSize(runs []model.Run) bool {
	return slices.ContainsFunc(runs, func(r model.Run) bool {
		part, _ := catalog.ParsePart(r.Configuration.MachineType)
		mayTrain := part.GPUs > 0 || model.FrameworkOf(r.Workload.Framework).Training
		return mayTrain || r.Timing == model.TimingExtrapolated
	})
}
