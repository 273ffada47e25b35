package doubt

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
)

const (
	// minSpeedUp is what a job must gain on some size, once it has at least doubled. It is beyond the noise of single runs.
	minSpeedUp = 1.15
	// maxEfficiency is the highest that processor caches explain, relative to the most efficient smaller size.
	maxEfficiency = 1.6
	// maxRebound is the highest efficiency relative to the next smaller size, once efficiency has begun to fall.
	maxRebound = 1.4
	// maxCliff is maxEfficiency for a simulation that begins to fit in memory.
	maxCliff = 4
	// maxCachingCliff is the same for a job that would otherwise read or compute its data again.
	maxCachingCliff = 25
	// provingGrowth is how much larger a size must be to show whether a program goes on scaling after a jump.
	provingGrowth = 1.5
)

// curve is the completed sizes of one machine type, in ascending order.
type curve []model.Point

// OfCurve judges the points of a summary. A doubt must hold for at least half of the machine types that
// could show it, because a mistake in a job affects all of them, and noise only a few.
func OfCurve(points []model.Point, style model.Style) (doubts []Doubt) {
	curves := curvesOf(points)
	doubling := slices.DeleteFunc(slices.Clone(curves), func(c curve) bool { return c.growth(0, len(c)-1) < 2 })
	if style != model.ComputeBound && scalesFromFewestCores(doubling) {
		doubling = nil // on larger machines, the job has merely run out of partitions
	}
	flat := func(c curve) (Doubt, bool) {
		switch {
		case c.beatsStoppedSize(points):
			return Doubt{}, false
		case style == model.ComputeBound:
			return c.flatAtFirst()
		default:
			return c.flat()
		}
	}
	superlinear := func(c curve) (Doubt, bool) {
		if countsRanks := points[0].Configuration.MachineType == "rank"; countsRanks { // whatever its labels, it is no data framework
			return c.superlinear(model.ComputeBound)
		}
		return c.superlinear(style)
	}
	return slices.Concat(ofHalf(doubling, flat), ofHalf(curves, superlinear), oneSize(points, style), unfinished(points, style))
}

// unfinished doubts a simulation that was stopped on several sizes, and completed on none. Its times are those of its limit.
func unfinished(points []model.Point, style model.Style) []Doubt {
	stopped := slices.DeleteFunc(slices.Clone(points), func(p model.Point) bool { return !p.IsBound() })
	hasCompleted := slices.ContainsFunc(points, func(p model.Point) bool { return p.OK > 0 })
	if style != model.ComputeBound || hasCompleted || len(stopped) < 2 {
		return nil
	}
	return []Doubt{{Kind: Unfinished, Finding: fmt.Sprintf("the job reached a time limit on %d sizes, and completed on none", len(stopped)), Provisional: true}}
}

// oneSize doubts a simulation that ran on one size, and failed on several others of that machine type.
func oneSize(points []model.Point, style model.Style) []Doubt {
	ran := slices.DeleteFunc(slices.Clone(points), func(p model.Point) bool { return !p.Observed() })
	if style != model.ComputeBound || len(ran) != 1 {
		return nil
	}
	only := ran[0].Configuration
	failed := slices.DeleteFunc(slices.Clone(points), func(p model.Point) bool { return p.Observed() || p.Configuration.MachineType != only.MachineType })
	const minFailedSizes = 2 // one crash may be chance
	if len(failed) < minFailedSizes {
		return nil
	}
	return []Doubt{{Kind: OneSize, Finding: fmt.Sprintf("the job ran only on %s, and failed on %d other sizes", only, len(failed)), Provisional: true}}
}

// scalesFromFewestCores reports whether all curves that begin with the job's smallest cluster get faster.
func scalesFromFewestCores(curves []curve) bool {
	cores := func(c curve) float64 { return float64(c[0].Configuration.ScaleOut) * c[0].Resources.VCPUs }
	fewest := math.Inf(1)
	for _, c := range curves {
		fewest = min(fewest, cores(c))
	}
	return !slices.ContainsFunc(curves, func(c curve) bool { return cores(c) == fewest && !c.scalesFrom(0) })
}

// ofHalf returns the first doubt that a check finds, if it finds one in at least half of the curves.
func ofHalf(curves []curve, check func(curve) (Doubt, bool)) []Doubt {
	var found []Doubt
	for _, c := range curves {
		if d, doubtful := check(c); doubtful {
			found = append(found, d)
		}
	}
	if len(found) == 0 || 2*len(found) < len(curves) {
		return nil
	}
	return found[:1]
}

// curvesOf returns the curves that have several sizes, by the name of their machine type.
func curvesOf(points []model.Point) (curves []curve) {
	byType := map[string]curve{}
	for _, p := range model.Runtimes(points) {
		byType[p.Configuration.MachineType] = append(byType[p.Configuration.MachineType], p)
	}
	for _, name := range slices.Sorted(maps.Keys(byType)) {
		c := byType[name]
		slices.SortFunc(c, func(a, b model.Point) int { return cmp.Compare(a.Configuration.ScaleOut, b.Configuration.ScaleOut) })
		if len(c) > 1 {
			curves = append(curves, c)
		}
	}
	return curves
}

func (c curve) growth(from, to int) float64 {
	return float64(c[to].Configuration.ScaleOut) / float64(c[from].Configuration.ScaleOut)
}

func (c curve) speedUp(from, to int) float64 { return math.Exp(c[from].LogRuntime - c[to].LogRuntime) }

func (c curve) efficiency(from, to int) float64 { return c.speedUp(from, to) / c.growth(from, to) }

// scalesFrom reports whether any larger size is clearly faster than one.
func (c curve) scalesFrom(from int) bool {
	for to := from + 1; to < len(c); to++ {
		if c.speedUp(from, to) >= minSpeedUp {
			return true
		}
	}
	return false
}

// beatsStoppedSize reports whether a size below the curve had clearly taken longer than its first when it was stopped.
func (c curve) beatsStoppedSize(points []model.Point) bool {
	first := c[0]
	return slices.ContainsFunc(points, func(p model.Point) bool {
		isBelow := p.Configuration.MachineType == first.Configuration.MachineType && p.Configuration.ScaleOut < first.Configuration.ScaleOut
		return p.IsBound() && isBelow && curve{p, first}.scalesFrom(0)
	})
}

func (c curve) compare(from, to int) string {
	if c[to].IsBound() {
		return fmt.Sprintf("%s, which was stopped, is at most %.2f times as fast as %s", c[to].Configuration, c.speedUp(from, to), c[from].Configuration)
	}
	return fmt.Sprintf("%s is %.2f times as fast as %s", c[to].Configuration, c.speedUp(from, to), c[from].Configuration)
}

func (c curve) flat() (_ Doubt, doubtful bool) {
	if c.scalesFrom(0) || c[0].IsBound() {
		return Doubt{}, false
	}
	return Doubt{Kind: Flat, Finding: "no larger size is clearly faster than the smallest: " + c.compare(0, len(c)-1)}, true
}

// flatAtFirst also doubts a curve that gains nothing from four times its smallest size, and then drops. In a
// data job, that would be a memory cliff.
func (c curve) flatAtFirst() (_ Doubt, doubtful bool) {
	if d, isFlat := c.flat(); isFlat {
		return d, true
	}
	for i := 2; i < len(c) && !c[0].IsBound() && !c[:i+1].scalesFrom(0); i++ {
		if c.growth(0, i) >= 4 {
			return Doubt{Kind: Flat, Finding: "the first sizes are no faster than the smallest: " + c.compare(0, i)}, true
		}
	}
	return Doubt{}, false
}

// superlinear looks for a jump. Beyond a cliff a program goes on scaling, whereas a crash takes equally long on any size.
func (c curve) superlinear(style model.Style) (_ Doubt, doubtful bool) {
	limit := float64(maxCachingCliff)
	if style == model.ComputeBound {
		limit = maxCliff
	}
	best := 0
	for i := 1; i < len(c); i++ {
		jump := c.efficiency(best, i)
		lacksProof := style == model.ComputeBound && jump > maxEfficiency && !c.scalesFrom(i)
		if jump > limit || lacksProof {
			mayBeCliff := jump <= limit && c.growth(i, len(c)-1) < provingGrowth
			return Doubt{Kind: Superlinear, Finding: "the speed-up is far better than linear: " + c.compare(best, i), Provisional: mayBeCliff}, true
		}
		if jump > 1 {
			best = i
		}
	}
	if style == model.ComputeBound {
		return c.rebound()
	}
	return Doubt{}, false
}

// rebound looks for a size that is more efficient than both of those before it, although efficiency was falling.
// One slow run cannot cause that. A larger size that is faster still shows that the gain is real.
func (c curve) rebound() (_ Doubt, doubtful bool) {
	for i := 2; i < len(c); i++ {
		wasFalling := c.efficiency(i-2, i-1) < 1
		beatsBoth := c.efficiency(i-1, i) > maxRebound && c.efficiency(i-2, i) > minSpeedUp
		if wasFalling && beatsBoth && !c.scalesFrom(i) {
			finding := "a size is far faster than the smaller ones suggest: " + c.compare(i-1, i)
			return Doubt{Kind: Jump, Finding: finding, Provisional: c.growth(i, len(c)-1) < provingGrowth}, true
		}
	}
	return Doubt{}, false
}
