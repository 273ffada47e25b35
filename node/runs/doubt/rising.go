package doubt

import (
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
)

// minSlowdown is how many times as long as a smaller size a larger one must take. Communication rarely costs that much.
const minSlowdown = 3

// minSlowdownAcrossTypes also allows for slower processors and disks. Sound curves of the public tables reach seven.
const minSlowdownAcrossTypes = 8

// OfSlowdown doubts a curve on which a size is several times as slow as a smaller one, as it is if the job crashes on
// that one without an exit code. A quarter of the machine types suffices, since the others may have enough memory
// on any size. Among dozens of types, one such run is chance. The runs are those of the points, or nil.
func OfSlowdown(points []model.Point, runs []model.Run) []Doubt {
	curves, seen := curvesOf(points), observe(runs)
	var found []Doubt
	for _, c := range curves {
		if d, isRising := c.rising(seen); isRising {
			found = append(found, d)
		}
	}
	if len(found) == 0 || 4*len(found) < len(curves) {
		return ofSlowdownAcrossTypes(model.Runtimes(points), seen)
	}
	unconfirmed := slices.IndexFunc(found, func(d Doubt) bool { return !d.ScalesUpToFastSize })
	return []Doubt{found[max(unconfirmed, 0)]}
}

// ofSlowdownAcrossTypes doubts a size that is far faster than clusters of other machine types with at least as many cores and as
// much memory. One slow run may have hung, so it must have been repeated, or half of those clusters must be as slow.
// GPUs have their own check.
func ofSlowdownAcrossTypes(points []model.Point, seen observed) []Doubt {
	for _, fast := range points {
		slowdown := func(p model.Point) float64 { return math.Exp(p.LogRuntime - fast.LogRuntime) }
		var noSmaller, slow []model.Point
		for _, p := range points {
			if p.OK == 0 || fast.OK == 0 || p.Configuration.MachineType == fast.Configuration.MachineType || !hasAtLeast(p, fast) {
				continue
			}
			noSmaller = append(noSmaller, p)
			if slowdown(p) >= minSlowdownAcrossTypes && !seen.keepsUp(p.Configuration, fast.Configuration) {
				slow = append(slow, p)
			}
		}
		for _, p := range slow {
			if p.OK > 1 || 2*len(slow) >= len(noSmaller) {
				return []Doubt{slowdownOf(p, fast, slowdown(p))}
			}
		}
	}
	return nil
}

// hasAtLeast reports whether one cluster of CPUs is known to have as many cores and as much memory as another.
func hasAtLeast(p, other model.Point) bool {
	a, b := p.Resources, other.Resources
	ratio := float64(p.Configuration.ScaleOut) / float64(other.Configuration.ScaleOut)
	areComparable := !a.Accelerated && !b.Accelerated && b.VCPUs > 0 && b.MemoryGiB > 0
	return areComparable && ratio*a.VCPUs >= b.VCPUs && ratio*a.MemoryGiB >= b.MemoryGiB
}

func slowdownOf(slow, fast model.Point, slowdown float64) Doubt {
	finding := fmt.Sprintf("a larger size is far slower: %s takes %.1f times as long as %s", slow.Configuration, slowdown, fast.Configuration)
	if slow.IsBound() {
		finding = fmt.Sprintf("a larger size is far slower or has hung: %s was stopped after %.1f times the runtime of %s", slow.Configuration, slowdown, fast.Configuration)
	}
	return Doubt{Kind: Rising, Finding: finding}
}

func (c curve) rising(seen observed) (_ Doubt, doubtful bool) {
	fast, slow := 0, 0
	for smaller := range c {
		for larger := smaller + 1; larger < len(c) && c[smaller].OK > 0; larger++ {
			// If a still larger size keeps up, the slow one has had a heavy day.
			keepsUp := func(p model.Point) bool { return p.OK > 0 && seen.keepsUp(p.Configuration, c[smaller].Configuration) }
			if c.speedUp(larger, smaller) > c.speedUp(slow, fast) && !slices.ContainsFunc(c[larger:], keepsUp) {
				fast, slow = smaller, larger
			}
		}
	}
	slowdown := c.speedUp(slow, fast)
	d := slowdownOf(c[slow], c[fast], slowdown)
	// A job that scales again beyond the slow size may only there have begun to do its work.
	d.ScalesUpToFastSize = c.scalesUpTo(fast) && !c.scalesFrom(slow)
	return d, slowdown >= minSlowdown
}

// scalesUpTo reports whether a size is clearly faster than the smallest, but not far better than linear. A crash
// takes about equally long on any size.
func (c curve) scalesUpTo(size int) bool {
	return c[0].OK > 0 && c.speedUp(0, size) >= aboutAsFast && c.efficiency(0, size) <= maxEfficiency
}
