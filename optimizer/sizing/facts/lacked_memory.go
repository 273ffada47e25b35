package facts

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// HasOutgrownMemoryOf reports whether the job's latest production runs have repeatedly run out of at least a size's memory,
// as their scheduler has stated. Its earlier runs there no longer show that the size works.
func (j *Job) HasOutgrownMemoryOf(c model.Configuration) bool {
	hadAsMuch := func(r *history.Run) bool { return j.MemoryGiB(r.Configuration) >= j.MemoryGiB(c) }
	return calc.Count(j.lackingMemory(), hadAsMuch) >= params.ConclusiveFailures
}

func (j *Job) findLackingMemory() []*history.Run {
	if j.Runs() == 0 || j.Logged() { // a log says which memory was lacking
		return nil
	}
	return calc.Filter(j.LatestFailures(), func(r *history.Run) bool { return r.LackedMemory })
}

// remedies reports whether a size has at least twice the memory that a run lacked, on a size where the job has also completed.
func (j *Job) remedies(c model.Configuration, r *history.Run) bool {
	return r.LackedMemory && j.Tried(r.Configuration) > 0 && j.MemoryGiB(c) >= 2*j.MemoryGiB(r.Configuration)
}
