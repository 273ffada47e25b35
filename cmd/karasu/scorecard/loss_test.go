package scorecard

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"testing"
)

// aim is one of the five goals, without its limit.
type aim string

const (
	cheapest aim = "cost"
	// deadline is the lowest cost within a target that some size meets, and unreachable the same with one that none meets.
	deadline    aim = "deadline"
	unreachable aim = "unreachable"
	efficient   aim = "efficiency"
	fastest     aim = "fastest"
)

var aims = []aim{cheapest, deadline, unreachable, efficient, fastest}

const (
	minEfficiency = 0.7
	// worstLoss caps a loss, so that one case cannot decide a mean. It is also the loss of a size that cannot complete.
	worstLoss = 10
	// missingLoss is what a missing answer counts in a mean.
	missingLoss = 2
)

// goal is what a user asks for. targetSeconds is 0 without a deadline.
type goal struct {
	aim           aim
	targetSeconds float64
}

// goalFor gives an aim its limit. A deadline leaves a fifth of slack to the middle one of the sizes from the cheapest
// to the fastest, and an unreachable one is half of the shortest runtime.
func goalFor(a aim, truth runtimes) goal {
	switch a {
	case deadline:
		onCheapest := truth[goal{aim: cheapest}.best(truth)]
		noSlower := truth.where(func(s size) bool { return truth[s] <= onCheapest })
		return goal{a, 1.2 * lowerMedian(slices.Collect(maps.Values(noSlower)))}
	case unreachable:
		return goal{a, truth.shortest() / 2}
	}
	return goal{aim: a}
}

// flags states the goal to a command.
func (g goal) flags() []string {
	switch g.aim {
	case deadline, unreachable:
		return []string{"--target", fmt.Sprintf("%.6f", g.targetSeconds)}
	case efficient:
		return []string{"--efficiency", fmt.Sprint(minEfficiency)}
	case fastest:
		return []string{"--objective", "runtime"}
	}
	return nil
}

// isKnownToRun reports whether karasu run has flags for the goal. It takes the others only from a job's search.
func (g goal) isKnownToRun() bool { return g.aim != efficient && g.aim != fastest }

// judge returns a size's value in the goal's own measure, and the factor by which it misses the goal's limit.
// If no size meets a deadline, the measure is the runtime.
func (g goal) judge(times runtimes, s size) (value, miss float64) {
	seconds := times.on(s)
	switch isReachable := times.shortest() <= g.targetSeconds; {
	case g.aim == cheapest:
		return s.cost(seconds), 1
	case isReachable:
		return s.cost(seconds), max(1, seconds/g.targetSeconds)
	case g.aim == efficient:
		base := times.smallest()
		return seconds, max(1, minEfficiency*s.cost(seconds)/base.cost(times[base]))
	}
	return seconds, 1
}

// best returns the best of the measured sizes that meet the goal's limit.
func (g goal) best(times runtimes) size {
	value := func(s size) float64 {
		if value, miss := g.judge(times, s); miss == 1 {
			return value
		}
		return math.Inf(1)
	}
	return slices.MinFunc(times.sizes(), func(a, b size) int { return cmp.Compare(value(a), value(b)) })
}

// loss is a size's value over that of the best size, times the factor by which it misses a limit.
func (g goal) loss(times runtimes, s size) float64 {
	value, miss := g.judge(times, s)
	bestValue, _ := g.judge(times, g.best(times))
	return min(worstLoss, max(1, value/bestValue)*miss)
}

func TestLosses(t *testing.T) {
	times := onCounts(map[int]float64{2: 1000, 4: 600, 8: 400, 16: 800})
	for _, c := range []struct {
		name  string
		goal  goal
		count int
		want  float64
	}{
		{"the cheapest size", goal{aim: cheapest}, 2, 1},
		{"a dearer size", goal{aim: cheapest}, 8, 1.6},
		{"a smaller size gains nothing", goal{aim: cheapest}, 1, 1},
		{"a size between two others", goal{aim: fastest}, 6, 1.5 * math.Pow(1.5, math.Log2(400.0/600))},
		{"beyond a peak, the runtime stays level", goal{aim: fastest}, 64, 2},
		{"the loss is capped", goal{aim: cheapest}, 64, worstLoss},
		{"a cheap size loses by its lateness", goal{deadline, 625}, 2, 1.6},
		{"a late and dear size loses twice", goal{deadline, 640}, 16, 16.0 * 800 / 2400 * 1.25},
		{"an unreachable deadline asks for speed", goal{unreachable, 200}, 2, 2.5},
		{"a study's size is too small", goal{aim: efficient}, 2, 1000.0 / 600},
		{"a study's size is too large", goal{aim: efficient}, 8, 0.7 * 1.6},
	} {
		if got := c.goal.loss(times, size{count: c.count}); math.Abs(got-c.want) > 1e-9 {
			t.Errorf("%s: the loss is %g, want %g", c.name, got, c.want)
		}
	}
}
