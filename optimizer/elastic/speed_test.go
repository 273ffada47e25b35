package elastic

import (
	"math"
	"testing"
	"time"
)

// TestServersThatRunCount, not those that were planned: whoever runs the job may keep its own
// number of them.
func TestServersThatRunCount(t *testing.T) {
	c := newController(t)
	d := start(t, c, endless(0), Knowledge{})
	at := 0
	run := func(reports, workers, servers int) []Speed {
		for range reports {
			at++
			r := report(float64(at), "a", workers, float64(workers*servers), float64(at))
			r.Servers = servers
			observe(t, c, r)
			d = decide(t, c, float64(at), "a")
		}
		return c.jobs["a"].Speeds
	}
	run(10, 1, 2)
	if d.Plan.Workers.Replicas == 1 || d.Plan.Servers.Replicas != 1 {
		t.Errorf("%+v after 10 reports with 2 servers, where 1 was planned: %s", d.Plan, d.Reason)
	}
	run(10, 3, 2)
	if n := len(run(1, 3, 1)); n != 2 {
		t.Errorf("speeds of %d sizes are left after a server was away for a minute, want 2", n)
	}
	if v := run(5, 3, 1); len(v) != 1 || math.Abs(math.Exp(v[0].Log)-3) > 1e-9 {
		t.Errorf("%+v, want only what was measured with the one server that runs", v)
	}
	// States that were stored before had no servers.
	old := c.State()
	old.Jobs[0].Speeds[0].Servers = 0
	var err error
	if c, err = restore(DefaultPolicy(), old); err != nil {
		t.Fatal(err)
	}
	if v := run(5, 3, 1); len(v) != 1 || v[0].Minutes < 8 {
		t.Errorf("%+v after a restart, want what was measured before, too", v)
	}
}

// TestWrongFirstReportsAreOutvoted by those that follow, before anything rests on them.
func TestWrongFirstReportsAreOutvoted(t *testing.T) {
	linear := func(n int) float64 { return float64(n) }
	for _, x := range []struct {
		name        string
		wrong       int // reports
		factor      float64
		speed       func(int) float64
		least, most int // workers
	}{
		{"a checkpoint is loaded", 1, 100, linear, 14, 14},
		{"a graph compiles", 3, .05, steady, 1, 1},
		{"a graph compiles for a job that scales", 3, .05, linear, 14, 14},
	} {
		c := newController(t)
		start(t, c, endless(1), Knowledge{})
		for m := 1; m <= 120; m++ {
			play(t, c, "a", m, m+1, func(n int) float64 {
				if m <= x.wrong {
					return x.factor * x.speed(n)
				}
				return x.speed(n)
			}, nil)
		}
		if n := c.jobs["a"].Plan.Workers.Replicas; n < x.least || n > x.most {
			t.Errorf("%s: %d workers after two hours, want %d to %d: %+v", x.name, n, x.least, x.most, c.jobs["a"].Speeds)
		}
	}
}

// TestFewerWorkersThatWereNoSlowerWin, however small they are and however few fewer.
func TestFewerWorkersThatWereNoSlowerWin(t *testing.T) {
	for _, x := range []struct {
		name  string
		cores float64
		had   []int // workers, for 10 minutes each; the plan is for the last
		speed func(int) float64
		want  int
	}{
		{"less than a unit", 1, []int{1, 8}, func(n int) float64 { return 1 / math.Sqrt(float64(n)) }, 1},
		{"less than a unit, as fast", 1, []int{1, 8}, steady, 1},
		{"one fewer", 8, []int{2, 5, 6}, func(n int) float64 { return float64(min(n, 5)) - 2*float64(max(n-5, 0)) }, 5},
	} {
		c := newController(t)
		j := endless(x.had[len(x.had)-1])
		j.Current.Workers.Pod.CPU, j.Bounds.MaxWorkers = x.cores, x.had[len(x.had)-1]
		start(t, c, j, Knowledge{})
		m := 1
		for _, n := range x.had {
			for range 10 {
				observe(t, c, report(float64(m), "a", n, x.speed(n), float64(m)))
				m++
			}
		}
		play(t, c, "a", m, m+300, x.speed, nil)
		if s := c.jobs["a"]; s.Plan.Workers.Replicas != x.want {
			t.Errorf("%s: %d workers, want %d: %s", x.name, s.Plan.Workers.Replicas, x.want, s.LastDecision.Reason)
		}
	}
}

func TestSavingsAreSaidAsPeopleSayThem(t *testing.T) {
	for _, x := range []struct {
		saved time.Duration
		want  string
	}{
		{5*time.Minute + 50*time.Second, ", saves 6 min"}, {200*time.Hour + 25*time.Minute, ", saves 8 days"},
		{141 * time.Minute, ", saves 2 h"}, {147865 * time.Hour, ""},
	} {
		if got := (change{before: x.saved.Seconds(), known: true}).saves(); got != x.want {
			t.Errorf("%s: %q, want %q", x.saved, got, x.want)
		}
	}
}
