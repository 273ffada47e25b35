package elastic

import (
	"math/rand/v2"
	"strings"
	"testing"
)

// accumulating is a job on workers with four GPUs that limits its batch per device.
func accumulating(globalBatch, limit int) Job {
	j := onFourGPUs()
	j.GlobalBatch, j.MaxDeviceBatch = globalBatch, limit
	return j
}

// fitted is a run of j that began an hour after those that died.
func fitted(t *testing.T, j Job, workers int) Summary {
	t.Helper()
	j.Current.Workers.Replicas = workers
	s := &session{t: t, c: newController(t), minute: 60}
	if _, err := s.c.Start(minutes(60), j, Knowledge{}, Cluster{}); err != nil {
		t.Fatal(err)
	}
	s.run(10, workers, 1)
	return s.finish()
}

func TestTheBatchPerDeviceIsTheLargestDivisorWithinTheLimit(t *testing.T) {
	for share := 1; share <= 200; share++ {
		for limit := 1; limit <= 50; limit++ {
			want := min(share, limit)
			for share%want != 0 {
				want--
			}
			if got := accumulating(8*share, limit).deviceBatch(2); got != want {
				t.Fatalf("a share of %d within %d: got %d, want %d", share, limit, got, want)
			}
		}
	}
}

func TestAPlanAddsWorkersOnlyIfTheyLowerTheBatchPerDevice(t *testing.T) {
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 5))
		j, workers := accumulating(192<<r.IntN(5), 1+r.IntN(64)), 1+r.IntN(4)
		failed := died(t, j, workers, OutOfGPUMemory).finish()
		batch, accumulates := j.deviceBatch(workers), j.deviceBatch(workers) < j.deviceShare(workers)
		d := start(t, newController(t), j, Knowledge{Jobs: []Summary{failed}})
		planned := d.Plan.Workers.Replicas
		switch {
		case accumulates && (planned > workers || !strings.Contains(d.Reason, "which more workers would not lower")):
			t.Fatalf("seed %d: after a batch of %d on %d workers: %s", seed, batch, workers, d.Reason)
		case !accumulates && (j.deviceBatch(planned) >= batch || !strings.Contains(d.Reason, "a lower max_device_batch")):
			t.Fatalf("seed %d: after a batch of %d on %d workers without accumulation: %s", seed, batch, workers, d.Reason)
		}
		if j.MaxDeviceBatch = batch - 1; batch > 1 && ruledOut(j, []Summary{failed})+len(deviceBatchText(j, []Summary{failed})) > 0 {
			t.Fatalf("seed %d: a failure with a batch of %d still counts with a lower one", seed, batch)
		}
	}
}

func TestWhatALackOfGPUMemoryRulesOut(t *testing.T) {
	sharded := accumulating(3072, 16)
	sharded.Sharded = true
	for name, c := range map[string]struct {
		failed Job
		later  []Summary
		want   int
		says   string
	}{
		"with accumulation":           {accumulating(3072, 16), nil, 0, "set max_device_batch below 16"},
		"with a batch of one":         {accumulating(3072, 1), nil, 0, "would not lower: shard the model"},
		"a sharded model":             {sharded, nil, 2, "holds for a batch of 16"},
		"a released client":           {accumulating(3072, 0), nil, 2, "if the job accumulates gradients"},
		"a lower limit on more nodes": {accumulating(256, 32), []Summary{fitted(t, accumulating(256, 16), 4)}, 0, ""},
		"the same limit there":        {accumulating(256, 32), []Summary{fitted(t, accumulating(256, 32), 4)}, 2, "holds for a batch of 32"},
		"outgrown by the user":        {accumulating(256, 16), []Summary{fitted(t, accumulating(256, 16), 8)}, 4, "holds for a batch of 16"},
		"the same batch fits later":   {accumulating(3072, 16), []Summary{fitted(t, accumulating(3072, 16), 4)}, 0, ""},
	} {
		own := append([]Summary{died(t, c.failed, 2, OutOfGPUMemory).finish()}, c.later...)
		next := c.failed
		next.MaxDeviceBatch = 0 // as in the latest run
		got, text := ruledOut(next, own), deviceBatchText(next, own)
		if got != c.want || !strings.Contains(text, c.says) || (text == "") != (c.says == "") {
			t.Errorf("%s: up to %d workers are ruled out, want %d: %q", name, got, c.want, text)
		}
	}
}

func TestARunningJobThatAccumulatesDoesNotGrowForGPUMemory(t *testing.T) {
	j := accumulating(3072, 16)
	j.FixedSize = false
	s := died(t, j, 2, OutOfGPUMemory)
	if d, remedy := s.decide(), s.c.jobs["a"].MemoryRemedy(); d.Changes() || !strings.Contains(remedy, "below 16") {
		t.Errorf("%s; %s", d.Reason, remedy)
	}
}

// limitTo amends the job's limit on its batch per device.
func (s *session) limitTo(limit int) {
	s.t.Helper()
	j := s.c.jobs["a"].Job
	j.MaxDeviceBatch = limit
	if _, err := s.c.Amend(minutes(s.minute), j, Cluster{}); err != nil {
		s.t.Fatal(err)
	}
}

func TestARunningJobKeepsItsSizeUntilItsBatchPerDeviceFits(t *testing.T) {
	for name, correct := range map[string]func(*session){
		"a lower limit":       func(s *session) { s.limitTo(8) },
		"an hour of training": func(s *session) { s.run(60, 2, 1) },
	} {
		j := accumulating(3072, 16)
		j.FixedSize, j.TotalSteps = false, 1_000_000
		s := died(t, j, 2, OutOfGPUMemory)
		s.run(20, 2, 1)
		if d := s.decide(); d.Changes() || !strings.Contains(d.Reason, "set max_device_batch below 16") {
			t.Errorf("before %s: %s", name, d.Reason)
		}
		correct(s)
		s.run(20, 2, 1)
		if d := s.decide(); d.Plan.Workers.Replicas <= 2 {
			t.Errorf("after %s: %s", name, d.Reason)
		}
	}
}

func TestAFailureKeepsItsBatchPerDeviceWhenTheLimitIsLowered(t *testing.T) {
	for _, limit := range []int{16, 256} { // with and without accumulation
		j := accumulating(2048, limit)
		s := died(t, j, 2, OutOfGPUMemory)
		s.limitTo(8)
		if got := s.c.jobs["a"].RuledOut; got != 0 {
			t.Errorf("limit %d: %d workers are still ruled out", limit, got)
		}
		own := []Summary{s.finish()}
		if got, text := own[0].failedBatch(), deviceBatchText(accumulating(2048, 8), own); got != limit || text != "" {
			t.Errorf("limit %d: the failure has a batch of %d: %q", limit, got, text)
		}
	}
}

func TestALowerLimitDoesNotRemedyALackOfHostMemory(t *testing.T) {
	s := died(t, accumulating(2048, 256), 2, OutOfMemory)
	notice(t, s.c, Event{Job: "a", Time: minutes(0), Kind: OutOfGPUMemory, Role: Worker})
	s.limitTo(8)
	if got := s.c.jobs["a"].RuledOut; got != 2 {
		t.Errorf("%d workers are ruled out, want 2", got)
	}
}

func TestASizeFailsUntilALaterRunHasALowerBatchPerDevice(t *testing.T) {
	for _, limit := range []int{16, 256} { // with and without accumulation
		s := died(t, accumulating(2048, limit), 2, OutOfGPUMemory)
		state := s.c.jobs["a"].JobState
		own := []Summary{s.finish()}
		before, after := state.FailingSize(own), state.FailingSize(append(own, fitted(t, accumulating(2048, 8), 4)))
		if before != 2 || after != 0 {
			t.Errorf("limit %d: it fails on %d workers and then on %d, want 2 and 0", limit, before, after)
		}
	}
}
