package elastic_test

import (
	"fmt"
	"testing"

	service "github.com/karasu-project/karasu/node/training/elastic"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

// finished lets own jobs of the given pods run for some minutes.
func finished(t *testing.T, pods ...elastic.Resources) *service.Service {
	t.Helper()
	s, clock, _ := fresh(t)
	for i, pod := range pods {
		j := training(fmt.Sprint("past-", i))
		j.Bounds, j.Current.Workers.Pod, j.Current.Servers.Pod = elastic.Bounds{}, pod, elastic.Resources{CPU: 4, Memory: 16 * gib}
		start(t, s, j)
		play(t, s, clock, j.ID, 100*i+1, 100*i+10)
		if _, err := s.Finish(t.Context(), j.ID); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

// TestPodsAreAsLargeAsBefore: where nobody says how large pods are and own jobs of the model agree,
// the next one has such.
func TestPodsAreAsLargeAsBefore(t *testing.T) {
	large, small := elastic.Resources{CPU: 16, Memory: 64 * gib}, elastic.Resources{CPU: 2, Memory: 8 * gib}
	next := training("next")
	next.Bounds, next.Current = elastic.Bounds{}, elastic.Plan{}
	for _, c := range []struct {
		name string
		past []elastic.Resources
		job  func(*elastic.Job)
		want elastic.Resources
		told string
	}{
		{"they agree", []elastic.Resources{large, large}, nil, large,
			"default size for a worker (16 cores, 64 GiB) and a parameter server (4 cores, 16 GiB): based on own jobs of cnn"},
		{"they differ", []elastic.Resources{large, small}, nil, elastic.Resources{CPU: 8, Memory: 32 * gib},
			"default size for a worker (8 cores, 32 GiB) and a parameter server (8 cores, 32 GiB)"},
		{"on another machine type", []elastic.Resources{large}, func(j *elastic.Job) { j.MachineType = "t2.small" }, elastic.Resources{CPU: 8, Memory: 32 * gib},
			"default size for a worker (8 cores, 32 GiB) and a parameter server (8 cores, 32 GiB)"},
	} {
		j := next
		if c.job != nil {
			c.job(&j)
		}
		s := finished(t, c.past...)
		filled := s.Sized(j)
		if got := filled.Current.Workers.Pod; got != c.want {
			t.Errorf("%s: %+v, want %+v", c.name, got, c.want)
		}
		if got := s.Assumed(j, filled, filled.Current); got != c.told {
			t.Errorf("%s: %q", c.name, got)
		}
	}
}

// TestJobsWithGPUsAreNotForgotten: who forgets to say that a job has GPUs is told why own jobs do
// not count.
func TestJobsWithGPUsAreNotForgotten(t *testing.T) {
	next, equipped := training("next"), elastic.Resources{CPU: 8, Memory: 32 * gib, GPU: 1}
	want := "this job has no GPUs, and own jobs of cnn (2) had some: specify its machine type or GPUs per worker to use that history"
	if got := finished(t, equipped, equipped).Unlike(next); got != want {
		t.Errorf("%q", got)
	}
	if got := finished(t, equipped, elastic.Resources{CPU: 8}).Unlike(next); got != "" {
		t.Errorf("%q where one had none", got)
	}
	next.NoGPU = true
	if got := finished(t, equipped).Unlike(next); got != "" {
		t.Errorf("%q of a job that is said to have none", got)
	}
	next.NoGPU, next.Current.Workers.Pod.GPU = false, 1
	if got := finished(t, equipped).Unlike(next); got != "" {
		t.Errorf("%q of a job with GPUs", got)
	}
}
