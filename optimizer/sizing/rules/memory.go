package rules

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/memory"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
)

// memory rules out configurations that do not cover a memory peak. Fewer workers each hold
// more data, which no replay of the stages shows.
func (k *Checker) memory(c model.Configuration) string {
	j := k.job
	switch {
	case k.use.Latest == nil || c == j.Own():
		return ""
	case !j.Proven(c) && k.starvesCores(c):
		return "it has less memory per core than the job has needed"
	case j.MemoryGiB(c) >= j.MemoryGiB(j.Own()):
		return ""
	case !j.Proven(c) && k.use.GCShare >= params.TightGCShare:
		return fmt.Sprintf("garbage collection already takes %.0f%% of task time", 100*k.use.GCShare)
	}
	var lowered *sparklog.Log
	if memory.Lowered(j, c) {
		lowered = memory.UseOn(j, c).Latest
	}
	for _, r := range slices.Backward(j.Window) {
		if !r.Logged() || j.BeyondGoal(r) {
			continue
		}
		if reason := cmp.Or(exceedsHeap(r, lowered), k.neededMore(r, c)); reason != "" {
			return reason
		}
	}
	return ""
}

// starvesCores reports whether a configuration has less memory per core than the current one, and too little.
func (k *Checker) starvesCores(c model.Configuration) bool {
	share := k.job.CoresPerGiB(k.job.Current()) / k.job.CoresPerGiB(c)
	heapTooSmall := k.use.Peak.HeapBytes > 0 && share*k.use.Latest.Cluster.ExecutorMemory.HeapBytes < k.use.SufficientHeap()
	return share < params.SameMemoryPerCore && (k.use.OOM.Total() > 0 || heapTooSmall)
}

// exceedsHeap compares a run's peak with a heap that tuning has lowered; lowered may be nil.
func exceedsHeap(r *history.Run, lowered *sparklog.Log) string {
	comparable := lowered != nil && r.Log.Cluster.ExecutorCores == lowered.Cluster.ExecutorCores
	if comparable && r.Log.Peak.HeapBytes > lowered.Cluster.ExecutorMemory.HeapBytes {
		return fmt.Sprintf("%s used %s of heap", r.Name(), units.FormatMemory(r.Log.Peak.HeapBytes))
	}
	return ""
}

// neededMore checks a run's out-of-memory errors and cache against a configuration.
func (k *Checker) neededMore(r *history.Run, c model.Configuration) string {
	j, v, now := k.job, r.Log, k.use.Latest.Cluster.ExecutorMemory
	had, has := j.Machine(r.Configuration), j.Machine(c)
	hadAsMuchPerExecutor := cluster.InExecutors(c) && had.VCPUs == has.VCPUs && had.MemoryGiB >= has.MemoryGiB
	if v.Cluster.ExecutorMemory != now && !hadAsMuchPerExecutor {
		return ""
	}
	if r.RanOutOfMemory() && j.MemoryGiB(c) <= j.MemoryGiB(r.Configuration) {
		return fmt.Sprintf("%s ran out of memory on %s", r.Name(), r.Configuration)
	}
	share := r.UsedFactor(j.MemoryGiB(c) / j.MemoryGiB(r.Configuration))
	cachesMore := v.Caches && (share < 1 || j.InputBytes > r.Input())
	cached := v.Peak.StorageBytes * calc.Ratio(j.InputBytes, r.Input()) / share
	capacity := (now.HeapBytes - sparklog.ReservedBytes) * v.MemoryFraction
	if cachesMore && params.MemoryHeadroom*cached > capacity && !j.Proven(c) {
		return fmt.Sprintf("%s would cache %s per executor, of at most %s", r.Name(), units.FormatMemory(cached), units.FormatMemory(capacity))
	}
	return ""
}
