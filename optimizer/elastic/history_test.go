package elastic

import (
	"math"
	"strings"
	"testing"
)

// ran is what a job leaves behind that ran on so many workers for two hours, from its start to
// its end.
func ran(t *testing.T, j Job, workers int, stepsPerSecond, bytes float64) Summary {
	t.Helper()
	c := newController(t)
	j.Current.Workers.Replicas = workers
	start(t, c, j, Knowledge{})
	for m := range 120 {
		r := report(float64(m+1), j.ID, workers, stepsPerSecond, float64(m))
		r.Pods = []PodUsage{{Name: "w", Role: Worker, Memory: bytes}}
		observe(t, c, r)
	}
	s, err := c.Finish(j.ID)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// measuredCNN are steps a second of one network by workers of 8 cores.
var measuredCNN = map[int]float64{2: 5.2, 4: 6.7, 8: 7.7}

// TestJobsOfOneSizeEachTeachTheCurve: no job tried a second size, and together they tell where
// speed levels off.
func TestJobsOfOneSizeEachTeachTheCurve(t *testing.T) {
	var k Knowledge
	for _, n := range []int{2, 8, 4} {
		k.Jobs = append(k.Jobs, ran(t, training("past"), n, measuredCNN[n], gibibyte))
	}
	for _, s := range k.Jobs {
		if s.Knee != 0 {
			t.Errorf("one size alone tells a knee of %g", s.Knee)
		}
	}
	for _, s := range Pooled(k.Jobs) {
		if math.Abs(math.Log(s.Knee/2)) > .3 || s.KneeSD > .7 || math.Abs(math.Log(s.Cap/8)) > .2 {
			t.Errorf("knee %.2f (sd %.2f), cap %.1f, want about 2 and 8", s.Knee, s.KneeSD, s.Cap)
		}
	}
	for _, machineType := range []string{"t2.2xlarge", ""} {
		j := training("a")
		j.MachineType = machineType
		d := start(t, newController(t), j, k)
		if n := d.Plan.Workers.Replicas; n < 4 || n > 5 || !strings.Contains(d.Reason, "more would gain little, based on 3 own jobs of cnn on t2.2xlarge") {
			t.Errorf("%d workers on %q, want 4 or 5: %s", n, machineType, d.Reason)
		}
	}
}

// TestJobsThatAllRanAtOneSizeAreRepeated: they tell nothing of other sizes, and that this one
// works.
func TestJobsThatAllRanAtOneSizeAreRepeated(t *testing.T) {
	past := ran(t, training("past"), 4, measuredCNN[4], gibibyte)
	d := start(t, newController(t), training("a"), Knowledge{Jobs: []Summary{past, past, past}})
	if d.Plan.Workers.Replicas != 4 || !strings.HasPrefix(d.Reason, "4 workers, as own jobs of cnn ran on: the gain from more is unknown") {
		t.Errorf("%d workers: %s", d.Plan.Workers.Replicas, d.Reason)
	}
	smaller := training("a")
	smaller.Current.Workers.Pod.CPU = 4
	d = start(t, newController(t), smaller, Knowledge{Jobs: []Summary{past, past, past}})
	if d.Plan.Workers.Replicas != 8 || !strings.HasPrefix(d.Reason, "8 workers, with as many cores as own jobs of cnn ran on") {
		t.Errorf("%d workers of half the size: %s", d.Plan.Workers.Replicas, d.Reason)
	}
}

// TestAStartIsNoLargerThanTheJobWouldGrow: on the same history, a job that starts and one
// that runs aim at one size.
func TestAStartIsNoLargerThanTheJobWouldGrow(t *testing.T) {
	for _, knee := range []float64{1, 2.5, 5} {
		past := told("", "t2.2xlarge", knee, knee)
		past.Own = true
		c := newController(t)
		first := start(t, c, training("a"), Knowledge{Jobs: []Summary{past, past, past}}).Plan.Workers.Replicas
		for _, d := range play(t, c, "a", 1, 100, func(n int) float64 { return law(n, knee) }, nil) {
			if d.Kind == Shrink {
				t.Errorf("knee %g: started with %d: %s", knee, first, d.Reason)
			}
		}
	}
}

// TestAnUninformativeJobHidesNobody: the own job that ran at the size that peers told of knows
// less than they do.
func TestAnUninformativeJobHidesNobody(t *testing.T) {
	k := honest(3)
	before := start(t, newController(t), training("a"), k)
	n := before.Plan.Workers.Replicas
	if n < 2 {
		t.Fatalf("%d workers by peers' history: nothing is tested", n)
	}
	k.Jobs = append(k.Jobs, ran(t, training("a"), n, law(n, 1.5), 2*gibibyte))
	after := start(t, newController(t), training("b"), k)
	if after.Plan.Workers.Replicas != n {
		t.Errorf("%d workers, before the own job %d: %s", after.Plan.Workers.Replicas, n, after.Reason)
	}
	if m := after.Plan.Workers.Pod.Memory; m != 3*gibibyte {
		t.Errorf("%.1f GiB, though the own job used 2: %s", m/gibibyte, after.Reason)
	}
}

// TestNoShrinkOnAGuess: where one size was measured and nothing else is known, fewer workers
// may be half as fast. A job gives some back for others that wait, but half at most.
func TestNoShrinkOnAGuess(t *testing.T) {
	grown, kept := training("a"), training("a")
	kept.Mode, kept.Batch, kept.GlobalBatch = Sync, 0, 256
	ring := kept
	ring.Mode, ring.Current.Servers = AllReduce, Group{}
	for name, j := range map[string]Job{"batch of a worker": grown, "kept batch": kept, "all-reduce": ring} {
		for _, n := range []int{4, 16} {
			j.Bounds.MaxWorkers, j.Current.Workers.Replicas, j.TotalSamples = n, n, 2e4*j.batch() // too short for a trial
			c := newController(t)
			start(t, c, j, Knowledge{})
			for m := 1; m <= 60; m++ {
				observe(t, c, Report{Job: "a", Time: minutes(float64(m)), Step: int64(m), StepsPerSecond: 2, Workers: n, Servers: j.Current.Servers.Replicas})
				if d := decide(t, c, float64(m), "a"); d.Kind == Shrink {
					t.Fatalf("%s: %s", name, d.Reason)
				}
			}
			d, err := c.Decide(minutes(60), "a", Cluster{Waiting: 1})
			if err != nil {
				t.Fatal(err)
			}
			if d.Plan.Workers.Replicas < n/2 || name == "kept batch" && d.Kind != Shrink {
				t.Errorf("%s, others wait: %d workers of %d: %s", name, d.Plan.Workers.Replicas, n, d.Reason)
			}
		}
	}
}

// TestMemoryCountsWhateverTheBatchMode: the nearest batch of a worker tells most.
func TestMemoryCountsWhateverTheBatchMode(t *testing.T) {
	kept := training("past")
	kept.Mode, kept.Batch, kept.GlobalBatch = Sync, 0, 256
	small := training("past")
	small.Mode, small.Batch = Sync, 2
	k := Knowledge{Jobs: []Summary{ran(t, kept, 8, 1, 6*gibibyte), ran(t, small, 8, 1, gibibyte)}}
	for batch, want := range map[int]float64{32: 9, 64: 9, 2: 1.5, 4: 1.5} {
		j := training("a")
		j.Mode, j.Batch = Sync, batch
		if d := start(t, newController(t), j, k); d.Plan.Workers.Pod.Memory != want*gibibyte {
			t.Errorf("batch of %d: %.1f GiB, want %g: %s", batch, d.Plan.Workers.Pod.Memory/gibibyte, want, d.Reason)
		}
	}
}

// TestMachineTypesThatAreAlikeConnect, others do not, and the reason says so.
func TestMachineTypesThatAreAlikeConnect(t *testing.T) {
	past := told("", "t2.2xlarge", 3, 0)
	past.Own = true
	k := Knowledge{Jobs: []Summary{past}, Alike: []string{"t2.2xlarge"}}
	j := training("a")
	j.MachineType = "m5.2xlarge"
	if d := start(t, newController(t), j, k); d.Plan.Workers.Replicas < 4 {
		t.Errorf("%d workers on a machine type that is alike: %s", d.Plan.Workers.Replicas, d.Reason)
	}
	j.MachineType, k.Alike = "p3.2xlarge", nil
	d := start(t, newController(t), j, k)
	if !strings.HasPrefix(d.Reason, "1 worker initially: own jobs of cnn ran on t2.2xlarge, which is weak evidence for p3.2xlarge") {
		t.Error(d.Reason)
	}
}

// TestBoundsOnPeersWordAreSaid: memory that is not what such workers used, with the margin,
// says why.
func TestBoundsOnPeersWordAreSaid(t *testing.T) {
	j := training("a")
	j.Current.Workers.Pod.Memory = 32 * gibibyte
	peer := told("b", "t2.2xlarge", 3, 3)
	peer.WorkerMemory = 5 * gibibyte
	d := start(t, newController(t), j, Knowledge{Jobs: []Summary{peer}})
	if d.Plan.Workers.Pod.Memory != 8*gibibyte || !strings.Contains(d.Reason, "8 GiB each, as similar workers used up to 5 GiB; peer data lowers memory to 1/4 of the usual at most") {
		t.Errorf("%.1f GiB: %s", d.Plan.Workers.Pod.Memory/gibibyte, d.Reason)
	}
}
