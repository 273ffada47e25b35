package trainingtest

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/karasu-project/karasu/optimizer/elastic"
)

var begin = time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// following returns a controller that has taken some reports of a run named "a".
func following(t *testing.T, j Job, reports []elastic.Report) *elastic.Controller {
	t.Helper()
	c := must(elastic.New(elastic.DefaultPolicy()))
	must(c.Start(begin, j.Description("a", "vit", j.Workers), elastic.Knowledge{}, elastic.Cluster{}))
	for _, r := range reports {
		if err := c.Observe(r.Time, r); err != nil {
			t.Fatal(err)
		}
	}
	if err := must(c.Job("a")).Validate(); err != nil {
		t.Fatal(err)
	}
	return c
}

// forecastAfter returns the seconds that a plan for the usual size states after one run.
func forecastAfter(t *testing.T, j Job, run Run) float64 {
	t.Helper()
	reports, _ := j.Play(run)
	c := following(t, j, reports)
	k := elastic.Knowledge{Jobs: []elastic.Summary{must(c.Finish("a"))}}
	next := j.Description("b", "vit", 0)
	next.Bounds.MinWorkers, next.Bounds.MaxWorkers = j.Workers, j.Workers
	return must(c.Start(begin, next, k, elastic.Cluster{})).Cost.SecondsLeft
}

// holdsFor checks that a forecast is within a tolerance of the truth for a share of each client's jobs.
func holdsFor(t *testing.T, share, tolerance float64, compare func(Job, Run) (forecast, truth float64)) {
	t.Helper()
	const jobs = 40
	for _, client := range Clients {
		misses := 0
		for seed := range uint64(jobs) {
			j := NewJob(rand.New(rand.NewPCG(seed, 2)), client)
			if forecast, truth := compare(j, Run{ID: "a", Start: begin, Workers: j.Workers, Seed: seed}); math.Abs(forecast/truth-1) > tolerance {
				t.Logf("%s, seed %d: %.0f s instead of %.0f for %v", client, seed, forecast, truth, j.pauses)
				misses++
			}
		}
		if float64(jobs-misses) < share*jobs {
			t.Errorf("a client that %s: %d of %d forecasts are off by over %g", client, misses, jobs, tolerance)
		}
	}
}

func TestAForecastIncludesThePausesOfTheLastRun(t *testing.T) {
	holdsFor(t, .95, .1, func(j Job, run Run) (float64, float64) {
		_, seconds := j.Play(run)
		return forecastAfter(t, j, run), seconds
	})
}

func TestAKilledRunShowsThePausesOfAWholeOne(t *testing.T) {
	holdsFor(t, .9, .1, func(j Job, run Run) (float64, float64) {
		_, seconds := j.Play(run)
		run.KilledAt = .7
		return forecastAfter(t, j, run), seconds
	})
}

func TestAHangDoesNotMoveALaterForecast(t *testing.T) {
	holdsFor(t, .95, .05, func(j Job, run Run) (float64, float64) {
		healthy := forecastAfter(t, j, run)
		run.Hang = 30 * time.Minute
		return forecastAfter(t, j, run), healthy
	})
}

func TestARunningJobsForecastIncludesItsPauses(t *testing.T) {
	holdsFor(t, .9, .1, func(j Job, run Run) (float64, float64) {
		reports, seconds := j.Play(run)
		reports = reports[:len(reports)*3/4]
		now := reports[len(reports)-1].Time
		left := must(following(t, j, reports).Decide(now, "a", elastic.Cluster{})).Cost.SecondsLeft
		return now.Sub(begin).Seconds() + left, seconds
	})
}
