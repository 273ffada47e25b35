package elastic

import (
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// runWithStraggler is like run, and the first worker makes each step take factor times as long as it
// does at the healthy speed. The workers' own time is 60% of a healthy step.
func (s *session) runWithStraggler(length, workers int, healthy, factor float64) {
	s.t.Helper()
	own := .6 / healthy
	s.runWithStepTimes(length, workers, healthy/factor, own+(factor-1)/healthy, own)
}

// runWithStepTimes is like run, and the first worker and the others report their own seconds per step.
func (s *session) runWithStepTimes(length, workers int, speed, first, others float64) {
	s.t.Helper()
	pods := make([]PodUsage, workers)
	for i := range pods {
		pods[i] = PodUsage{Name: "host" + strconv.Itoa(i), Role: Worker, StepSeconds: others}
	}
	pods[0].StepSeconds = first
	for range length {
		s.minute++
		s.step += 60 * speed
		observe(s.t, s.c, Report{Job: "a", Time: minutes(s.minute), Step: int64(s.step), StepsPerSecond: speed, Workers: workers, Pods: pods})
	}
}

// disturbance is how a size is slowed down. Its first minutes are healthy or slow, and then bursts follow.
type disturbance struct {
	// opening draws the lengths of the first slow phase and of the healthy one after it, in minutes.
	opening func(r *rand.Rand) (slow, healthy int)
	// A burst lasts up to maxBurst minutes, and is slower by a factor between minFactor and 8.
	maxBurst  int
	minFactor float64
	stepTimes bool
}

var disturbances = map[string]disturbance{
	"intermittent":             {opening: func(*rand.Rand) (int, int) { return 0, 12 }, maxBurst: 4, minFactor: 1.5},
	"early":                    {opening: func(r *rand.Rand) (int, int) { return 0, 2 + r.IntN(2) }, maxBurst: 40, minFactor: 1.5},
	"early and intermittent":   {opening: func(r *rand.Rand) (int, int) { return 0, 2 + r.IntN(2) }, maxBurst: 4, minFactor: 1.5},
	"from the start, and ends": {opening: func(r *rand.Rand) (int, int) { return 1 + r.IntN(9), 2 + r.IntN(3) }, maxBurst: 8, minFactor: 2},
	"an early straggler":       {opening: func(r *rand.Rand) (int, int) { return 0, r.IntN(4) }, maxBurst: 40, minFactor: 1.7, stepTimes: true},
}

func TestOnlyUndisturbedReportsMeasureASize(t *testing.T) {
	for name, d := range disturbances {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(60) {
				checkDisturbedRun(t, d, seed)
			}
		})
	}
}

// checkDisturbedRun disturbs the last size of a run, and checks the ranking after every minute.
func checkDisturbedRun(t *testing.T, d disturbance, seed uint64) {
	t.Helper()
	r := rand.New(rand.NewPCG(seed, 4))
	sizes, power := []int{3, 4, 6, 8}, .4+.6*r.Float64()
	healthy := func(n int) float64 { return math.Pow(float64(n), power) * (.98 + .04*r.Float64()) }
	order := r.Perm(len(sizes))
	s := newSession(t, ddp(3), Knowledge{})
	for _, i := range order[1:] {
		s.run(12, sizes[i], healthy(sizes[i]))
	}
	at := sizes[order[0]]
	s.run(1, at, healthy(at)) // the report that spans the resize is not used
	slow := func(factor float64) {
		if d.stepTimes {
			s.runWithStraggler(1, at, healthy(at), factor)
			return
		}
		s.run(1, at, healthy(at)/factor)
	}
	anyFactor := func() float64 { return d.minFactor + (8-d.minFactor)*r.Float64() }
	check := func(when string, speeds []Speed) {
		if got := ranking(speeds); !slices.Equal(got, sizes) {
			t.Fatalf("seed %d, minute %g, %d workers disturbed: the ranking %s is %v", seed, s.minute, at, when, got)
		}
	}

	slowMinutes, healthyMinutes := d.opening(r)
	factor := anyFactor()
	for range slowMinutes {
		slow(factor)
	}
	s.run(healthyMinutes, at, healthy(at))
	for range 1 + r.IntN(20) {
		factor = anyFactor()
		for range 2 + r.IntN(d.maxBurst-1) {
			slow(factor)
			check("in a burst", s.c.jobs["a"].measured())
		}
		for range r.IntN(3) {
			s.run(1, at, healthy(at))
			check("between bursts", s.c.jobs["a"].measured())
		}
	}
	check("of the next run", Curves([]Summary{s.finish()})[0].Speeds)
}

func TestAnIntermittentSlowdownIsReportedAndForecast(t *testing.T) {
	s := newSession(t, ddp(4), Knowledge{})
	s.run(12, 4, 1)
	for range 20 {
		s.run(3, 4, .25)
		s.run(3, 4, 1)
	}
	const meanSpeed = (.25 + 1) / 2
	if got := math.Exp(s.c.jobs["a"].logSpeed(4)); math.Abs(got-meanSpeed) > .05 {
		t.Errorf("forecasts use %g steps/s, want %g", got, meanSpeed)
	}
	if d := s.decide(); !strings.Contains(d.Reason, "slower than earlier") {
		t.Errorf("the slowdown is not reported: %s", d.Reason)
	}
	s.run(20, 4, 1)
	if d := s.decide(); strings.Contains(d.Reason, "slower than earlier") {
		t.Errorf("after the recovery: %s", d.Reason)
	}
}

func TestRunsWithAStragglerFromTheirStart(t *testing.T) {
	for name, c := range map[string]struct {
		runs  int
		speed float64
	}{
		"one is an accident":        {1, 3.6},
		"two are usual for the job": {2, .9},
	} {
		j := nightly()
		jobs := runsAt(j, [2]float64{2, 1}, [2]float64{4, 1.9}).Jobs
		j.Current.Workers.Replicas = 8
		for range c.runs {
			s := newSession(t, j, Knowledge{})
			s.runWithStraggler(60, 8, 3.6, 4)
			if got := math.Exp(s.c.jobs["a"].logSpeed(8)); math.Abs(got-.9) > 1e-6 {
				t.Errorf("%s: the running job's forecasts use %g steps/s, want 0.9", name, got)
			}
			jobs = append(jobs, s.finish())
		}
		speeds := Curves(jobs)[0].Speeds
		if got := ranking(speeds); !slices.Equal(got, []int{2, 4, 8}) {
			t.Fatalf("%s: later jobs learn the ranking %v", name, got)
		}
		if got := math.Exp(speeds[2].Log); math.Abs(got-c.speed) > 1e-6 {
			t.Errorf("%s: later jobs expect %g steps/s, want %g", name, got, c.speed)
		}
	}
}

func TestReplacingAStragglerCorrectsOnlyItsSize(t *testing.T) {
	s := newSession(t, ddp(4), Knowledge{})
	s.run(20, 4, 1)
	s.runWithStraggler(30, 8, 1.5, 4)
	s.run(10, 8, 2)
	speeds := Curves([]Summary{s.finish()})[0].Speeds
	if len(speeds) != 2 || math.Abs(speeds[0].Log) > 1e-9 || math.Abs(math.Exp(speeds[1].Log)-2) > 1e-9 {
		t.Errorf("%+v, want 1 and 2 steps/s", speeds)
	}
}
