package tuning

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// weekly is a daily job that reports only its runtimes, and whose load depends on the weekday.
type weekly struct {
	*daily
	random *rand.Rand
	// loads are multiples of an ordinary day's.
	loads map[time.Weekday]float64
	// runtime has no noise.
	runtime func(load, nodes float64) float64
}

// runOnce returns the size and the runtime of the next day's run.
func (w weekly) runOnce() (nodes uint32, seconds float64) {
	r := w.begin("")
	nodes = r.GetConfiguration().GetScaleOut()
	r.RuntimeSeconds = w.runtime(max(w.loads[w.now.Weekday()], 1), float64(nodes)) * math.Exp(0.04*w.random.NormFloat64())
	w.finish(r)
	return nodes, r.GetRuntimeSeconds()
}

func newWeekly(t *testing.T, seed uint64, nodes uint32, targetSeconds float64) weekly {
	w := weekly{daily: newDaily(t), random: rand.New(rand.NewPCG(seed, 7))}
	w.request.Baseline, w.request.TargetSeconds = &karasuv1.Configuration{MachineType: "m5.xlarge", ScaleOut: nodes}, targetSeconds
	return w
}

func TestANewWeeklyPeakIsLateOnlyOnce(t *testing.T) {
	t.Parallel()
	const target = 3600
	for weekday := range time.Weekday(7) {
		w, late := newWeekly(t, uint64(weekday), 32, target), 0
		w.loads = map[time.Weekday]float64{weekday: 5}
		w.runtime = func(load, nodes float64) float64 { return 600 + 12000*load/nodes }
		for range 21 {
			if _, seconds := w.runOnce(); seconds > target {
				late++
			}
		}
		if late > 1 {
			t.Errorf("with a peak on %ss, %d runs are late:\n%s", weekday, late, table(w.get()))
		}
	}
}

func TestALighterWeeklyPeakIsNotForgotten(t *testing.T) {
	t.Parallel()
	const weeksToLearn, weeks, maxOrdinaryNodes = 4, 16, 3
	for seed := range uint64(3) {
		w := newWeekly(t, seed, 48, 5400)
		w.loads = map[time.Weekday]float64{time.Friday: 6, time.Sunday: 3}
		w.runtime = func(load, nodes float64) float64 { return 1000*math.Pow(load, 0.3) + 6000*load/nodes }
		for day := range 7 * weeks {
			nodes, seconds := w.runOnce()
			if isKnownPeak := day >= 7*weeksToLearn && w.loads[w.now.Weekday()] > 0; isKnownPeak && nodes <= maxOrdinaryNodes {
				t.Errorf("seed %d: the peak of %s took %.0f s on %d nodes", seed, w.now.Format(time.DateOnly), seconds, nodes)
			}
		}
	}
}
