package elastic_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	service "github.com/karasu-project/karasu/node/training/elastic"
	"github.com/karasu-project/karasu/optimizer/elastic"
	"github.com/karasu-project/karasu/store/private"
)

// TestJobsThatTaughtNothingKeepNoPlace: thousands of jobs that crash at once do not drive out
// what one taught that ran.
func TestJobsThatTaughtNothingKeepNoPlace(t *testing.T) {
	c := &clock{begin}
	s := newService(t, service.Options{Store: nowhere{}, Now: c.Now})
	start(t, s, training("ran"))
	play(t, s, c, "ran", 1, 30)
	finish := func(id string) {
		t.Helper()
		if _, err := s.Finish(t.Context(), id); err != nil {
			t.Fatal(err)
		}
	}
	finish("ran")
	ring := training("ring") // it has no knee, and ran on each size for two minutes only
	ring.Mode, ring.Current.Servers, ring.Bounds.MaxServers = elastic.AllReduce, elastic.Group{}, 0
	start(t, s, ring)
	for m := range 8 {
		c.now = c.now.Add(time.Minute)
		n := 1 << (m / 2)
		r := elastic.Report{Job: "ring", Time: c.now, Step: int64(60 * (m + 1)), StepsPerSecond: 1 / (1 + .1*float64(n-1)/float64(n)), Workers: n}
		if _, err := s.Report(t.Context(), r); err != nil {
			t.Fatal(err)
		}
	}
	finish("ring")
	for i := range service.MaxFinished + 10 {
		c.now = c.now.Add(time.Second)
		id := fmt.Sprint("crashed-", i)
		start(t, s, training(id))
		finish(id)
	}
	f := s.Finished()
	if n := len(f); n != service.MaxFinished || f[0].State.Job.ID != "ran" || f[1].State.Job.ID != "ring" || f[2].State.Job.ID != "crashed-12" {
		t.Errorf("%d finished, first %s, %s and %s", n, f[0].State.Job.ID, f[1].State.Job.ID, f[2].State.Job.ID)
	}
	if d, err := s.Preview(t.Context(), training("next")); err != nil || !strings.Contains(d.Reason, "own job of cnn") {
		t.Errorf("%s, %v", d.Reason, err)
	}
}

// narrow is a store that takes no more than so many bytes of some jobs.
type narrow struct {
	nowhere
	most map[string]int
}

func (n narrow) check(j private.ElasticJob) error {
	if most, ok := n.most[j.ID]; ok && len(j.State) > most {
		return fmt.Errorf("job %q: %w", j.ID, private.ErrTooLarge)
	}
	return nil
}

func (n narrow) PutElasticJobs(_ context.Context, jobs ...private.ElasticJob) error {
	for _, j := range jobs {
		if err := n.check(j); err != nil {
			return err
		}
	}
	return nil
}

func (n narrow) FinishElasticJob(_ context.Context, _ time.Time, j private.ElasticJob, _ ...private.ElasticEnd) error {
	return n.check(j)
}

// TestLastDecisionsOfAFinishedJob: as many as the store takes are kept.
func TestLastDecisionsOfAFinishedJob(t *testing.T) {
	c, store := &clock{begin}, narrow{most: map[string]int{}}
	s := newService(t, service.Options{Store: store, Now: c.Now})
	start(t, s, training("a"))
	play(t, s, c, "a", 1, 60)
	all := s.Jobs()[0].Decisions
	raw, err := json.Marshal(s.Jobs()[0])
	if err != nil || len(all) < 3 {
		t.Fatalf("%d decisions, %v", len(all), err)
	}
	store.most["a"] = len(raw) - 100
	if _, err := s.Finish(t.Context(), "a"); err != nil {
		t.Fatal(err)
	}
	kept := s.Finished()[0].State.Decisions
	if n := len(kept); n == 0 || n == len(all) || equal(kept, all[len(all)-n:]) != "" {
		t.Errorf("%d of %d decisions are kept", n, len(all))
	}
}

// TestOneJobStopsNoOther: where one can neither be stored nor finished, the others are decided
// for.
func TestOneJobStopsNoOther(t *testing.T) {
	c, store := &clock{begin}, narrow{most: map[string]int{}}
	s := newService(t, service.Options{Store: store, Now: c.Now})
	start(t, s, training("bad"))
	start(t, s, training("good"))
	report := func(id string, minute float64) {
		t.Helper()
		c.minutes(minute)
		r := elastic.Report{Job: id, Time: c.now, Step: int64(minute), StepsPerSecond: 1, Workers: 1, Servers: 1}
		if _, err := s.Report(t.Context(), r); err != nil {
			t.Fatal(err)
		}
	}
	tick := func() {
		t.Helper()
		if err := s.Tick(t.Context()); !errors.Is(err, private.ErrTooLarge) || !strings.Contains(err.Error(), `"bad"`) {
			t.Errorf("%v", err)
		}
	}
	for m := 1.; m < 10; m++ {
		report("bad", m)
		report("good", m)
	}
	store.most["bad"] = 100
	tick()
	if jobs := s.Jobs(); jobs[0].Plan.Workers.Replicas != 1 || jobs[1].Plan.Workers.Replicas < 2 {
		t.Errorf("%+v of the job that cannot be stored, %+v of the other", jobs[0].Plan, jobs[1].Plan)
	}
	report("good", 8*24*60)
	tick()
	if jobs := s.Jobs(); len(jobs) != 2 || !jobs[1].LastDecision.Time.Equal(c.now) {
		t.Errorf("%d jobs run, and the last decision is of %s", len(jobs), jobs[1].LastDecision.Time)
	}
}
