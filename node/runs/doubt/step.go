package doubt

import (
	"cmp"
	"slices"

	"github.com/karasu-project/karasu/model"
)

// A job that crashes early without an exit code leaves a step in its runtimes. So does one whose communication becomes
// slow, and a clock cannot tell the two apart.

// Step is a gap in a job's runtimes that an early crash could explain. Its zero value is none.
type Step struct {
	// Fast and Slow are the sizes on its two sides.
	Fast, Slow model.Configuration
	// Suspects are the completed sizes on its fast side, and Trusted the others, slowest first.
	Suspects, Trusted []model.Configuration
	// MayBeCommunication is true if the slow size is the larger, and the gap is no more than the ratio of their nodes.
	MayBeCommunication bool
}

// Exists reports whether there is a step.
func (s Step) Exists() bool { return s.Fast.ScaleOut > 0 }

// findStep looks among the sizes that are too fast, so a memory cliff is no step. If needsEdge is true, such a size
// must also be at an edge of its curve.
func findStep(points []model.Point, runs []model.Run, style model.Style, needsEdge bool) (s Step) {
	timed := model.Runtimes(points)
	trusted := completedOf(timed)
	for _, found := range tooFastSizes(points, runs, style) {
		slow, fastSide := found.slow, curve{found.fast}
		if needsEdge {
			slow, fastSide = edgeAt(found.fast, timed)
		}
		if len(fastSide) > 0 && !s.Exists() {
			s.Fast, s.Slow = found.fast.Configuration, slow.Configuration
			pair := curve{found.fast, slow}
			s.MayBeCommunication = s.Fast.MachineType == s.Slow.MachineType && pair.speedUp(1, 0) <= pair.growth(0, 1)
		}
		trusted = slices.DeleteFunc(trusted, func(p model.Point) bool { return slices.Contains(fastSide, p) })
	}
	if !s.Exists() {
		return s
	}
	for _, p := range completedOf(timed) {
		if !slices.Contains(trusted, p) {
			s.Suspects = append(s.Suspects, p.Configuration)
		}
	}
	slices.SortStableFunc(trusted, func(a, b model.Point) int { return cmp.Compare(b.LogRuntime, a.LogRuntime) })
	for _, p := range trusted {
		s.Trusted = append(s.Trusted, p.Configuration)
	}
	return s
}

// StepAmong returns the step of some runs' points on one machine type, whatever doubts they raise.
func StepAmong(points []model.Point, runs []model.Run, style model.Style) Step {
	return findStep(points, runs, style, true)
}

// MayBeCrash reports whether a size would be on the fast side of a step if its job could have no memory cliff.
func MayBeCrash(size model.Configuration, runs []model.Run) bool {
	e := Evidence{NodeOf: func(string) model.Resources { return model.Resources{} }}
	return slices.Contains(StepAmong(e.measuredPoints(runs), runs, model.ComputeBound).Suspects, size)
}

// edgeAt returns a neighbouring size that took [maxUnexplained] times as long as a fast one, after allowing for any extra
// cores of that, and the sizes on the fast side. There are none if one of them took over a third as long as the
// neighbour, or if they scale plausibly.
func edgeAt(fast model.Point, timed []model.Point) (slow model.Point, fastSide curve) {
	hasHung := func(p model.Point) bool {
		return p.OK == 0 && seemsToHaveHung(p.Configuration, fast.Configuration, timed)
	}
	for _, c := range curvesOf(slices.DeleteFunc(slices.Clone(timed), hasHung)) {
		at := slices.Index(c, fast)
		if at < 0 {
			continue
		}
		isFarFaster := func(than int) bool { return c.speedUp(than, at) >= maxUnexplained*max(c.growth(than, at), 1) }
		isEdge := func(neighbour int, side curve) bool {
			isNearNeighbour := func(p model.Point) bool { return curve{c[neighbour], p}.speedUp(0, 1) < maxUnexplained }
			return isFarFaster(neighbour) && !slices.ContainsFunc(side, isNearNeighbour) && !side.scalesPlausibly()
		}
		if at+1 < len(c) && isEdge(at+1, c[:at+1]) {
			return c[at+1], c[:at+1]
		}
		// A neighbour that is slower than the sizes on both of its sides may have had a bad run, so the smaller one must agree.
		hadBadRun := at > 1 && c.speedUp(at-2, at-1) < 1 && !isFarFaster(at-2)
		if at > 0 && !hadBadRun && isEdge(at-1, c[at:]) {
			return c[at-1], c[at:]
		}
	}
	return slow, nil
}

// seemsToHaveHung reports whether the completed sizes outweigh one whose runs were all stopped. That one has no runtime, so
// it says nothing against a fast size if the job has completed beyond it, or if the completed sizes scale, as crashes do not.
func seemsToHaveHung(stopped, fast model.Configuration, timed []model.Point) bool {
	for _, c := range curvesOf(completedOf(timed)) {
		isBeyond := func(p model.Point) bool {
			return (p.Configuration.ScaleOut > stopped.ScaleOut) == (stopped.ScaleOut > fast.ScaleOut)
		}
		if c[0].Configuration.MachineType == stopped.MachineType {
			return slices.ContainsFunc(c, isBeyond) || c.scalesUpTo(len(c)-1)
		}
	}
	return false
}

// scalesPlausibly reports whether a curve gets clearly faster, either by a tenth on each of two sizes in a row, or up to a
// peak, as under a quota of cores. The times of crashes are about level.
func (c curve) scalesPlausibly() bool {
	gains := func(i int) bool { return c.speedUp(i, i-1) < 0.9 }
	for i := 2; i < len(c); i++ {
		hasPeak := c.scalesUpTo(i-1) && c.speedUp(i, i-1) >= minSpeedUp
		if gainsSteadily := gains(i-1) && gains(i) && c.scalesUpTo(i); gainsSteadily || hasPeak {
			return true
		}
	}
	return false
}
