package e2e

import (
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/cmd/karasu/internal/trainingtest"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

var (
	pausingJobs = flag.Int("pausing-jobs", 10, "generated jobs per client in TestPlansForJobsThatPause")
	pausingSeed = flag.Uint64("pausing-seed", 1000, "seed of the first of them")
)

// fraction counts the cases in which something held.
type fraction struct{ held, of int }

func (f *fraction) add(held bool) {
	if f.of++; held {
		f.held++
	}
}

func (f fraction) atLeast(share float64) bool {
	return f.of > 0 && float64(f.held) >= share*float64(f.of)
}

func (f fraction) String() string { return fmt.Sprintf("%d of %d", f.held, f.of) }

// pauseScores are those of plans, and of the baseline that repeats the time of the latest run on the same size.
type pauseScores struct {
	accurate, repeatAccurate, onTime, unmoved, repeatUnmoved fraction
}

func isWithin(tolerance, value, truth float64) bool { return math.Abs(value/truth-1) <= tolerance }

// TestPlansForJobsThatPause is the benchmark of docs/benchmarks/training.md on pauses.
func TestPlansForJobsThatPause(t *testing.T) {
	t.Parallel()
	for _, client := range trainingtest.Clients {
		t.Run(string(client), func(t *testing.T) {
			o := newOrganisation(t, "acme", "[share]\npolicy = \"off\"\n")
			o.start()
			var s pauseScores
			for i := range uint64(*pausingJobs) {
				o.scorePausingJob(&s, client, *pausingSeed+i)
			}
			t.Logf("forecasts for a measured size within 10%%: %v (the latest run's time: %v); claimed deadlines met: %v; moved under 5%% by a hang: %v (the latest run's time: %v)",
				s.accurate, s.repeatAccurate, s.onTime, s.unmoved, s.repeatUnmoved)
			if !s.accurate.atLeast(.9) || !s.onTime.atLeast(.9) || !s.unmoved.atLeast(.9) {
				t.Error("one of the plans' figures is below 90%")
			}
		})
	}
}

// scorePausingJob runs a job once on its usual size, and then three times as planned for a deadline.
func (o *organisation) scorePausingJob(s *pauseScores, client trainingtest.Client, seed uint64) {
	r := rand.New(rand.NewPCG(seed, 3))
	j, name := trainingtest.NewJob(r, client), fmt.Sprint("job", seed)
	run := trainingtest.Run{Start: time.Now().AddDate(0, 0, -30), Workers: j.Workers, Seed: r.Uint64()}
	usual := o.reportRun(j, name, run)
	latest := map[int]float64{j.Workers: usual}

	hung := run
	hung.Hang = 30 * time.Minute
	s.repeatUnmoved.add(isWithin(.05, o.reportRun(j, name+"-hung", hung), usual))
	sameSize := []string{"--min-workers", fmt.Sprint(j.Workers), "--max-workers", fmt.Sprint(j.Workers)}
	s.unmoved.add(isWithin(.05, o.nextRunOf(name+"-hung", sameSize...).Cost.SecondsLeft, o.nextRunOf(name, sameSize...).Cost.SecondsLeft))

	deadline := math.Round(usual * (.6 + r.Float64()))
	for range 3 {
		d := o.nextRunOf(name, "--max-workers", "16", "--target", fmt.Sprintf("%.0fs", deadline))
		run.Start, run.Workers, run.Seed = run.Start.AddDate(0, 0, 5), d.Plan.Workers.Replicas, r.Uint64()
		seconds := o.reportRun(j, name, run)
		if before, measured := latest[run.Workers]; measured {
			s.accurate.add(isWithin(.1, d.Cost.SecondsLeft, seconds))
			s.repeatAccurate.add(isWithin(.1, before, seconds))
		}
		if strings.Contains(d.Reason, "that meets the deadline") {
			s.onTime.add(seconds <= deadline)
		}
		latest[run.Workers] = seconds
	}
}

func (o *organisation) nextRunOf(job string, flags ...string) elastic.Decision {
	o.t.Helper()
	var answer struct{ Decision elastic.Decision }
	o.query(&answer, append([]string{"elastic", "plan", "--job", job, "--fixed-size"}, flags...)...)
	return answer.Decision
}

// reportRun imports a run of a job, and returns its seconds.
func (o *organisation) reportRun(j trainingtest.Job, name string, run trainingtest.Run) float64 {
	o.t.Helper()
	run.ID = fmt.Sprintf("%s@%d", name, run.Start.Unix())
	reports, seconds := j.Play(run)
	type line struct {
		Kind string    `json:"kind"`
		Name string    `json:"job"`
		Time time.Time `json:"time"`
		*elastic.Job
	}
	lines := []any{line{"start", run.ID, run.Start, new(j.Description(run.ID, name, run.Workers))}}
	for _, r := range reports {
		lines = append(lines, r)
	}
	var text strings.Builder
	for _, l := range append(lines, line{"finish", run.ID, run.Start.Add(time.Duration(seconds+1) * time.Second), nil}) {
		if err := json.NewEncoder(&text).Encode(l); err != nil {
			o.t.Fatal(err)
		}
	}
	if _, errs, code := o.runInput(text.String(), "elastic", "report", "-"); code != 0 {
		o.t.Fatalf("%s: %s", run.ID, errs)
	}
	return seconds
}
