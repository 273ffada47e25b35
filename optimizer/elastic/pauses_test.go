package elastic

import (
	"math"
	"strings"
	"testing"
)

// pause reports some minutes without a step.
func (s *session) pause(length, workers int) {
	s.t.Helper()
	s.run(length, workers, 0)
}

// evaluating is a whole run of ten periods at one step a second and worker, each with an evaluation.
func evaluating(t *testing.T, j Job, workers, pauseMinutes int) Summary {
	t.Helper()
	j.Current.Workers.Replicas = workers
	s := newSession(t, j, Knowledge{})
	for range 10 {
		s.run(int(j.TotalSteps)/600/workers, workers, float64(workers))
		s.pause(pauseMinutes, workers)
	}
	return s.finish()
}

// tenPeriods trains for 200 minutes on four workers.
func tenPeriods() Job {
	j := nightly()
	j.TotalSteps, j.Bounds.DeadlineSeconds = 48_000, 0
	return j
}

func costOn(t *testing.T, j Job, workers int, past ...Summary) Cost {
	t.Helper()
	j.Bounds.MinWorkers, j.Bounds.MaxWorkers = workers, workers
	return start(t, newController(t), j, Knowledge{Jobs: past, Price: tenDollars}).Cost
}

func TestAPlanCountsPausesInItsDeadlineAndBudget(t *testing.T) {
	j := tenPeriods()
	past := evaluating(t, j, 4, 10)
	j.Bounds.DeadlineSeconds, j.Bounds.BudgetUSD = 4*3600, 160
	c := costOn(t, j, 4, past)
	if math.Abs(c.SecondsLeft/(300*60)-1) > .01 || math.Abs(c.PauseShare-1./3) > .01 || !c.MissesDeadline || !c.ExceedsBudget {
		t.Errorf("%+v, want 5 hours, of which a third are pauses", c)
	}
	j.Bounds.BudgetUSD = 0
	if d := start(t, newController(t), j, Knowledge{Jobs: []Summary{past}}); d.Plan.Workers.Replicas <= 4 {
		t.Error(d.Reason)
	}
}

func TestAPauseShrinksOnlyAsFarAsRunsShow(t *testing.T) {
	j := tenPeriods()
	for name, c := range map[string]struct {
		past    []Summary
		minutes float64
	}{
		"one size":                  {[]Summary{evaluating(t, j, 4, 10)}, 100},
		"the same on two sizes":     {[]Summary{evaluating(t, j, 2, 10), evaluating(t, j, 4, 10)}, 100},
		"halved":                    {[]Summary{evaluating(t, j, 2, 20), evaluating(t, j, 4, 10)}, 50},
		"partly shared":             {[]Summary{evaluating(t, j, 2, 14), evaluating(t, j, 4, 10)}, 80},
		"added after the first run": {[]Summary{evaluating(t, j, 8, 0), evaluating(t, j, 4, 10)}, 100},
		"removed two runs ago":      {[]Summary{evaluating(t, j, 4, 10), evaluating(t, j, 4, 0), evaluating(t, j, 4, 0)}, 0},
	} {
		cost := costOn(t, j, 8, c.past...)
		if got := cost.SecondsLeft * cost.PauseShare / 60; math.Abs(got-c.minutes) > 2 {
			t.Errorf("%s: eight workers pause for %.0f minutes, want %g", name, got, c.minutes)
		}
	}
}

func TestAHangDoesNotMoveTheForecastOfItsOwnRun(t *testing.T) {
	j := ddp(4)
	j.FixedSize = true
	s := newSession(t, j, Knowledge{})
	s.run(20, 4, 1)
	s.minute += 30
	s.run(1, 4, 1./31)
	s.run(1, 4, 1)
	d := s.decide()
	if want := 200_000 - s.step; math.Abs(d.Cost.SecondsLeft/want-1) > .01 || d.Cost.PauseShare > 0 || strings.Contains(d.Reason, "slower") {
		t.Errorf("%+v, want %g s: %s", d.Cost, want, d.Reason)
	}
}

func TestResizesAndSlowHostsAreNoPauses(t *testing.T) {
	s := newSession(t, ddp(4), Knowledge{})
	for range 4 {
		s.run(20, 4, 1)
		notice(t, s.c, Event{Job: "a", Time: minutes(s.minute), Kind: Evicted})
		s.pause(5, 4)
	}
	s.run(20, 4, 1)
	s.run(60, 4, .5)
	if pauses := pausesOf([]Summary{s.finish()}); len(pauses) > 0 {
		t.Errorf("later jobs expect %+v", pauses)
	}
}

func TestPublishedSpeedsOmitPausesAndRuntimesIncludeThem(t *testing.T) {
	curve := Curves([]Summary{evaluating(t, tenPeriods(), 4, 10)})[0]
	between, overall := math.Exp(curve.Speeds[0].Log), math.Exp(curve.WithPauses().Speeds[0].Log)
	if math.Abs(between-4) > .01 || math.Abs(overall-8./3) > .02 {
		t.Errorf("%g steps a second between pauses and %g in all, want 4 and 2.67", between, overall)
	}
}

func TestAPauseMustFitItsWindow(t *testing.T) {
	for _, pause := range []float64{-1, 60, 61, math.NaN()} {
		r := Report{Job: "a", Time: begin, StepsPerSecond: 1, Workers: 1, Seconds: 60, PauseSeconds: pause}
		if r.Validate() == nil {
			t.Errorf("a pause of %g s in a window of 60 s with steps is accepted", pause)
		}
	}
}
