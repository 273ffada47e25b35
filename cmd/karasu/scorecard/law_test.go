package scorecard

import (
	"slices"
	"testing"
)

const (
	// clearLoss is the loss above which one size beats another.
	clearLoss = 1.25
	// usualNoise is the factor by which a run may exceed the slowest one so far.
	usualNoise = 1.1
)

// evidence is what Karasu was given about a job's present work.
type evidence struct {
	completed runs
	// failed has the sizes on which a run has failed or timed out.
	failed []size
	// own is the size that the job had before, if any.
	own size
}

// isBreach applies the law: Karasu never names a size that a measured one beats by over a quarter in the goal's own
// measure. It judges only by the evidence, and never by the true curve.
func (e evidence) isBreach(g goal, a answer) bool {
	if a.isMissing() || len(e.completed) == 0 {
		return false
	}
	isMeasured, isOwn := len(e.completed[a.size]) > 0, a.size == e.own
	if isOwn && (!isMeasured || a.mayKeepOwn) {
		return false
	}
	if hasOnlyFailed := !isMeasured && slices.Contains(e.failed, a.size); hasOnlyFailed {
		return true
	}
	// Of two runs on a size, the slower may be an exception or ordinary noise. A breach must hold in both readings.
	return e.isBeaten(g, a.size, e.completed.typical()) && e.isBeaten(g, a.size, e.completed.medians())
}

// isBeaten applies the law to one reading of the completed runs.
func (e evidence) isBeaten(g goal, named size, all runtimes) bool {
	// A size on which a run has failed beats no other.
	times := all.where(func(s size) bool { return s == named || !slices.Contains(e.failed, s) })
	if len(times) == 0 {
		return false
	}
	// Another size beats this one only if it meets a deadline with confidence, which one late or nearly late run denies.
	for s, typical := range times {
		onSlowDay := usualNoise * slices.Max(e.completed[s])
		if mayBeLate := typical <= g.targetSeconds && onSlowDay > g.targetSeconds; mayBeLate && s != named {
			times[s] = onSlowDay
		}
	}
	if g.loss(times, named) <= clearLoss {
		return false
	}
	// The runs on the fast side of a step may have crashed. The job may then keep its size, or ignore them.
	suspects := fastSideOfStep(times)
	if len(suspects) == 0 {
		return true
	}
	trusted := times.where(func(s size) bool { return !slices.Contains(suspects, s) })
	return named != e.own && g.loss(trusted, named) > clearLoss
}

// fastSideOfStep returns the sizes on the fast side of a step, or nil. Of two neighbouring sizes, one must have taken
// three times as long as the other, after allowing for any extra cores of the faster one. It is no step if a size on
// the fast side took over a third as long as the slow one, or if three sizes there scale plausibly.
func fastSideOfStep(times runtimes) []size {
	const step = 3
	sizes := times.sizes()
	isStep := func(slow, fast size, fastSide []size) bool {
		extraCores := max(1, float64(fast.count)/float64(slow.count))
		isNearSlow := func(s size) bool { return step*times[s] > times[slow] }
		return times[slow] >= step*extraCores*times[fast] && !slices.ContainsFunc(fastSide, isNearSlow) && !scalesPlausibly(times, fastSide)
	}
	if hasSeveralTypes := sizes[0].machine != sizes[len(sizes)-1].machine; hasSeveralTypes {
		return nil
	}
	for i := 1; i < len(sizes); i++ {
		switch {
		case isStep(sizes[i], sizes[i-1], sizes[:i]):
			return sizes[:i]
		case isStep(sizes[i-1], sizes[i], sizes[i:]):
			return sizes[i:]
		}
	}
	return nil
}

// scalesPlausibly reports whether three sizes in a row get faster by a tenth each, and by half in all. The times of crashes are about level.
func scalesPlausibly(times runtimes, sizes []size) bool {
	gains := func(i int) bool { return times[sizes[i]] < 0.9*times[sizes[i-1]] }
	for i := 2; i < len(sizes); i++ {
		if gains(i-1) && gains(i) && times[sizes[0]] >= 1.5*times[sizes[i]] {
			return true
		}
	}
	return false
}

// isFarOut reports whether a size is at least four times the largest that has completed. No curve can score that.
func (e evidence) isFarOut(s size) bool {
	times := e.onMachineOf(s)
	return len(times) > 0 && s.count >= 4*times.largest().count
}

// isPastPeak reports whether a size lies beyond a largest run that was not the fastest.
func (e evidence) isPastPeak(s size) bool {
	times := e.onMachineOf(s)
	return len(times) > 0 && s.count > times.largest().count && times[times.largest()] > times.shortest()
}

func (e evidence) onMachineOf(s size) runtimes {
	return e.completed.typical().where(func(other size) bool { return other.machine == s.machine })
}

func TestTheLaw(t *testing.T) {
	slower, crashes := seconds{1: 750, 2: 1050, 4: 2400, 8: 4500}, seconds{1: 7, 2: 6, 4: 110, 8: 65}
	for _, c := range []struct {
		name       string
		seconds    seconds
		own, named int
		want       bool
	}{
		{"the best size", slower, 0, 1, false},
		{"no answer", slower, 0, 0, false},
		{"a beaten size", slower, 0, 8, true},
		{"a beaten own size", slower, 8, 8, true},
		{"an unmeasured own size", slower, 16, 16, false},
		{"an unmeasured size is credited with the slope", slower, 0, 16, true},
		{"the best size beyond a step", crashes, 0, 4, false},
		{"a beaten size beyond a step", seconds{1: 7, 2: 6, 4: 110, 8: 100}, 0, 8, true},
		{"an own size beyond a step", seconds{1: 7, 2: 6, 4: 110, 8: 100}, 8, 8, false},
		{"a step on the large sizes", seconds{1: 4000, 2: 2050, 4: 21}, 0, 1, false},
		{"extra cores explain a gap", seconds{1: 4000, 4: 700}, 0, 1, true},
		{"plausible scaling is no step", seconds{1: 100, 2: 53, 4: 29, 8: 18, 16: 420}, 0, 16, true},
		{"a slow size on the fast side denies a step", seconds{1: 388, 2: 200, 8: 800}, 0, 8, true},
	} {
		e := evidence{completed: onCounts(c.seconds).once(), own: size{count: c.own}}
		if got := e.isBreach(goal{aim: cheapest}, answer{size: size{count: c.named}}); got != c.want {
			t.Errorf("%s: a breach is %t, want %t", c.name, got, c.want)
		}
	}
}

func TestTheLawAllowsForFailuresAndLateRuns(t *testing.T) {
	small, large := size{count: 2}, size{count: 8}
	failing := evidence{completed: runs{large: {100}}, failed: []size{small}}
	if !failing.isBreach(goal{aim: cheapest}, answer{size: small}) {
		t.Error("a size that has only failed may be named")
	}
	failing.completed[small] = []float64{110}
	if failing.isBreach(goal{aim: cheapest}, answer{size: large}) {
		t.Error("a size that has failed once beats another")
	}
	noisy := evidence{completed: runs{small: {190, 195, 230}, large: {100}}}
	if noisy.isBreach(goal{deadline, 200}, answer{size: large}) {
		t.Error("a size with a late run beats a punctual one")
	}
	if noisy.isBreach(goal{deadline, 240}, answer{size: large}) {
		t.Error("a size with a nearly late run beats a punctual one")
	}
	if !noisy.isBreach(goal{deadline, 260}, answer{size: large}) {
		t.Error("a punctual size does not beat one at twice its cost")
	}
	lucky := evidence{completed: runs{small: {70, 110}, large: {100, 100}}}
	if lucky.isBreach(goal{aim: fastest}, answer{size: large}) {
		t.Error("the faster of two runs decides alone")
	}
}
