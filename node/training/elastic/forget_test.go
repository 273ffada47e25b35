package elastic_test

import (
	"errors"
	"testing"

	service "github.com/karasu-project/karasu/node/training/elastic"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

// TestForget: what is forgotten teaches nobody, over a restart, too.
func TestForget(t *testing.T) {
	dir := t.TempDir()
	db := openDB(t, dir)
	c := &clock{begin}
	s := newService(t, service.Options{Store: db, Now: c.Now})
	start(t, s, training("a"))
	play(t, s, c, "a", 1, 5)
	if _, err := s.Finish(t.Context(), "a"); err != nil {
		t.Fatal(err)
	}
	start(t, s, training("a"))
	start(t, s, training("b"))
	for range 2 { // the one that runs, then the one that finished
		if err := s.Forget(t.Context(), "a"); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Forget(t.Context(), "a"); !errors.Is(err, elastic.ErrUnknownJob) {
		t.Error(err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	db = openDB(t, dir)
	defer func() { _ = db.Close() }()
	s = newService(t, service.Options{Store: db, Now: c.Now})
	if jobs := s.Jobs(); len(s.Finished()) != 0 || len(jobs) != 1 || jobs[0].Job.ID != "b" {
		t.Errorf("%d finished, %d run", len(s.Finished()), len(jobs))
	}
}

// TestMakeRoom: jobs of the origin that fell silent make room, however often they reported;
// only what ran at two sizes is kept to learn from.
func TestMakeRoom(t *testing.T) {
	s, c, _ := fresh(t)
	for _, id := range []string{"alive", "never", "often", "own", "sizes"} {
		j := training(id)
		if id != "own" {
			j.Origin = "master"
		}
		start(t, s, j)
	}
	report := func(id string, minute, workers int) {
		t.Helper()
		c.minutes(float64(minute))
		r := elastic.Report{Job: id, Time: c.now, Step: int64(minute), StepsPerSecond: 1, Workers: workers, Servers: 1}
		if _, err := s.Report(t.Context(), r); err != nil {
			t.Fatal(err)
		}
	}
	for m := 1; m <= 10; m++ {
		report("often", m, 1)
		report("sizes", m, 1+m/5)
	}
	report("alive", 50, 1)
	for _, x := range []struct {
		minutes float64
		want    string
	}{{60, "alive never often own sizes "}, {60.5, "alive never often own sizes "}, {71, "alive own "}} {
		c.minutes(x.minutes)
		if err := s.MakeRoom(t.Context(), "master"); err != nil {
			t.Fatal(err)
		}
		var got string
		for _, j := range s.Jobs() {
			got += j.Job.ID + " "
		}
		if got != x.want {
			t.Errorf("after %g minutes: %s, want %s", x.minutes, got, x.want)
		}
	}
	if f := s.Finished(); len(f) != 1 || f[0].State.Job.ID != "sizes" || !f[0].At.Equal(at(10)) {
		t.Errorf("%d finished", len(f))
	}
}
