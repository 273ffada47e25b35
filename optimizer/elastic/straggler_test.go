package elastic

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// runWithOwnTimes is like run, and the workers report their own time per step: the first one most of
// a step, and the others a share of it. As with a slow data loader, the delay may overlap other work.
func (s *session) runWithOwnTimes(length, workers int, speed, othersShare float64) {
	s.t.Helper()
	s.runWithStepTimes(length, workers, speed, .98/speed, othersShare/speed)
}

func TestAStragglerNeverMakesASizeLookFasterThanItScales(t *testing.T) {
	for seed := range uint64(100) {
		r := rand.New(rand.NewPCG(seed, 5))
		j := nightly()
		healthy := pastRuns(j, linear, [][]int{{1}, {1, 2, 8}, {2, 4, 8}, {8, 16}, {}}[r.IntN(5)]...)
		j.Current.Workers.Replicas = 4
		s := newSession(t, j, healthy)
		speed := linear(4) / (1.5 + 3*r.Float64())
		s.runWithOwnTimes(30, 4, speed, .01+.2*r.Float64())
		if got := math.Exp(s.c.jobs["a"].logSpeed(4)); math.Abs(got/speed-1) > 1e-6 {
			t.Fatalf("seed %d: the running job's forecasts use %g steps/s, want %g", seed, got, speed)
		}
		jobs := append(slices.Clone(healthy.Jobs), s.finish())
		r.Shuffle(len(jobs), func(a, b int) { jobs[a], jobs[b] = jobs[b], jobs[a] })
		curve, _ := latestCurve(jobs)
		for _, v := range curve {
			if got := math.Exp(v.Log); got > 1.001*linear(v.Workers) {
				t.Fatalf("seed %d: later jobs expect %g steps/s on %d workers, which have %g", seed, got, v.Workers, linear(v.Workers))
			}
		}
	}
}

func TestASizeThatRanOnlyWithAStragglerIsUntested(t *testing.T) {
	j := nightly()
	j.Bounds.DeadlineSeconds = 26 * 3600
	k := pastRuns(j, linear, 1, 2)
	running := j
	running.Current.Workers.Replicas = 4
	s := newSession(t, running, k)
	s.runWithOwnTimes(30, 4, .3, .02)
	k.Jobs = append(k.Jobs, s.finish())
	j.Bounds.MaxWorkers = 4
	if d := start(t, newController(t), j, k); d.Plan.Workers.Replicas != 4 || hours(d) != 22.2 || d.Cost.Tested {
		t.Errorf("%q for %g hours, tested: %t", d.Reason, hours(d), d.Cost.Tested)
	}
	if measured := Curves(k.Jobs)[0].Measured(); len(measured) != 2 {
		t.Errorf("measured: %+v, want only 1 and 2 workers", measured)
	}
}

func TestARunThatIsSlowFromItsStartIsReported(t *testing.T) {
	const warning = "the job is 70% slower than earlier runs of this size"
	for speed, warns := range map[float64]bool{.3: true, .95: false, 2: false} {
		s := newSession(t, ddp(4), pastRuns(ddp(0), linear, 1, 2, 4, 8))
		s.run(6, 4, speed)
		if d := s.decide(); strings.Contains(d.Reason, warning) != warns || !warns && strings.Contains(d.Reason, "slower than") {
			t.Errorf("at %g steps/s: %s", speed, d.Reason)
		}
		for _, e := range s.c.jobs["a"].measurements() {
			if e.Name == "measured at 8 workers over 30 min" && math.Abs(e.Value-linear(8)) > 1e-9 {
				t.Errorf("at %g steps/s: %+v, but %g were measured", speed, e, linear(8))
			}
		}
	}
}

func TestAStragglerThatWasNotReplacedStaysNamed(t *testing.T) {
	s := newSession(t, ddp(4), Knowledge{})
	s.run(12, 4, 1)
	s.runWithStraggler(6, 4, 1, 4)
	if d := s.decide(); d.Kind != Replace {
		t.Fatal(d.Reason)
	}
	s.runWithStraggler(6, 4, 1, 4)
	if d := s.decide(); !strings.HasSuffix(d.Reason, "slower than earlier in this run: check host0") {
		t.Error(d.Reason)
	}
}
