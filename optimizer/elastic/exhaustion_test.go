package elastic

import (
	"errors"
	"math/rand/v2"
	"strings"
	"testing"
)

// died is a run of j that ran out of memory before its first step.
func died(t *testing.T, j Job, workers int, kind EventKind) *session {
	t.Helper()
	j.Current.Workers.Replicas = workers
	s := newSession(t, j, Knowledge{})
	notice(t, s.c, Event{Job: "a", Time: minutes(0), Kind: kind, Role: Worker})
	return s
}

func TestASizeThatRanOutOfMemoryIsNotProposedAgain(t *testing.T) {
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 3))
		j := nightly()
		j.Bounds.DeadlineSeconds = float64(r.IntN(2) * r.IntN(400_000))
		j.Bounds.BudgetUSD = float64(r.IntN(2) * r.IntN(5000))
		speed := []func(int) float64{linear, flat, peaked, halfSerial}[r.IntN(4)]
		k := pastRuns(j, speed, []int{1, 2, 4, 8, 16}[r.IntN(6):]...)
		failed := 1 << r.IntN(4)
		kind := []EventKind{OutOfMemory, OutOfGPUMemory}[seed%2]
		k.Jobs = append(k.Jobs, died(t, nightly(), failed, kind).finish())
		j.FixedSize = kind == OutOfMemory
		sizes, d := obey(t, j, k, speed, 40)
		for _, n := range sizes {
			if n <= failed {
				t.Fatalf("seed %d: ran on %v after %d workers ran out of memory: %s", seed, sizes, failed, d.Reason)
			}
		}
	}
}

func TestThePlanAfterATrialRanOutOfMemory(t *testing.T) {
	j := nightly()
	j.Bounds.DeadlineSeconds, j.Current.Workers.Pod.Memory = 0, 100*gibibyte
	for name, c := range map[string]struct {
		change func(*Job, *Knowledge)
		want   int
	}{
		"the same job":   {func(*Job, *Knowledge) {}, 4},
		"more memory":    {func(j *Job, _ *Knowledge) { j.Current.Workers.Pod.Memory *= 2 }, 2},
		"another model":  {func(j *Job, _ *Knowledge) { j.Topic = topicOf("other") }, 1},
		"half the batch": {func(j *Job, _ *Knowledge) { j.GlobalBatch, j.Bounds.MaxWorkers = 512, 2 }, 2},
		"a later run fitted": {func(j *Job, k *Knowledge) {
			later := *j
			later.Current.Workers.Replicas, j.Bounds.MaxWorkers = 2, 2 // would be rejected without this run
			s := &session{t: t, c: newController(t), minute: 60}
			if _, err := s.c.Start(minutes(60), later, Knowledge{}, Cluster{}); err != nil {
				t.Fatal(err)
			}
			s.run(10, 2, .3)
			k.Jobs = append(k.Jobs, s.finish())
		}, 2},
	} {
		next, k := j, runsAt(j, [2]float64{4, .5})
		next.Bounds.MaxWorkers = 4
		k.Jobs = append(k.Jobs, died(t, j, 2, OutOfMemory).finish())
		c.change(&next, &k)
		if d := start(t, newController(t), next, k); d.Plan.Workers.Replicas != c.want {
			t.Errorf("%s: %s, want %d workers", name, d.Reason, c.want)
		}
	}
}

func TestARunThatDiedWithoutFinishingRulesOutItsSize(t *testing.T) {
	c := died(t, nightly(), 4, OutOfMemory).c
	next := nightly()
	next.ID = "b"
	if d := start(t, c, next, Knowledge{}); d.Plan.Workers.Replicas != 8 || !strings.Contains(d.Reason, "4 or fewer run out of memory") {
		t.Error(d.Reason)
	}
	next.ID, next.Bounds.MaxWorkers = "c", 4
	if _, err := c.Start(begin, next, Knowledge{}, Cluster{}); !errors.Is(err, ErrInvalid) {
		t.Errorf("with no larger size: %v", err)
	}
}

func TestAJobGrowsOutOfASizeWithTooLittleGPUMemory(t *testing.T) {
	s := died(t, ddp(0), 2, OutOfGPUMemory)
	if d := s.decide(); d.Plan.Workers.Replicas != 4 || d.Kind != Memory {
		t.Errorf("%s: %s", d.Kind, d.Reason)
	}
}

func TestAResizableJobThatDiedWithoutFinishingRulesOutItsSize(t *testing.T) {
	c := died(t, ddp(0), 4, OutOfGPUMemory).c
	next := ddp(0)
	next.ID = "b"
	if d := start(t, c, next, Knowledge{}); d.Plan.Workers.Replicas <= 4 {
		t.Error(d.Reason)
	}
}

// onFourGPUs is a fixed-size job on workers with four GPUs.
func onFourGPUs() Job {
	j := nightly()
	j.MachineType, j.Bounds.DeadlineSeconds = "large", 0
	j.Current.Workers.Pod = Resources{CPU: 48, Memory: 384 * gibibyte, GPU: 4}
	return j
}

func TestALackOfMemoryAppliesToOtherWorkersWithNoMore(t *testing.T) {
	for name, c := range map[string]struct {
		kind        EventKind
		machineType string
		pod         Resources
		want        int
	}{
		"GPU memory, fewer cores":         {OutOfGPUMemory, "large", Resources{CPU: 40, Memory: 384 * gibibyte, GPU: 4}, 2},
		"GPU memory, more host memory":    {OutOfGPUMemory, "large", Resources{CPU: 48, Memory: 768 * gibibyte, GPU: 4}, 2},
		"GPU memory, fewer GPUs":          {OutOfGPUMemory, "large", Resources{CPU: 12, Memory: 96 * gibibyte, GPU: 1}, 8},
		"GPU memory, more GPUs":           {OutOfGPUMemory, "large", Resources{CPU: 48, Memory: 384 * gibibyte, GPU: 8}, 1},
		"GPU memory, another type":        {OutOfGPUMemory, "other", Resources{CPU: 48, Memory: 384 * gibibyte, GPU: 4}, 0},
		"host memory, fewer cores":        {OutOfMemory, "large", Resources{CPU: 40, Memory: 384 * gibibyte, GPU: 4}, 2},
		"host memory, a type with less":   {OutOfMemory, "other", Resources{CPU: 48, Memory: 192 * gibibyte, GPU: 4}, 4},
		"host memory, a type with more":   {OutOfMemory, "other", Resources{CPU: 48, Memory: 768 * gibibyte, GPU: 4}, 0},
		"host memory, an undescribed one": {OutOfMemory, "other", Resources{GPU: 4}, 0},
	} {
		failed := died(t, onFourGPUs(), 2, c.kind).finish()
		next := onFourGPUs()
		next.MachineType, next.Current.Workers.Pod = c.machineType, c.pod
		if got := ruledOut(next, []Summary{failed}); got != c.want {
			t.Errorf("%s: up to %d workers are ruled out, want %d", name, got, c.want)
		}
	}
}

func TestARunWithMoreMemoryDoesNotDisproveALackOfIt(t *testing.T) {
	failed := died(t, onFourGPUs(), 2, OutOfMemory).finish()
	larger := onFourGPUs()
	larger.Current.Workers.Replicas = 2
	larger.Current.Workers.Pod.Memory *= 2
	s := &session{t: t, c: newController(t), minute: 60}
	if _, err := s.c.Start(minutes(60), larger, Knowledge{}, Cluster{}); err != nil {
		t.Fatal(err)
	}
	s.run(10, 2, .3)
	if got := ruledOut(onFourGPUs(), []Summary{failed, s.finish()}); got != 2 {
		t.Errorf("up to %d workers are ruled out, want 2", got)
	}
}

func TestAPlanMentionsALackOfGPUMemoryOnAnotherMachineType(t *testing.T) {
	k := Knowledge{Jobs: []Summary{died(t, onFourGPUs(), 2, OutOfGPUMemory).finish()}}
	next := onFourGPUs()
	next.MachineType = "other"
	want := "an earlier run ran out of GPU memory on 8 GPUs of large, so check that this size has more"
	if d := start(t, newController(t), next, k); !strings.Contains(d.Reason, want) {
		t.Error(d.Reason)
	}
}

func TestStartingOnASizeThatRanOutOfMemoryWarns(t *testing.T) {
	const warning = "warning: earlier runs show that 4 or fewer run out of memory"
	for _, j := range []Job{nightly(), ddp(0)} {
		k := runsAt(j)
		k.Jobs = append(k.Jobs, died(t, j, 4, OutOfGPUMemory).finish())
		for n, warns := range map[int]bool{2: true, 4: true, 8: false} {
			j.Current.Workers.Replicas = n
			d := start(t, newController(t), j, k)
			if d.Plan.Workers.Replicas != n || strings.Contains(d.Reason, warning) != warns {
				t.Errorf("%d workers, fixed size %t: %s", n, j.FixedSize, d.Reason)
			}
		}
	}
}

func TestALackOfMemorySurvivesOtherLabels(t *testing.T) {
	for _, kind := range []EventKind{OutOfMemory, OutOfGPUMemory} {
		k := Knowledge{Jobs: []Summary{died(t, onFourGPUs(), 2, kind).finish()}}
		spelled, moved := onFourGPUs(), onFourGPUs()
		spelled.MachineType, moved.Topic.Infrastructure = "LARGE", "aws-eks"
		for _, next := range []Job{spelled, moved} {
			if d := start(t, newController(t), next, k); d.Plan.Workers.Replicas <= 2 {
				t.Errorf("%s on %s of %s: %s", kind, next.MachineType, next.Topic.Infrastructure, d.Reason)
			}
		}
	}
}

func TestAWorkerWithAllGPUsKeepsAllMemory(t *testing.T) {
	k := Knowledge{Jobs: []Summary{died(t, onFourGPUs(), 2, OutOfMemory).finish()}}
	next := onFourGPUs()
	next.MachineType, next.Current.Workers.Pod = "larger", Resources{CPU: 192, Memory: 2048 * gibibyte, GPU: 8}
	k.Price = Price{Machine: next.Current.Workers.Pod, USDPerHour: 55}
	if d := start(t, newController(t), next, k); d.Plan.Workers.Pod.Memory != 2048*gibibyte || strings.Contains(d.Reason, "GiB each") {
		t.Errorf("%+v: %s", d.Plan.Workers.Pod, d.Reason)
	}
}
