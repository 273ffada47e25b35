package elastic

import "slices"

// Fewer workers give each GPU a larger share of a global batch. Only a run can show that this fits, and one that does not is lost.
// A job that accumulates gradients has stated what fits, so its sizes are free.

// growsBatchPerGPU reports whether fewer workers would each need more GPU memory for their batch.
func (j Job) growsBatchPerGPU() bool {
	return j.GlobalBatch > 0 && j.Current.Workers.Pod.GPU > 0 && j.MaxDeviceBatch == 0
}

// fittedBatch returns the largest batch per GPU with which own jobs of j's model have run on its kind of GPU, or 0.
// It is at least j's whole batch if j is only planned, and will accumulate gradients as they did.
func fittedBatch(j Job, own []Summary) (largest int) {
	own = only(own, func(s Summary) bool {
		return modelRow(s.Topic) == modelRow(j.Topic) && s.WorkerGPUs > 0 && s.hadGPUsOf(j)
	})
	if isPlanned := j.Current.Workers.Replicas == 0; isPlanned && len(own) > 0 && slices.MaxFunc(own, byStart).MaxDeviceBatch > 0 {
		return j.GlobalBatch
	}
	for _, past := range own {
		for _, v := range past.Speeds {
			if v.Workers > past.Exhausted.Workers {
				largest = max(largest, past.job().deviceBatch(v.Workers))
			}
		}
	}
	return largest
}

// withFittingBatch removes the sizes whose batch per GPU is larger than any that has run. If that is all of them, the
// largest stays. A job that has never run can have any first size.
func (s *running) withFittingBatch(sizes []int) []int {
	j, fitted := s.Job, s.FittedBatch
	if !j.growsBatchPerGPU() {
		return sizes
	}
	hasRun := []int{j.Current.Workers.Replicas, s.Plan.Workers.Replicas}
	for _, v := range slices.Concat(s.Speeds, s.ownPast()) {
		if v.Source != OtherBatch {
			hasRun = append(hasRun, v.Workers)
		}
	}
	for _, n := range hasRun {
		if n > 0 {
			fitted = max(fitted, j.deviceShare(n), 1)
		}
	}
	for fitted > 0 && len(sizes) > 1 && j.deviceShare(sizes[0]) > fitted {
		sizes = sizes[1:]
	}
	return sizes
}

// fittedBatchText is the end of the reason for the smallest of the job's sizes, if only its batch keeps it from fewer workers.
func (s *running) fittedBatchText(rung int) string {
	isPinned := s.Job.FixedSize && s.Plan.Workers.Replicas > 0
	if rung > 0 || isPinned || !s.Job.growsBatchPerGPU() || s.withEnoughMemory(s.Job.sizes())[0] >= s.sizes[0] {
		return ""
	}
	return "; fewer would have a larger batch per GPU than has run, which max_device_batch can allow"
}
