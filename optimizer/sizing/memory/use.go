// Package memory finds how much executor memory a job has used, and how much it should request.
package memory

import (
	"cmp"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
)

// Use is the worst case of the logged runs that had the latest memory settings.
type Use struct {
	// Latest is the log with those settings; nil without evidence.
	Latest              *sparklog.Log
	Peak                model.MemoryPeak
	OOM                 model.OOMCounts
	Caches              bool
	SpillBytes, GCShare float64

	// fatal is true if a run that ran out of memory failed.
	fatal                         bool
	runs, oomRuns                 int
	taskPeakBytes, sampledSeconds float64
	// tooSmall is the largest other heap that was short of memory.
	tooSmall float64
	// exhausted has, for each pool, the largest size that has run out with these cores.
	exhausted model.MemoryRequest
	// sufficient is the latest larger request that succeeded cleanly, with more heap than has run out; zero is none.
	sufficient model.MemoryRequest
}

// UseOf examines the job's latest settings, apart from those of a failed trial with less memory.
func UseOf(j *facts.Job) Use {
	return examine(j, func(r *history.Run) bool {
		lessMemory := j.Machine(r.Configuration).MemoryGiB < j.Machine(j.Current()).MemoryGiB
		failedTrial := r.Chosen && r.Outcome != model.OK && lessMemory
		return !failedTrial
	})
}

// UseOn examines the latest settings of the job on a configuration's machine type.
func UseOn(j *facts.Job, c model.Configuration) Use {
	return examine(j, func(r *history.Run) bool { return r.Configuration.MachineType == c.MachineType })
}

// Lowered reports whether a configuration has the baseline's cores and less memory, and tuning has run it.
func Lowered(j *facts.Job, c model.Configuration) bool {
	m, own := j.Machine(c), j.Machine(j.History.Baseline)
	smallerExecutors := cluster.InExecutors(c) && m.VCPUs == own.VCPUs && m.MemoryGiB < own.MemoryGiB
	tunedAndLogged := func(r *history.Run) bool { return r.Chosen && r.Logged() }
	return smallerExecutors && slices.ContainsFunc(j.On(c), tunedAndLogged) && UseOn(j, c).Latest != nil
}

// examine takes the settings of the latest run that defines them.
func examine(j *facts.Job, definesSettings func(*history.Run) bool) (u Use) {
	runs := evidence(j)
	first := slices.IndexFunc(runs, definesSettings)
	if first < 0 {
		return u
	}
	u.Latest = runs[first].Log
	now, largestInput := u.Latest.Cluster.ExecutorMemory, 0.0
	u.exhausted = exhaustedPools(j, u.Latest.Cluster.ExecutorCores)
	var withLargerHeap []*history.Run
	for _, r := range runs {
		v := r.Log
		request := v.Cluster.ExecutorMemory
		wasShort := r.RanOutOfMemory() || v.SpillBytes >= params.MinSpillBytes || v.GCShare >= params.MinGCShare
		switch {
		case v.Cluster.ExecutorCores != u.Latest.Cluster.ExecutorCores:
		case request == now:
			u.add(r)
			largestInput = max(largestInput, r.Input())
		case wasShort:
			u.tooSmall = max(u.tooSmall, request.HeapBytes)
		case r.Outcome == model.OK && request.HeapBytes > now.HeapBytes:
			if request.HeapBytes > u.exhausted.HeapBytes {
				u.sufficient = cmp.Or(u.sufficient, request)
			}
			withLargerHeap = append(withLargerHeap, r)
		}
	}
	for _, r := range withLargerHeap { // a peak day that has not yet had the smaller heap
		if calc.Ratio(r.Input(), largestInput) > params.MaxInputGrowth {
			u.Peak = u.Peak.Max(r.Log.Peak)
		}
	}
	return u
}

// evidence returns the runs that show the use of memory, latest first.
func evidence(j *facts.Job) (runs []*history.Run) {
	for _, r := range slices.Backward(j.Window) {
		if showsUse(j, r) {
			runs = append(runs, r)
		}
	}
	return runs
}

func showsUse(j *facts.Job, r *history.Run) bool {
	if !r.Logged() {
		return false
	}
	c := r.Log.Cluster
	hadExecutors := c.MaxExecutors > 0 && c.ExecutorCores > 0 && c.ExecutorMemory.HeapBytes > 0
	// The remedy for a failed trial with fewer executors is to go back, not more memory.
	fewerExecutors := (r.Chosen || !r.Dynamic()) && cluster.Smaller(r.Configuration, j.Current())
	return hadExecutors && (r.Outcome == model.OK || !fewerExecutors)
}

// exhaustedPools also reads the runs that do not count. A raised heap that ran out is excused once the baseline fails again.
func exhaustedPools(j *facts.Job, cores int) (largest model.MemoryRequest) {
	for _, r := range history.InWindow(history.Chronological(j.History.Runs)) {
		if showsUse(j, r) && !r.Forgiven && r.Log.Cluster.ExecutorCores == cores {
			largest = largerPools(largest, shortPools(r.Log.Cluster.ExecutorMemory, r.Log.OOM))
		}
	}
	return largest
}

// shortPools returns the pools of a request that errors show to be too small. The others are 0.
func shortPools(request model.MemoryRequest, oom model.OOMCounts) (short model.MemoryRequest) {
	if oom.Heap > 0 {
		short.HeapBytes = request.HeapBytes
	}
	if oom.OffHeap > 0 {
		short.OffHeapBytes = request.OffHeapBytes
	}
	if oom.Python > 0 {
		short.PythonBytes = request.PythonBytes
	}
	// Python workers without a limit live in the overhead, which only YARN and Kubernetes have.
	if oom.Container > 0 || oom.Python > 0 && request.PythonBytes == 0 {
		short.OverheadBytes = request.OverheadBytes
	}
	return short
}

func largerPools(a, b model.MemoryRequest) model.MemoryRequest {
	return model.MemoryRequest{
		HeapBytes: max(a.HeapBytes, b.HeapBytes), OverheadBytes: max(a.OverheadBytes, b.OverheadBytes),
		OffHeapBytes: max(a.OffHeapBytes, b.OffHeapBytes), PythonBytes: max(a.PythonBytes, b.PythonBytes),
	}
}

func (u *Use) add(r *history.Run) {
	v := r.Log
	u.runs++
	u.Peak = u.Peak.Max(v.Peak)
	u.Caches = u.Caches || v.Caches
	u.taskPeakBytes = max(u.taskPeakBytes, v.TaskPeakBytes)
	u.SpillBytes = max(u.SpillBytes, v.SpillBytes)
	if u.runs <= params.RecentRuns {
		u.GCShare += (v.GCShare - u.GCShare) / float64(u.runs) // the mean
	}
	if r.RanOutOfMemory() {
		u.oomRuns++
		u.OOM = sparklog.AddOOM(u.OOM, v.OOM)
		u.fatal = u.fatal || r.Outcome != model.OK
	}
	if r.Profiled() && v.Peak.HeapBytes > 0 {
		u.sampledSeconds += v.BusySeconds()
	}
}

// Bound reports whether the job caches or spills data.
func (u Use) Bound() bool { return u.Caches || u.SpillBytes > 0 }

// Measured reports whether the logs show all the memory that the job needs.
func (u Use) Measured() bool {
	return u.sampledSeconds >= params.MinSampledSeconds && !u.Bound() && !u.pythonUnmeasured()
}

// pythonUnmeasured reports whether Python workers may live in a part of the container that no peak covers.
func (u Use) pythonUnmeasured() bool { return u.Latest.Python && u.Peak.RSSBytes == 0 }

// SufficientHeap covers the sampled peaks and the largest task on every core at once,
// with headroom. It is at least half the current heap.
func (u Use) SufficientHeap() float64 {
	now, cores := u.Latest.Cluster.ExecutorMemory, float64(u.Latest.Cluster.ExecutorCores)
	managed := max(u.Peak.UnifiedBytes, u.Peak.StorageBytes+cores*u.taskPeakBytes)
	return roundUp(max(
		params.MemoryHeadroom*u.Peak.HeapBytes,
		params.MemoryHeadroom*managed/u.Latest.MemoryFraction+sparklog.ReservedBytes,
		params.MemoryHeadroom*u.Peak.RSSBytes-(now.TotalBytes()-now.HeapBytes),
		2*u.tooSmall, u.Latest.InitialHeap, now.HeapBytes/2, cores*params.MinHeapPerCore, params.GiB))
}

// roundUp rounds to half a GiB below 4 GiB and to a whole GiB above.
func roundUp(bytes float64) float64 {
	step := float64(params.GiB)
	if bytes < 4*params.GiB {
		step /= 2
	}
	return math.Ceil(bytes/step) * step
}
