package facts

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
)

// InputMemory is the finding that a stated input may need more memory than the current size has. Its figures
// are in bytes: the failed run's memory and input, the stated input, the memory for that, and the current memory.
const InputMemory finding.Kind = "input-memory"

// InputMemoryWarnings returns a finding if the stated input gives the current size no more memory
// per byte than a smaller size failed with. It only warns, since a job's memory need not grow with its input.
func (j *Job) InputMemoryWarnings() []finding.Finding {
	if j.InputBytes == 0 {
		return nil
	}
	failures := calc.Filter(j.Counted, j.MayHaveLackedMemory)
	if len(failures) == 0 {
		return nil
	}
	failed := calc.MinBy(failures, func(r *history.Run) float64 { return -j.gibPerInputByte(r) })
	neededGiB, currentGiB := j.gibPerInputByte(failed)*j.InputBytes, j.MemoryGiB(j.Current())
	if neededGiB < currentGiB {
		return nil
	}
	const gib = 1 << 30
	failedGiB := j.MemoryGiB(failed.Configuration)
	return []finding.Finding{finding.New(InputMemory, failedGiB*gib, failed.Input(), j.InputBytes, neededGiB*gib, currentGiB*gib)}
}

// MayHaveLackedMemory reports whether a run failed with less memory per byte of input than every completed
// one had, and its log shows no other cause.
func (j *Job) MayHaveLackedMemory(r *history.Run) bool {
	hasOtherCause := r.Forgiven || r.Logged() && !r.RanOutOfMemory()
	if r.Outcome != model.Failed || hasOtherCause {
		return false
	}
	statesSizes := r.Input() != 0 && j.MemoryGiB(r.Configuration) != 0
	if hasCompleted := j.Runs() > 0; !statesSizes || !hasCompleted {
		return false
	}
	return !slices.ContainsFunc(j.Counted, func(other *history.Run) bool {
		return other.Completed() && j.gibPerInputByte(other) <= j.gibPerInputByte(r)
	})
}

// gibPerInputByte is +Inf for a run with an unknown input.
func (j *Job) gibPerInputByte(r *history.Run) float64 {
	return j.MemoryGiB(r.Configuration) / r.Input()
}
