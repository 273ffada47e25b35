package memory

import (
	"cmp"
	"math"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// Need is what a job's executors need.
type Need int

// The needs, from none to the most urgent.
const (
	Unchanged Need = iota
	Spare
	Tight
	Exhausted
	// GPUExhausted is not helped by any setting.
	GPUExhausted
)

// Assessment is the verdict on a job's executor memory. The zero value is that of a job without
// logs, whose Latest is nil.
type Assessment struct {
	Use
	Need   Need
	Reason finding.Finding
	// Next is the memory to request. It is the present one if a change does not fit the workers.
	Next model.MemoryRequest
}

// Assess keeps an executor within the limits of its platform and node, and within maxBytes unless that is 0.
func Assess(j *facts.Job, u Use, maxBytes float64) Assessment {
	if u.Latest == nil {
		return Assessment{}
	}
	a := Assessment{Use: u, Next: u.Latest.Cluster.ExecutorMemory}
	a.findNeed(j)
	a.limit(j, maxBytes)
	if a.Need == Exhausted && u.repeatsFailure(a.Next) {
		a.Next = u.Latest.Cluster.ExecutorMemory
	}
	return a
}

// AssessGrowth is [Assess] without going back to a larger request that has worked before.
func AssessGrowth(j *facts.Job, u Use, maxBytes float64) Assessment {
	u.sufficient = model.MemoryRequest{}
	return Assess(j, u, maxBytes)
}

// Apply returns a configuration of executors with the proposed memory.
func (a Assessment) Apply(c model.Configuration) model.Configuration {
	if a.Latest != nil && cluster.InExecutors(c) && a.Next != a.Latest.Cluster.ExecutorMemory {
		c.MachineType = model.NewExecutorShape(a.Latest.Cluster.ExecutorCores, a.Next.TotalBytes()).MachineType()
	}
	return c
}

func (a *Assessment) findNeed(j *facts.Job) {
	heap := a.Next.HeapBytes
	ample := heap >= params.AmpleHeapPerCore*float64(a.Latest.Cluster.ExecutorCores)
	mayBeFull := a.Peak.HeapBytes == 0 || a.Peak.HeapBytes > heap/2
	switch {
	case j.Mixed():
		a.Reason = j.Obstacle().Finding()
	case a.OOM.GPU > 0 && a.OOM.GPU == a.OOM.Total():
		a.Need, a.Reason = GPUExhausted, finding.New(finding.GPUOOM, float64(a.oomRuns), float64(a.runs))
	case a.OOM.Total() > 0:
		kind := finding.HeapOOM
		if a.OOM.Heap == 0 {
			kind = finding.ContainerOOM
		}
		a.Need, a.Reason = Exhausted, finding.New(kind, float64(a.oomRuns), float64(a.runs))
		a.Next = a.afterOOM()
	case a.GCShare >= params.TightGCShare && !ample && mayBeFull:
		a.Need, a.Reason = Tight, finding.New(finding.GC, a.GCShare)
		a.Next.HeapBytes = roundUp(params.MemoryGrowth * heap)
	case a.SpillBytes >= params.MinSpillBytes:
		a.Reason = finding.New(finding.MemorySpill, a.SpillBytes)
		if !ample {
			a.Next.HeapBytes = roundUp(params.MemoryGrowth * heap)
		}
	case a.Peak.HeapBytes == 0:
		a.Reason = finding.New(finding.MemoryUnknown)
	case a.sampledSeconds < params.MinSampledSeconds:
		a.Reason = finding.New(finding.MemoryUnsampled)
	default:
		a.findSpare(j)
	}
}

// findSpare lowers a heap whose peak was measured, if that is safe and saves money.
func (a *Assessment) findSpare(j *facts.Job) {
	heap, platform := a.Next.HeapBytes, j.Platform()
	platformMinimum := platform.MinGiBPerCore*float64(a.Latest.Cluster.ExecutorCores)*params.GiB - (a.Next.TotalBytes() - heap)
	enough := max(a.SufficientHeap(), roundUp(platformMinimum))
	underPressure := a.GCShare >= params.MinGCShare || a.SpillBytes > 0
	_, largestInput := j.InputRange()
	kind := finding.MemoryFits
	switch {
	case enough > params.SpareHeap*heap, underPressure, a.Latest.Local(), j.InputBytes > largestInput:
	case j.OnNodes() || a.Latest.Databricks():
		kind = finding.MemorySpareOnNodes
	case platform.FixesMemory():
	case a.pythonUnmeasured():
		kind = finding.MemoryPython
	default:
		kind, a.Need, a.Next.HeapBytes = finding.MemorySpare, Spare, enough
	}
	a.Reason = finding.New(kind, a.Peak.HeapBytes, heap)
}

// afterOOM raises each setting that was too small, from the largest value that has run out. A run that
// died does not show how much it needed, so the setting is doubled unless a larger one is known to work.
func (u Use) afterOOM() model.MemoryRequest {
	next, factor := u.Latest.Cluster.ExecutorMemory, params.MemoryGrowth
	if u.fatal {
		factor = params.FatalMemoryGrowth
	}
	short := shortPools(next, u.OOM)
	from := largerPools(short, u.exhausted)
	if short.HeapBytes > 0 {
		next.HeapBytes = cmp.Or(u.sufficient.HeapBytes, roundUp(max(factor*from.HeapBytes, 2*params.GiB)))
	}
	if short.OffHeapBytes > 0 {
		next.OffHeapBytes = roundUp(factor * from.OffHeapBytes)
	}
	if short.PythonBytes > 0 {
		next.PythonBytes = roundUp(factor * from.PythonBytes)
	}
	if short.OverheadBytes > 0 {
		next.OverheadBytes = roundUp(max(2*from.OverheadBytes, params.GiB))
	}
	return next
}

// repeatsFailure reports whether a request gives none of the pools that are short more than has run out before.
func (u Use) repeatsFailure(request model.MemoryRequest) bool {
	short := shortPools(u.Latest.Cluster.ExecutorMemory, u.OOM)
	helps := short.HeapBytes > 0 && request.HeapBytes > u.exhausted.HeapBytes ||
		short.OverheadBytes > 0 && request.OverheadBytes > u.exhausted.OverheadBytes ||
		short.OffHeapBytes > 0 && request.OffHeapBytes > u.exhausted.OffHeapBytes ||
		short.PythonBytes > 0 && request.PythonBytes > u.exhausted.PythonBytes
	return !helps
}

// limit adds the overhead of a larger heap, and reduces an increase to what fits.
func (a *Assessment) limit(j *facts.Job, maxBytes float64) {
	now, platform := a.Latest.Cluster.ExecutorMemory, j.Platform()
	if a.Next.HeapBytes > now.HeapBytes && now.OverheadBytes > 0 {
		a.Next.OverheadBytes = max(a.Next.OverheadBytes, a.Next.HeapBytes*a.Latest.OverheadFactor)
	}
	platformMaximum := platform.MaxGiBPerCore * float64(a.Latest.Cluster.ExecutorCores) * params.GiB
	limit := min(cmp.Or(maxBytes, math.Inf(1)), cmp.Or(platformMaximum, math.Inf(1)))
	if j.OnNodes() {
		limit = min(limit, j.GrantedBytes(j.Current()))
	}
	switch {
	case platform.FixesMemory(), a.Next.HeapBytes > max(params.MaxHeap, now.HeapBytes):
		a.Next = now
	case a.Next.TotalBytes() > max(limit, now.TotalBytes()):
		a.Next = partly(now, a.Next, limit)
	}
}

// partly raises each pool by the same share of its increase, up to a total. A gain that is too
// small to matter is no change.
func partly(now, next model.MemoryRequest, total float64) model.MemoryRequest {
	if total < params.MinMemoryGrowth*now.TotalBytes() {
		return now
	}
	pool := func(from, to float64) float64 {
		bytes := from + (to-from)*(total-now.TotalBytes())/(next.TotalBytes()-now.TotalBytes())
		step := float64(params.MiB)
		if bytes > 8*params.GiB {
			step = params.GiB
		}
		return max(from, step*math.Floor(bytes/step))
	}
	return model.MemoryRequest{
		HeapBytes: pool(now.HeapBytes, next.HeapBytes), OverheadBytes: pool(now.OverheadBytes, next.OverheadBytes),
		OffHeapBytes: pool(now.OffHeapBytes, next.OffHeapBytes), PythonBytes: pool(now.PythonBytes, next.PythonBytes),
	}
}
