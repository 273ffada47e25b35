package elastic

import (
	"errors"
	"math"
	"strings"
	"testing"
)

// amendOn changes the bounds of a job that runs on a cluster.
func amendOn(t *testing.T, c *Controller, minute float64, id string, cluster Cluster, change func(*Bounds)) Decision {
	t.Helper()
	s, err := c.Job(id)
	if err != nil {
		t.Fatal(err)
	}
	change(&s.Job.Bounds)
	d, err := c.Amend(minutes(minute), s.Job, cluster)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// TestBoundsPutRightLeaveNoTrace: the plan is what it would be if the mistake had never been made,
// also where it was made at the start, or the daemon was restarted or pods got more memory meanwhile.
func TestBoundsPutRightLeaveNoTrace(t *testing.T) {
	right := training("a").Bounds
	for name, mistake := range map[string]func(*Bounds){
		"max_pod_cpu":    func(b *Bounds) { b.MaxPodCPU = .8 },
		"max_pod_memory": func(b *Bounds) { b.MaxPodMemory = 32 << 20 },
		"min_servers":    func(b *Bounds) { b.MinServers, b.MaxServers = 100, 100 },
		"min_workers":    func(b *Bounds) { b.MinWorkers, b.MaxWorkers = 100, 100 },
		"max_workers":    func(b *Bounds) { b.MaxWorkers = 1 },
	} {
		j := training("a")
		j.TotalSamples = 1e8
		want := start(t, newController(t), j, known()).Plan
		mistaken := j
		mistake(&mistaken.Bounds)
		for _, atStart := range []bool{false, true} {
			if atStart && name == "max_workers" {
				continue // speeds say when to grow
			}
			c := newController(t)
			if atStart {
				start(t, c, mistaken, known())
			} else {
				start(t, c, j, known())
				amendOn(t, c, 1, "a", Cluster{}, mistake)
			}
			notice(t, c, Event{Job: "a", Time: minutes(1), Kind: OutOfMemory, Role: Worker, Memory: 32 << 20})
			decide(t, c, 1, "a")
			c, err := restore(DefaultPolicy(), c.State())
			if err != nil {
				t.Fatal(err)
			}
			if d := amendOn(t, c, 2, "a", Cluster{}, func(b *Bounds) { *b = right }); !d.Plan.Equal(want) {
				t.Errorf("%s, at the start: %t: %+v, want %+v", name, atStart, d.Plan, want)
			}
			if d := decide(t, c, 2, "a"); d.Changes() {
				t.Errorf("%s, and then: %+v", name, d)
			}
		}
	}
}

// TestBoundsThatChangeDailyHoldEveryDay: that a job went from 4 workers to 14 last night is no
// reason not to do so tonight.
func TestBoundsThatChangeDailyHoldEveryDay(t *testing.T) {
	const day = 24 * 60
	c := newController(t)
	n := start(t, c, endless(1), Knowledge{}).Plan.Workers.Replicas
	for m := 5; m < 20*day; m += 5 {
		switch m % day {
		case 8 * 60:
			n = amendOn(t, c, float64(m), "a", Cluster{}, func(b *Bounds) { b.MaxWorkers = 4 }).Plan.Workers.Replicas
		case 20 * 60:
			n = amendOn(t, c, float64(m), "a", Cluster{}, func(b *Bounds) { b.MaxWorkers = 14 }).Plan.Workers.Replicas
		}
		observe(t, c, report(float64(m), "a", n, law(n, 30), float64(m)))
		d := decide(t, c, float64(m), "a")
		n = d.Plan.Workers.Replicas
		if want := map[int]int{7 * 60: 14, 19 * 60: 4}[m%day]; want > 0 && n != want {
			t.Fatalf("day %d, minute %d: %d workers, want %d: %s", m/day, m%day, n, want, d.Reason)
		}
	}
}

// TestWhatRunsWellStays: a least number that is lowered takes no workers away that run.
func TestWhatRunsWellStays(t *testing.T) {
	c, j := newController(t), training("a")
	j.TotalSamples, j.Bounds.MinWorkers = 1e8, 10
	start(t, c, j, Knowledge{})
	observe(t, c, report(1, "a", 10, law(10, 30), 1))
	if d := amendOn(t, c, 2, "a", Cluster{}, func(b *Bounds) { b.MinWorkers = 1 }); d.Plan.Workers.Replicas != 10 {
		t.Errorf("%s", d.Reason)
	}
}

// TestWaitingJobStartsOnLess as soon as it may, as if it were described anew.
func TestWaitingJobStartsOnLess(t *testing.T) {
	cluster := Cluster{CPU: 12 * UnitCores}
	for _, x := range []struct {
		known Knowledge
		want  int
	}{{Knowledge{}, 1}, {known(), 2}} {
		c := newController(t)
		full, waits := endless(8), training("b") // 3 units are free, one of which a server takes
		waits.Bounds.MinWorkers, waits.TotalSamples = 6, 1e8
		for _, j := range []Job{full, waits} {
			if _, err := c.Start(begin, j, x.known, cluster); err != nil {
				t.Fatal(err)
			}
		}
		d := amendOn(t, c, 1, "b", cluster, func(b *Bounds) { b.MinWorkers = 1 })
		if d.Plan.Workers.Replicas != x.want {
			t.Errorf("%s; want %d", d.Reason, x.want)
		}
		if got := waiting(t, c, 1, cluster); (got == nil) != (x.want == 1) {
			t.Errorf("with %d workers %v wait", x.want, got)
		}
	}
}

// TestMoreWorkersThanBeforeNeedRoom, whatever was chosen when there was more.
func TestMoreWorkersThanBeforeNeedRoom(t *testing.T) {
	c, cluster := newController(t), Cluster{CPU: 12 * UnitCores}
	if _, err := c.Start(begin, endless(8), Knowledge{}, cluster); err != nil {
		t.Fatal(err)
	}
	amendOn(t, c, 1, "a", cluster, func(b *Bounds) { b.MaxWorkers = 2 })
	other := endless(4)
	other.ID = "b"
	if _, err := c.Start(minutes(1), other, Knowledge{}, cluster); err != nil {
		t.Fatal(err)
	}
	if d := amendOn(t, c, 2, "a", cluster, func(b *Bounds) { b.MaxWorkers = 14 }); d.Plan.Workers.Replicas != 6 {
		t.Errorf("%s; want 6 beside the 4 of another job and 2 servers", d.Reason)
	}
}

// TestCoresThatABoundFreesAreFree for others, without anybody giving back some.
func TestCoresThatABoundFreesAreFree(t *testing.T) {
	c, cluster := newController(t), Cluster{CPU: 80}
	if _, err := c.Start(begin, endless(8), Knowledge{}, cluster); err != nil {
		t.Fatal(err)
	}
	observe(t, c, report(1, "a", 8, 8, 1))
	amendOn(t, c, 2, "a", cluster, func(b *Bounds) { b.MaxPodCPU = 2 }) // 18 cores
	next := training("b")
	next.Bounds.MinWorkers = 4 // 40 cores
	if d, err := c.Start(minutes(3), next, Knowledge{}, cluster); err != nil || strings.Contains(d.Reason, "no spare capacity") {
		t.Errorf("%s, %v", d.Reason, err)
	}
	if got := waiting(t, c, 4, cluster); got != nil {
		t.Errorf("%v wait", got)
	}
}

// TestBoundsBeyondTheClusterAreRefused, as they are at a start.
func TestBoundsBeyondTheClusterAreRefused(t *testing.T) {
	cluster := Cluster{CPU: 200}
	for want, change := range map[string]func(*Bounds){
		"at least 808 cores (1 worker and 100 parameter servers)": func(b *Bounds) { b.MinServers, b.MaxServers = 100, 100 },
		"at least 328 cores (40 workers)":                         func(b *Bounds) { b.MinWorkers, b.MaxWorkers = 40, 40 },
	} {
		c, j := newController(t), training("a")
		if _, err := c.Start(begin, j, Knowledge{}, cluster); err != nil {
			t.Fatal(err)
		}
		change(&j.Bounds)
		if _, err := c.Amend(minutes(1), j, cluster); !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), want) {
			t.Errorf("%v; want %s", err, want)
		}
	}
}

// TestAmendedAgainByTheSameJob: who keeps a description of the job changes it as often as needed.
func TestAmendedAgainByTheSameJob(t *testing.T) {
	c, j := newController(t), training("a")
	j.Current.Workers.Replicas = 8
	start(t, c, j, Knowledge{})
	observe(t, c, report(1, "a", 8, 8, 1, PodUsage{Name: "w-0", Role: Worker, GPU: 1}))
	for _, most := range []int{6, 4, 12} {
		j.Bounds.MaxWorkers = most
		if d, err := c.Amend(minutes(2), j, Cluster{}); err != nil || d.Plan.Workers.Replicas != min(most, 8) {
			t.Errorf("at most %d: %+v, %v", most, d.Plan, err)
		}
	}
}

// TestLengthsThatCannotBe are refused; one that was stored before they were can be put right.
func TestLengthsThatCannotBe(t *testing.T) {
	c, j := newController(t), training("a")
	start(t, c, j, Knowledge{})
	play(t, c, "a", 1, 20, func(n int) float64 { return law(n, 4) }, func(int, Plan) []PodUsage {
		return []PodUsage{{Name: "w-0", Role: Worker, Memory: 4 * gibibyte}}
	})
	j.TotalSamples = 1e300
	if _, err := c.Amend(minutes(20), j, Cluster{}); !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), "at most 2^53") {
		t.Errorf("%v", err)
	}
	state := c.State()
	state.Jobs[0].Job.TotalSamples, state.Jobs[0].Job.TotalSteps = 1e300, math.MaxInt64
	c, err := restore(DefaultPolicy(), state)
	if err != nil {
		t.Fatal(err)
	}
	for _, samples := range []float64{MaxLength, 1, 0, 1e6} {
		j.TotalSamples = samples
		d, err := c.Amend(minutes(21), j, Cluster{})
		if s, _ := c.Job("a"); err != nil || s.Validate() != nil || len(d.Reason) > 100 {
			t.Errorf("%g samples: %v, %v: %s", samples, err, s.Validate(), d.Reason)
		}
	}
}
