package elastic

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/model"
)

// Exhaustion is the largest size at which a job's workers ran out of memory that its plan could not
// raise. Fewer workers would each hold at least as much of the batch and of a sharded model.
type Exhaustion struct {
	// Workers is 0 if no size ran out of memory.
	Workers int `json:"workers"`
	// Memory is a worker's limit on host memory, in bytes. It is 0 if GPU memory ran out, or if the
	// limit is unknown.
	Memory float64 `json:"memory,omitempty"`
	// MaxDeviceBatch is the job's limit at that time, which it may have changed since.
	MaxDeviceBatch int `json:"max_device_batch,omitempty"`
}

// exhaust records the running size after an out-of-memory event, unless more memory per pod
// is the remedy. It rules the size out unless only a smaller batch per device would help.
func (s *running) exhaust(e Event) {
	j, limit := s.Job, s.Plan.Workers.Pod.Memory
	sizeMatters := !j.Mode.Servers() || j.GlobalBatch > 0
	atMaximum := j.Bounds.MaxPodMemory > 0 && limit >= j.Bounds.MaxPodMemory
	canRaise := e.Kind == OutOfMemory && !j.FixedSize && !atMaximum
	hadLessThanPlanned := e.Kind == OutOfMemory && !j.FixedSize && !s.Workers.Exceeded
	if e.Role == Server || !sizeMatters || canRaise || hadLessThanPlanned {
		return
	}
	n := s.Plan.Workers.Replicas
	if s.Last != nil && s.Last.Workers > 0 { // a larger plan may not have been applied yet
		n = min(n, s.Last.Workers)
	}
	if e.Kind == OutOfGPUMemory {
		limit = 0
	}
	if n >= s.Exhausted.Workers || s.hasLoweredDeviceBatch() {
		s.Exhausted = Exhaustion{Workers: n, Memory: limit, MaxDeviceBatch: j.MaxDeviceBatch}
	}
	if e.Kind == OutOfGPUMemory && j.needsSmallerBatch(n) {
		return
	}
	if e.Kind != OutOfGPUMemory {
		s.RuledOutOtherwise = max(s.RuledOutOtherwise, n)
	}
	s.RuledOut = max(s.RuledOut, n)
	s.setSizes(s.Plan.Workers.Replicas)
}

// ruledOut returns the largest number of workers that own jobs show to be too few for j, or 0.
func ruledOut(j Job, own []Summary) (largest int) {
	available := j.Current.Workers.Pod.Memory
	if !j.FixedSize {
		available = j.Bounds.withDefaults(j.Mode).MaxPodMemory
	}
	j = withUsualDeviceBatch(j, own)
	for _, failed := range memoryFailures(j, own) {
		if failed.needsSmallerBatch() && !failed.wasOutgrown(own) { // the plan names the remedy instead of growing
			continue
		}
		largest = max(largest, failed.tooFewFor(j, available))
	}
	return largest
}

// FailingSize returns the largest number of workers on which a repeat of the job is known to run out of memory, or 0.
// Unlike RuledOut, it includes failures that more workers would not remedy, and those of later own jobs, whose lower batch per device it adopts.
// A size on which the job itself has fitted stays possible, because a later failure there means that the job has changed.
func (s *JobState) FailingSize(own []Summary) int {
	j, largest := s.Job, s.RuledOut
	j.MaxDeviceBatch, j.Current.Workers.Replicas = 0, 0
	usual, stated := withUsualDeviceBatch(j, own).MaxDeviceBatch, s.Job.MaxDeviceBatch
	j.MaxDeviceBatch = stated
	if isLower := usual > 0 && (stated == 0 || usual < stated); isLower {
		j.MaxDeviceBatch, largest = usual, 0
	}
	largest = max(largest, ruledOut(j, own))
	for _, failed := range only(memoryFailures(j, own), Summary.needsSmallerBatch) {
		withAsManyGPUs := failed.Exhausted.Workers * failed.WorkerGPUs / max(j.Current.Workers.Pod.GPU, 1)
		largest = max(largest, min(withAsManyGPUs, failed.tooFewFor(j, 0)))
	}
	for _, v := range s.Speeds {
		if hasFitted := v.Workers > s.Exhausted.Workers && v.Workers > s.RuledOut; hasFitted {
			largest = min(largest, v.Workers-1)
		}
	}
	return largest
}

// memoryFailures returns the own jobs of j's model that ran out of memory, oldest first. A failure
// no longer counts once a later run with as large a batch has fitted on a size that it rules out.
func memoryFailures(j Job, own []Summary) []Summary {
	own = only(own, func(s Summary) bool { return modelRow(s.Topic) == modelRow(j.Topic) })
	return only(own, func(s Summary) bool { return s.Exhausted.Workers > 0 && !slices.ContainsFunc(own, s.disprovedBy) })
}

// lackedGPUMemory reports whether it was the memory of its GPUs that a failed job ran out of. That is
// also assumed if its limit on host memory is unknown.
func (s Summary) lackedGPUMemory() bool { return s.WorkerGPUs > 0 && s.Exhausted.Memory == 0 }

// tooFewFor converts the size at which a past job ran out of memory to j's batch and workers, which
// can have the available bytes of host memory. It is 0 if the failure does not apply to j.
func (s Summary) tooFewFor(j Job, available float64) int {
	sameKindOfBatch := (s.GlobalBatch > 0) == (j.GlobalBatch > 0)
	if !sameKindOfBatch || s.mayHaveHadLessThan(j, available) || s.hadLargerDeviceBatch(j) {
		return 0
	}
	// The batch is spread over devices: GPUs if their memory ran out, and otherwise whole workers.
	devicesThen, devicesNow := 1, 1
	if s.lackedGPUMemory() {
		devicesThen, devicesNow = s.WorkerGPUs, max(j.Current.Workers.Pod.GPU, 1)
	}
	tooFew := s.Exhausted.Workers * devicesThen
	smallerBatchPerDevice := j.Batch > 0 && j.Batch*devicesThen < s.Batch*devicesNow
	switch {
	case j.GlobalBatch > 0 && s.needsSmallerBatch(): // the last size that does not lower the batch per device
		tooFew = j.GlobalBatch / max(s.failedBatch(), 1)
	case j.GlobalBatch > 0: // the size with the same batch per device
		tooFew = tooFew * j.GlobalBatch / s.GlobalBatch
	case smallerBatchPerDevice:
		return 0
	case s.needsSmallerBatch():
		return MaxReplicas
	}
	if hasLessPerWorker := available > 0 && available < s.Exhausted.Memory; hasLessPerWorker { // the size with the same total
		return int(min(float64(tooFew)*s.Exhausted.Memory/available, MaxReplicas))
	}
	return min(tooFew/devicesNow, MaxReplicas)
}

// mayHaveHadLessThan reports whether j may have more of the kind of memory that a failed job lacked.
func (s Summary) mayHaveHadLessThan(j Job, available float64) bool {
	switch {
	case s.lackedGPUMemory():
		return !s.hadGPUsOf(j)
	case s.Exhausted.Memory > 0 && available > 0:
		return available > (1+raiseSlack)*s.Exhausted.Memory
	}
	return !s.sameSetup(j, 0)
}

// hadGPUsOf reports whether a job is taken to have had j's kind of GPUs, whose memory the catalog does not state.
func (s Summary) hadGPUsOf(j Job) bool {
	bothNamed := s.MachineType != "" && j.MachineType != ""
	return !s.elsewhere(j) && (bothNamed || s.Topic.Infrastructure == j.Topic.Infrastructure)
}

func (s Summary) disprovedBy(other Summary) bool {
	later := other.Started.After(s.Started)
	asLargeABatch := other.job().batch() >= s.job().batch()
	tooFew := s.tooFewFor(other.job(), other.WorkerLimit)
	fitted := func(v Speed) bool {
		hadSmallerBatch := s.lackedGPUMemory() && other.MaxDeviceBatch > 0 && other.job().deviceBatch(v.Workers) < s.failedBatch()
		return v.Workers <= tooFew && v.Workers > other.Exhausted.Workers && !hadSmallerBatch
	}
	return later && asLargeABatch && slices.ContainsFunc(other.Speeds, fitted)
}

// avoidExhausted keeps a new job off the sizes that ran out of memory. A job that is running
// already keeps its size, and a fixed-size job that has no other size is rejected.
func (s *running) avoidExhausted(own []Summary) error {
	j := s.Job
	s.RuledOut = ruledOut(j, own)
	runs := j.Current.Workers.Replicas
	if runs > 0 {
		s.RuledOut = min(s.RuledOut, runs-1)
	}
	s.RuledOutOtherwise = s.RuledOut
	if runs == 0 && j.FixedSize && slices.Max(j.sizes()) <= s.RuledOut {
		return fmt.Errorf("job %q: earlier runs show that %s run out of memory, and its bounds allow no more: "+
			"raise max_workers, use larger workers, a smaller batch or a lower max_device_batch, or forget the failed run with karasu elastic finish JOB --forget: %w", model.Clip(j.ID), workers(s.RuledOut), ErrInvalid)
	}
	return nil
}

// withEnoughMemory removes the sizes that are ruled out. If that is all of them, the largest stays.
func (s *running) withEnoughMemory(sizes []int) []int {
	first, _ := slices.BinarySearch(sizes, s.RuledOut+1)
	return sizes[max(min(first, len(sizes)-1), 0):]
}

// exhaustedText is the end of a first plan's reason if own jobs rule out sizes. For a job that
// states its size, it is a warning if that size is among them, and empty otherwise.
func exhaustedText(j Job, own []Summary) string {
	tooFew, stated := ruledOut(j, own), j.Current.Workers.Replicas
	finding := fmt.Sprintf("earlier runs show that %d or fewer run out of memory", tooFew)
	switch {
	case tooFew == 0, stated > tooFew:
		return ""
	case stated > 0:
		return "; warning: " + finding + ", so use more workers, larger ones or a smaller batch"
	case tooFew >= slices.Max(j.sizes()):
		return "; earlier runs show that every size within the bounds runs out of memory"
	}
	return "; " + finding
}

// otherGPUsText is the end of a first plan's reason if the model ran out of GPU memory on another
// machine type, whose GPUs cannot be compared with j's.
func otherGPUsText(j Job, own []Summary) string {
	for _, failed := range slices.Backward(memoryFailures(j, own)) {
		if failed.lackedGPUMemory() && !failed.hadGPUsOf(j) {
			gpus := english.Plural(failed.Exhausted.Workers*failed.WorkerGPUs, "GPU", "")
			return fmt.Sprintf("; an earlier run ran out of GPU memory on %s of %s, so check that this size has more", gpus, cmp.Or(failed.MachineType, failed.Topic.Infrastructure))
		}
	}
	return ""
}

// leaveExhausted grows a job whose size ran out of memory, and reports whether it decided.
func (d *draft) leaveExhausted() bool {
	s, from := d.s, d.s.Plan.Workers.Replicas
	to := s.sizes[0]
	if s.Job.FixedSize || from > s.RuledOut || to <= s.RuledOut {
		return false
	}
	s.Workers.Exceeded = false
	d.resize(Memory, to, fmt.Sprintf("%s instead of %d, which ran out of memory", workers(to), from))
	return true
}

// Urgent reports whether the job ran out of memory and its plan should be decided without delay.
func (s *JobState) Urgent() bool {
	tooSmall := !s.Job.FixedSize && s.Plan.Workers.Replicas <= s.RuledOut
	return s.Workers.Exceeded || s.Servers.Exceeded || tooSmall || s.awaitsSmallerBatch()
}

func (s *JobState) checkExhaustion() error {
	e := s.Exhausted
	if min(e.Workers, e.MaxDeviceBatch, s.RuledOut, s.RuledOutOtherwise) < 0 || max(e.Workers, s.RuledOut, s.RuledOutOtherwise) > MaxReplicas {
		return fmt.Errorf("the size that ran out of memory is out of range: %w", ErrInvalid)
	}
	return Resources{Memory: e.Memory}.validate("exhausted memory")
}
