package elastic

import (
	"errors"
	"strings"
	"testing"
)

// TestWorkersThatRunAreKept, whatever sizes are considered otherwise, within the bounds.
func TestWorkersThatRunAreKept(t *testing.T) {
	for _, c := range []struct {
		name      string
		run       int
		cores     float64
		bounds    Bounds
		batch     int
		want      int
		wantWords string
	}{
		{"small workers", 3, 2, Bounds{}, 0, 3, "3 workers are running already: the plan keeps them"},
		{"tiny workers", 9, .5, Bounds{}, 0, 9, "keeps them"},
		{"more than are considered", 300, 8, Bounds{}, 0, 300, "keeps them"},
		{"one", 1, 8, Bounds{}, 0, 1, "1 worker is running already: the plan keeps them"},
		{"above the bounds", 5000, 2, Bounds{MaxWorkers: 10}, 0, 10, "5,000 workers are running already, and the bounds allow 10"},
		{"below them", 1, 2, Bounds{MinWorkers: 2, MaxWorkers: 10}, 0, 2, "1 worker is running already, and the bounds allow 2"},
		{"not of a gang", 5, 2, Bounds{WorkerMultiple: 4}, 0, 4, "allow 4"},
		{"dividing a batch", 12, 1, Bounds{}, 36, 12, "keeps them"},
		{"not dividing it", 7, 8, Bounds{}, 36, 6, "7 workers are running already, which do not divide the global batch of 36; 6 do"},
	} {
		j := training("a")
		j.Bounds, j.Current.Workers.Replicas, j.Current.Workers.Pod.CPU = c.bounds, c.run, c.cores
		if c.batch > 0 {
			j.Mode, j.Batch, j.GlobalBatch = Sync, 0, c.batch
		}
		con := newController(t)
		d := start(t, con, j, Knowledge{})
		if d.Plan.Workers.Replicas != c.want || !strings.Contains(d.Reason, c.wantWords) {
			t.Errorf("%s: %d workers, want %d: %s", c.name, d.Plan.Workers.Replicas, c.want, d.Reason)
		}
		if again, err := restore(DefaultPolicy(), con.State()); err != nil || again.jobs["a"].rung() != con.jobs["a"].rung() {
			t.Errorf("%s: restored, %v", c.name, err)
		}
	}
}

// TestMoreThanTheClusterIsRefused: a job whose least exceeds all that there is never starts.
func TestMoreThanTheClusterIsRefused(t *testing.T) {
	j := training("a")
	j.Bounds.MinWorkers = 10
	c := newController(t)
	for _, cluster := range []Cluster{{CPU: 80}, {Memory: 87 * gibibyte}} {
		_, err := c.Start(begin, j, Knowledge{}, cluster)
		if !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), "it needs at least 88") || len(c.jobs) > 0 {
			t.Errorf("%+v: %v, %d jobs", cluster, err, len(c.jobs))
		}
	}
	j.Current.Workers.Replicas = 10 // runs: it fits somewhere
	if _, err := c.Start(begin, j, Knowledge{}, Cluster{CPU: 80}); err != nil {
		t.Error(err)
	}
}

// TestLengthFromSamples: reports that tell steps only are enough for a job of known samples,
// and nothing is said to be saved of a job of unknown length.
func TestLengthFromSamples(t *testing.T) {
	grown := func(j Job, samples bool) Decision {
		c := newController(t)
		start(t, c, j, Knowledge{})
		for m := 1; m < 30; m++ {
			r := report(float64(m), "a", 1, law(1, 8), float64(m)*law(1, 8)*60*16)
			r.Step = int64(float64(m) * law(1, 8) * 60)
			if !samples {
				r.Samples = 0
			}
			observe(t, c, r)
			if d := decide(t, c, float64(m), "a"); d.Kind == Grow {
				return d
			}
		}
		t.Fatal("never grew")
		return Decision{}
	}
	j := training("a")
	j.TotalSamples = 1e7
	with, without := grown(j, true), grown(j, false)
	if with.Reason != without.Reason || !strings.Contains(with.Reason, "saves") {
		t.Errorf("with samples %q, without %q", with.Reason, without.Reason)
	}
	j.TotalSamples = 0
	if d := grown(j, false); strings.Contains(d.Reason, "saves") || !strings.Contains(d.Evidence[2].Name, "taking it to last as long again") {
		t.Errorf("of unknown length: %q, %v", d.Reason, d.Evidence)
	}
}

// TestWordsOfASlowdown: a job that is slowed by workers is faster with fewer.
func TestWordsOfASlowdown(t *testing.T) {
	c := newController(t)
	j := training("a")
	j.Current.Workers.Replicas, j.TotalSamples = 6, 1e8
	start(t, c, j, Knowledge{})
	decisions := play(t, c, "a", 1, 120, func(n int) float64 { return 6 / float64(n) }, nil)
	last := decisions[len(decisions)-2] // before the trial of one worker
	if last.Kind != Shrink || strings.Contains(last.Reason, "-") || !strings.Contains(last.Reason, "faster with fewer cores") {
		t.Errorf("%+v", decisions)
	}
}

// TestMemoryThatDidNotSufficeIsLearned: the next job gets more than the one that died.
func TestMemoryThatDidNotSufficeIsLearned(t *testing.T) {
	c := newController(t)
	start(t, c, training("a"), Knowledge{})
	observe(t, c, report(1, "a", 1, 1, 1000))
	notice(t, c, Event{Job: "a", Time: minutes(2), Kind: OutOfMemory, Role: Worker, Memory: 8 * gibibyte})
	s, err := c.Finish("a")
	if err != nil {
		t.Fatal(err)
	}
	d := start(t, c, training("b"), Knowledge{Jobs: []Summary{s}})
	if d.Plan.Workers.Pod.Memory < 1.2*8*gibibyte {
		t.Errorf("%.1f GiB after 8 did not suffice: %s", d.Plan.Workers.Pod.Memory/gibibyte, d.Reason)
	}
}

// TestMistypedLimit: an event that tells of terabytes costs a few times the plan at most, and
// what is given beyond the need says why.
func TestMistypedLimit(t *testing.T) {
	c := newController(t)
	j := training("a")
	j.Bounds.MaxPodMemory = 0
	start(t, c, j, Knowledge{})
	notice(t, c, Event{Job: "a", Time: minutes(1), Kind: OutOfMemory, Role: Worker, Memory: 8 << 40})
	d := decide(t, c, 1, "a")
	if gave := d.Plan.Workers.Pod.Memory; gave > mostTold*1.5*8*gibibyte || gave <= 8*gibibyte {
		t.Errorf("%.0f GiB after 8 TiB were told of pods of 8 GiB: %s", gave/gibibyte, d.Reason)
	}
	later := play(t, c, "a", 2, 30, func(n int) float64 { return law(n, 1) }, func(int, Plan) []PodUsage {
		return []PodUsage{{Name: "w", Role: Worker, Memory: 2 * gibibyte}}
	})
	for _, d := range later {
		if d.Kind == Memory && !strings.Contains(d.Reason, ", as 32 GiB was insufficient") {
			t.Error(d.Reason)
		}
	}
}
