package elastic_test

import (
	"fmt"
	"slices"
	"testing"

	service "github.com/karasu-project/karasu/node/training/elastic"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

// TestSpeedThatStepsContradict: samples a second in place of steps are told, pauses are not.
func TestSpeedThatStepsContradict(t *testing.T) {
	report := func(minute float64, step int64, speed float64) elastic.Report {
		return elastic.Report{Job: "a", Time: at(minute), Step: step, StepsPerSecond: speed, Workers: 1, Servers: 1}
	}
	for _, c := range []struct {
		name    string
		reports []elastic.Report
		want    string
	}{
		{"one alone", []elastic.Report{report(1, 1170, 1248)}, ""},
		{"steps a second", []elastic.Report{report(1, 1170, 19.5), report(2, 2340, 19.4)}, ""},
		{"samples per second", []elastic.Report{report(1, 1170, 1248), report(2, 2340, 1248)},
			`job "a": it reports 1248 steps/s, but its steps and timestamps imply 19.5: is it samples per second?`},
		{"a fraction", []elastic.Report{report(1, 1170, .05), report(2, 2340, .05)}, `job "a": it reports 0.05 steps/s, but its steps and timestamps imply 19.5`},
		{"a pause in between", []elastic.Report{report(1, 1170, 19.5), report(2, 2340, 19.5), report(9, 2400, 19.5)}, ""},
		{"a pause that is told", []elastic.Report{report(1, 1170, 0), report(9, 1200, 19.5)}, ""},
		{"restart before the measured interval", []elastic.Report{report(1, 1170, 19.5),
			{Job: "a", Time: at(9), Step: 2340, StepsPerSecond: 19.5, Seconds: 60, Workers: 1, Servers: 1}}, ""},
		{"by hand, at once", []elastic.Report{report(1, 1000, 19.5), report(1.01, 9000, 19.5)}, ""},
	} {
		s, clock, _ := fresh(t)
		start(t, s, training("a"))
		clock.minutes(10)
		taken, notes, err := s.Tell(t.Context(), service.News{Reports: c.reports})
		if err != nil || taken.Taken != len(c.reports) {
			t.Fatalf("%s: %+v, %v", c.name, taken, err)
		}
		if c.want == "" && len(notes) > 0 || c.want != "" && (len(notes) != 1 || notes[0] != c.want) {
			t.Errorf("%s: %q, want %q", c.name, notes, c.want)
		}
		if _, notes, err := s.Tell(t.Context(), service.News{Reports: c.reports}); err != nil || len(notes) > 0 {
			t.Errorf("%s, told again: %q, %v", c.name, notes, err)
		}
	}
}

// TestProcessesAreNoWorkers: the world size of a job in place of its machines is told, a plan
// that is not carried out yet is not.
func TestProcessesAreNoWorkers(t *testing.T) {
	for _, c := range []struct {
		name          string
		gpus, workers int
		bounds        elastic.Bounds
		want          string
	}{
		{"as planned", 8, 1, elastic.Bounds{MaxWorkers: 4}, ""},
		{"more than planned", 8, 2, elastic.Bounds{MaxWorkers: 4}, ""},
		{"more than it may have", 1, 8, elastic.Bounds{MaxWorkers: 4}, "but its maximum is 4"},
		{"more GPUs than it may have", 8, 8, elastic.Bounds{MaxGPUs: 32}, "of 8 GPUs each, but its maximum is 32 GPUs"},
		{"one a GPU", 8, 8, elastic.Bounds{}, "and the plan has 1 of 8 GPUs each"},
		{"no GPUs", 0, 8, elastic.Bounds{}, ""},
	} {
		s, clock, _ := fresh(t)
		job := training("a")
		job.Mode, job.Bounds, job.Current.Workers.Pod.GPU = elastic.AllReduce, c.bounds, c.gpus
		start(t, s, job)
		clock.minutes(1)
		tell := func(minute float64) []string {
			report := elastic.Report{Job: "a", Time: at(minute), Step: int64(60 * minute), StepsPerSecond: 1, Workers: c.workers}
			_, notes, err := s.Tell(t.Context(), service.News{Reports: []elastic.Report{report}})
			if err != nil {
				t.Fatalf("%s: %v", c.name, err)
			}
			return notes
		}
		var want []string
		if c.want != "" {
			want = []string{fmt.Sprintf(`job "a": it reports %d workers, %s: is it the number of processes? Workers are machines or pods`, c.workers, c.want)}
		}
		if notes := tell(1); !slices.Equal(notes, want) {
			t.Errorf("%s: %q, want %q", c.name, notes, want)
		}
	}

	s, clock, _ := fresh(t)
	job := training("a")
	job.Current.Workers.Replicas = 8
	start(t, s, job)
	if _, err := s.Amend(t.Context(), "a", func(j *elastic.Job) error { j.Bounds.MaxWorkers = 4; return nil }); err != nil {
		t.Fatal(err)
	}
	clock.minutes(1)
	_, notes, err := s.Tell(t.Context(), service.News{Reports: []elastic.Report{{Job: "a", Time: at(1), Step: 60, StepsPerSecond: 1, Workers: 8}}})
	if err != nil || len(notes) > 0 {
		t.Errorf("8 workers that were planned until now: %q, %v", notes, err)
	}
}

// TestLimitInPowersOfTen: a pod of 16 GiB that ran out of "16GB" ran out of what it has.
func TestLimitInPowersOfTen(t *testing.T) {
	for _, c := range []struct {
		told  float64
		want  elastic.Kind
		notes []string
	}{
		{16e9, elastic.Memory, nil}, {16 * gib, elastic.Memory, nil},
		{8 * gib, elastic.Start, []string{`job "a": a worker ran out of 8 GiB, but the plan already allocates 16 GiB`}},
	} {
		s, clock, _ := fresh(t)
		job := training("a")
		job.Current.Workers.Pod.Memory = 16 * gib
		start(t, s, job)
		clock.minutes(1)
		_, notes, err := s.Tell(t.Context(), service.News{Events: []elastic.Event{{Job: "a", Time: at(1), Kind: elastic.OutOfMemory, Role: elastic.Worker, Memory: c.told}}})
		if err != nil || !slices.Equal(notes, c.notes) {
			t.Errorf("%g bytes: %q, %v", c.told, notes, err)
		}
		d, err := s.Plan(t.Context(), "a")
		if err != nil || d.Kind != c.want {
			t.Errorf("%g bytes: %s, %v, want %s", c.told, d.Kind, err, c.want)
		}
	}
}
