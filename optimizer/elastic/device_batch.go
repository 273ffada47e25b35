package elastic

import (
	"fmt"
	"slices"
	"time"
)

// A lack of GPU memory is one of a batch per device. More workers help only if they lower that batch, or if
// they divide the model. They do neither for an unsharded job that accumulates gradients.

// deviceShare is the samples of a step that each device of so many workers has; 0 is unknown.
func (j Job) deviceShare(workers int) int {
	devices := max(j.Current.Workers.Pod.GPU, 1)
	if j.GlobalBatch > 0 {
		return j.GlobalBatch / (devices * max(workers, 1))
	}
	return j.Batch / devices
}

// deviceBatch is the samples that a device takes at once: the largest divisor of its share within
// [Job.MaxDeviceBatch], as the Python client's split_batch chooses it. It is 0 if the share is unknown.
func (j Job) deviceBatch(workers int) int {
	share, batch := j.deviceShare(workers), 1
	if j.MaxDeviceBatch == 0 || share <= j.MaxDeviceBatch {
		return share
	}
	for small := 1; small <= j.MaxDeviceBatch && small <= share/small; small++ {
		switch large := share / small; {
		case share%small != 0:
		case large <= j.MaxDeviceBatch:
			return large
		default:
			batch = small
		}
	}
	return batch
}

// needsSmallerBatch reports whether more workers would not help a job that ran out of GPU memory on so many.
func (j Job) needsSmallerBatch(workers int) bool {
	batchIsFixed := j.GlobalBatch == 0 || j.deviceBatch(workers) < j.deviceShare(workers)
	return j.MaxDeviceBatch > 0 && !j.Sharded && batchIsFixed
}

// failedJob is the job as it was when it ran out of memory.
func (s Summary) failedJob() Job {
	j := s.job()
	j.MaxDeviceBatch = s.Exhausted.MaxDeviceBatch
	return j
}

// failedBatch is the batch per device with which a job ran out of memory; 0 is unknown.
func (s Summary) failedBatch() int { return s.failedJob().deviceBatch(s.Exhausted.Workers) }

func (s Summary) needsSmallerBatch() bool {
	return s.lackedGPUMemory() && s.failedJob().needsSmallerBatch(s.Exhausted.Workers)
}

// hadLargerDeviceBatch reports whether j's limit keeps it below the batch with which a job ran out of GPU memory.
func (s Summary) hadLargerDeviceBatch(j Job) bool {
	return s.lackedGPUMemory() && j.MaxDeviceBatch > 0 && j.MaxDeviceBatch < s.failedBatch()
}

// withUsualDeviceBatch gives a job that is only planned, and states no limit on its batch per device,
// that of the latest own job with its model and batch.
func withUsualDeviceBatch(j Job, own []Summary) Job {
	alike := only(own, func(s Summary) bool { return modelRow(s.Topic) == modelRow(j.Topic) && s.batchChange(j) == 1 })
	if j.MaxDeviceBatch == 0 && j.Current.Workers.Replicas == 0 && len(alike) > 0 {
		j.MaxDeviceBatch = slices.MaxFunc(alike, byStart).MaxDeviceBatch
	}
	return j
}

func byStart(a, b Summary) int { return a.Started.Compare(b.Started) }

// wasOutgrown reports whether a later job fitted, on so many workers that they lowered the batch of a failed one.
func (s Summary) wasOutgrown(own []Summary) bool {
	return slices.ContainsFunc(own, func(later Summary) bool {
		lowered := func(v Speed) bool {
			return v.Workers > later.Exhausted.Workers && later.job().deviceShare(v.Workers) < s.failedBatch()
		}
		return later.Started.After(s.Started) && later.description() == s.description() && slices.ContainsFunc(later.Speeds, lowered)
	})
}

// deviceBatchText is the end of a first plan's reason if the model has run out of GPU memory with j's batch per device.
func deviceBatchText(j Job, own []Summary) string {
	j = withUsualDeviceBatch(j, own)
	failures := only(memoryFailures(j, own), func(s Summary) bool { return s.lackedGPUMemory() && s.tooFewFor(j, 0) > 0 })
	if len(failures) == 0 {
		return ""
	}
	failed, stated := slices.MaxFunc(failures, byStart), j.Current.Workers.Replicas
	switch {
	case stated > failed.tooFewFor(j, 0):
		return ""
	case failed.needsSmallerBatch() && !failed.wasOutgrown(own):
		return "; warning: an earlier run " + smallerBatchRemedy(failed.failedBatch())
	case failed.Exhausted.MaxDeviceBatch == 0:
		return "; if the job accumulates gradients, more workers do not lower its batch per device, so lower that instead"
	case failed.failedBatch() > 1:
		return fmt.Sprintf("; that holds for a batch of %d per device, so a lower max_device_batch may fit on fewer", failed.failedBatch())
	}
	return ""
}

// smallerBatchRemedy says what to change after a lack of GPU memory that more workers would not remedy.
func smallerBatchRemedy(batch int) string {
	if batch <= 1 {
		return "ran out of GPU memory with a batch of 1 per device, which more workers would not lower: shard the model, or use GPUs with more memory"
	}
	return fmt.Sprintf("ran out of GPU memory with a batch of %d per device, which more workers would not lower: "+
		"set max_device_batch below %[1]d, shard the model, or use GPUs with more memory", batch)
}

// failure is the part of the job's summary that describes its lack of memory.
func (s *JobState) failure() Summary {
	j := s.Job
	return Summary{Batch: j.Batch, GlobalBatch: j.GlobalBatch, WorkerGPUs: j.Current.Workers.Pod.GPU, Sharded: j.Sharded, Exhausted: s.Exhausted}
}

// hasLoweredDeviceBatch reports whether the job's limit is now below the batch with which it ran out of GPU memory.
func (s *JobState) hasLoweredDeviceBatch() bool {
	return s.Exhausted.Workers > 0 && s.failure().hadLargerDeviceBatch(s.Job)
}

// awaitsSmallerBatch reports whether the job ran out of GPU memory with a batch per device that it still has, and that
// more workers would not lower. A job that still reports an hour after its last failure has been corrected in another way.
func (s *JobState) awaitsSmallerBatch() bool {
	if s.Exhausted.Workers == 0 || s.hasLoweredDeviceBatch() {
		return false
	}
	isRecentFailure := func(e Event) bool {
		return e.Kind == OutOfGPUMemory && (s.Last == nil || s.Last.Time.Sub(e.Time) < time.Hour)
	}
	failed := s.failure()
	hasOutgrownIt := s.Job.GlobalBatch > 0 && s.Job.deviceShare(s.Plan.Workers.Replicas) < failed.failedBatch()
	return failed.needsSmallerBatch() && !hasOutgrownIt && slices.ContainsFunc(s.Events, isRecentFailure)
}

// MemoryRemedy says that the job ran out of memory and what to change, or is empty if it did not.
func (s *JobState) MemoryRemedy() string {
	switch e := s.Exhausted; {
	case e.Workers == 0:
		return ""
	case e.Workers > s.RuledOut:
		return "it " + smallerBatchRemedy(s.failure().failedBatch())
	}
	return fmt.Sprintf("it ran out of memory, so it needs more workers than %d, larger ones or a smaller batch", s.RuledOut)
}
