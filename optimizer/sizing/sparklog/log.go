// Package sparklog reduces one Spark execution to what sizing needs: its stages, memory use, demand
// for executors, limits and cause of failure. It knows nothing of other runs.
package sparklog

import (
	"strings"
	"sync"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// Defaults and constants of Spark.
const (
	// ReservedBytes of the heap are not subject to spark.memory.fraction (Tuning Spark, "Memory
	// Management Overview").
	ReservedBytes = 300 * params.MiB
	// ExecutorIdleSeconds is the default of spark.dynamicAllocation.executorIdleTimeout.
	ExecutorIdleSeconds   = 60
	defaultMemoryFraction = 0.6
	defaultOverheadFactor = 0.1
)

// Log is what sizing needs of one Spark execution. It is small enough to keep for thousands of
// logs, and safe for concurrent use. Sizes are in bytes.
type Log struct {
	Cluster model.Cluster
	// Version is the major version of Spark plus a hundredth of the minor one.
	Version float64
	Trace   job.Trace
	Trail   Trail
	// SeriesRule is a naming rule that would merge the job with its likes. The caller sets it.
	SeriesRule string

	// The configured executor counts; 0 is unset.
	MinExecutors, MaxExecutors, InitialExecutors, Instances int
	// UnitExecutors is set if EMR merged executors into larger ones: their number at the configured size.
	UnitExecutors  float64
	SlotsPerCore   float64
	Allocator      Allocator
	Shuffle        Shuffle
	SessionTimeout SessionTimeout
	// LostExecutors counts those that ended without the application's request.
	LostExecutors int

	// Profile is nil if the log lacks stages, tasks or slots.
	Profile *scaling.Profile
	// Stages counts the completed stages.
	Stages, BarrierTasks int
	TaskSeconds          float64
	// IdleShare is the share of slot time without a task; nil is unknown.
	IdleShare *float64
	// StartSeconds is the wait for the first executor.
	StartSeconds float64

	Peak model.MemoryPeak
	OOM  model.OOMCounts
	// MemoryFraction is the share of the heap for execution and storage, and OverheadFactor the
	// share that the platform adds to it by default.
	MemoryFraction, OverheadFactor                  float64
	InitialHeap, TaskPeakBytes, SpillBytes, GCShare float64
	// StageDiskBytes is the maximum that one stage needed on disk, and DiskBytes an executor's configured disk.
	ShuffleBytes, StageDiskBytes, DiskBytes, DriverBytes float64

	Limits, LongestStages []finding.Finding
	Failure               Failure

	Interactive, Streaming, Writes, Caches, Python, GPUs, MixedExecutors, Truncated bool

	// Wrapped is true if Karasu started the application, and so may have chosen its size.
	Wrapped bool
	// LostEvents is true if parts of the work are missing from the log, which then has no profile.
	LostEvents bool
	// CachesMetadata is true if Delta Lake cached the state of a table.
	CachesMetadata bool

	// replays caches the profile's estimates by slots, and the demand's replays by policy.
	replays *sync.Map
	// timeAt[n] is the share of the runtime with n executors, under dynamic allocation.
	timeAt []float64
	// demand is nil without a profile or task times. arrivals are when the first executors joined.
	demand               *scaling.Demand
	arrivals, longPauses []float64
}

// SessionTimeout is what ends an idle session.
type SessionTimeout struct {
	Setting string
	// LingerSeconds is how long the application outlives its last session.
	LingerSeconds float64
}

// Kinds of jobs. Their spend is totalled separately.
const (
	KindBatch     = "batch"
	KindSession   = "session"
	KindStreaming = "streaming"
)

// Kind returns the kind of the application. v may be nil.
func (v *Log) Kind() string {
	switch {
	case v != nil && v.Interactive:
		return KindSession
	case v != nil && v.Streaming:
		return KindStreaming
	}
	return KindBatch
}

// Local reports whether the application ran without a cluster. v may be nil.
func (v *Log) Local() bool { return v != nil && v.Cluster.Manager == "local" }

// Databricks reports whether the application ran on Databricks. v may be nil.
func (v *Log) Databricks() bool {
	return v != nil && strings.HasPrefix(v.Cluster.Platform, "databricks")
}

// Workers returns the peak number of executors, or of their hosts.
func (v *Log) Workers(executors bool) int {
	if executors {
		return v.Cluster.MaxExecutors
	}
	return v.Cluster.ScaleOut()
}

// GrantedLess reports whether the cluster gave a job of fixed size under 90% of the executors that it requested.
func (v *Log) GrantedLess() bool {
	queues := v.Cluster.Manager == "yarn" || v.Cluster.Manager == "kubernetes"
	fixedSize := !v.Cluster.DynamicAllocation && !v.MixedExecutors
	return queues && fixedSize && 10*v.Cluster.MaxExecutors < 9*v.Instances
}

// BusySeconds returns the time in which stages ran. The log must have a profile.
func (v *Log) BusySeconds() float64 { return v.Profile.RuntimeSeconds - v.Profile.DriverSeconds }

// Slowdown returns the runtime on a number of slots, relative to the logged runtime. The log must have a profile.
func (v *Log) Slowdown(slots float64) scaling.Estimate {
	if e, known := v.replays.Load(slots); known {
		return e.(scaling.Estimate)
	}
	e := calc.Times(scaling.NewCurve(v.Profile).Predict(slots), 1/v.Profile.RuntimeSeconds)
	v.replays.Store(slots, e)
	return e
}

// Join returns the log of a command that ran two Spark contexts, or nil if either is nil.
func (v *Log) Join(other *Log) *Log {
	if v == nil || other == nil {
		return nil
	}
	if other.TaskSeconds > v.TaskSeconds {
		v, other = other, v
	}
	both := *v
	both.Stages += other.Stages
	both.TaskSeconds += other.TaskSeconds
	both.SpillBytes += other.SpillBytes
	both.Peak = v.Peak.Max(other.Peak)
	both.OOM = AddOOM(v.OOM, other.OOM)
	both.Caches = v.Caches || other.Caches
	both.LostEvents = v.LostEvents || other.LostEvents
	both.Writes = v.Writes || other.Writes
	both.TaskPeakBytes = max(v.TaskPeakBytes, other.TaskPeakBytes)
	both.BarrierTasks = max(v.BarrierTasks, other.BarrierTasks)
	both.ShuffleBytes = max(v.ShuffleBytes, other.ShuffleBytes)
	both.StageDiskBytes = max(v.StageDiskBytes, other.StageDiskBytes)
	both.LostExecutors += other.LostExecutors
	both.Profile, both.demand, both.longPauses = nil, nil, nil
	profiled := v.Profile != nil && other.Profile != nil
	if profiled && v.Profile.Slots == other.Profile.Slots {
		both.Profile, both.replays = v.Profile.Then(other.Profile), new(sync.Map)
	}
	return &both
}

// AddOOM adds two counts of out-of-memory errors.
func AddOOM(a, b model.OOMCounts) model.OOMCounts {
	return model.OOMCounts{Heap: a.Heap + b.Heap, Container: a.Container + b.Container, Python: a.Python + b.Python, OffHeap: a.OffHeap + b.OffHeap, GPU: a.GPU + b.GPU}
}
