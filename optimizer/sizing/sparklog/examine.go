package sparklog

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// sessionTimeouts are the settings that end idle sessions, by the start of their names. Kyuubi's engine
// then waits for kyuubi.session.engine.idle.timeout, 30 minutes by default.
var sessionTimeouts = map[string]SessionTimeout{
	"livy-session-": {Setting: "livy.server.session.timeout"},
	"kyuubi_":       {Setting: "kyuubi.session.idle.timeout", LingerSeconds: 1800},
}

// Examine returns nil for frameworks other than Spark, whose tasks do not queue for the
// slots of long-lived executors.
func Examine(e *model.Execution) *Log {
	if e.Framework != "spark" {
		return nil
	}
	v := &Log{Cluster: e.Cluster, Failure: failureOf(e)}
	v.readApplication(e)
	v.readExecutors(e)
	v.readMemory(e)
	v.readStages(e)
	v.readProfile(e)
	v.Limits, v.LongestStages = limits(e, v), longestStages(e)
	return v
}

// count returns a property that counts something; 0 if it is unset or invalid.
func count(e *model.Execution, key string) int {
	n, err := strconv.Atoi(e.Properties[key])
	if err != nil {
		return 0
	}
	return max(n, 0)
}

func (v *Log) readApplication(e *model.Execution) {
	major, minor := 3, 5 // Databricks logs may lack a version
	_, _ = fmt.Sscanf(e.Version, "%d.%d", &major, &minor)
	v.Version = float64(100*major+minor) / 100
	v.Trace = job.TraceOf(e)
	v.Trail = trailOf(e)
	v.Wrapped = e.Properties["spark.karasu.run"] != ""
	v.Python = e.RunsPython
	v.Streaming = e.Class == model.ClassStreaming
	v.Interactive = e.IsSession()
	for prefix, timeout := range sessionTimeouts {
		if strings.HasPrefix(e.Name, prefix) {
			v.SessionTimeout = timeout
		}
	}
	v.Truncated, v.LostEvents = e.Quality.Truncated, e.LostEvents()
}

func (v *Log) readExecutors(e *model.Execution) {
	v.MinExecutors = cmp.Or(count(e, "spark.databricks.clusterUsageTags.clusterMinWorkers"), count(e, "spark.dynamicAllocation.minExecutors"))
	v.MaxExecutors = count(e, "spark.dynamicAllocation.maxExecutors")
	v.InitialExecutors = count(e, "spark.dynamicAllocation.initialExecutors")
	v.Instances = count(e, "spark.executor.instances")
	v.GPUs = count(e, "spark.executor.resource.gpu.amount") > 0
	v.MixedExecutors = slices.ContainsFunc(e.Executors, func(x model.Executor) bool { return x.Cores > 0 && x.Cores != e.Cluster.ExecutorCores })
	v.LostExecutors = lostExecutors(e)
	v.SlotsPerCore = 1 / float64(scaling.TaskCPUs(e))
	if cores := e.Cluster.ExecutorCores; cores > 0 {
		v.SlotsPerCore = float64(scaling.ExecutorSlots(e, cores)) / float64(cores)
	}
	v.Shuffle = shuffleOf(e)
	v.Allocator = allocatorOf(e, v)
	if e.Cluster.DynamicAllocation {
		v.timeAt = timeByExecutors(e)
	}
}

func (v *Log) readMemory(e *model.Execution) {
	v.Peak, v.OOM, v.Caches = e.PeakMemory, e.OOM, e.Caches
	v.InitialHeap, v.DriverBytes = e.InitialHeapBytes, e.DriverContainerBytes
	v.TaskPeakBytes, v.SpillBytes = e.Tasks.PeakExecutionBytesPerTask.Max, e.Tasks.SpillDiskBytes
	if e.Tasks.GCSeconds >= params.MinGCSeconds {
		v.GCShare = e.Tasks.GCFraction()
	}
	v.MemoryFraction, v.OverheadFactor = defaultMemoryFraction, defaultOverheadFactor
	fraction, err := strconv.ParseFloat(e.Properties["spark.memory.fraction"], 64)
	if err == nil && fraction >= 0.01 && fraction <= 1 {
		v.MemoryFraction = fraction
	}
	requested := e.Cluster.ExecutorMemory
	for key, value := range e.Properties {
		if !strings.HasSuffix(key, ".memoryOverheadFactor") || requested.HeapBytes == 0 {
			continue
		}
		if factor, err := strconv.ParseFloat(value, 64); err == nil && factor > 0 {
			v.OverheadFactor = max(v.OverheadFactor, min(factor, requested.OverheadBytes/requested.HeapBytes))
		}
	}
}

func (v *Log) readStages(e *model.Execution) {
	v.TaskSeconds, v.BarrierTasks, v.DiskBytes = e.Tasks.Seconds, e.BarrierTasks, e.DiskBytes
	for _, s := range cmp.Or(e.Graph, &model.StageGraph{}).Stages {
		v.StageDiskBytes = max(v.StageDiskBytes, s.ShuffleReadBytes+s.ShuffleWriteBytes+s.SpillDiskBytes)
		v.CachesMetadata = v.CachesMetadata || s.Cache == model.MetadataCache
		if s.Outcome == model.OK {
			v.Stages++
			v.Writes = v.Writes || s.OutputBytes > 0
		}
	}
	v.ShuffleBytes = max(e.Tasks.ShuffleWriteBytes, v.StageDiskBytes)
}

func (v *Log) readProfile(e *model.Execution) {
	p, err := scaling.FromExecution(e)
	if err != nil || e.Outcome != model.OK || !complete(e) {
		return
	}
	v.Profile, v.replays = p, new(sync.Map)
	v.readDemand(e)
	mergedByEMR := v.MixedExecutors && e.Cluster.Platform == "emr"
	if cores := count(e, "spark.executor.cores"); mergedByEMR && cores > 0 {
		v.UnitExecutors = p.Slots / v.SlotsPerCore / float64(cores)
	}
	if held := e.Cluster.CoreSeconds * v.SlotsPerCore; held > 0 {
		v.IdleShare = new(max(0, 1-e.Tasks.Seconds/held))
	}
}

// complete reports whether the log has the work that the application did. Missing stages
// or dropped task events would look like idle executors.
func complete(e *model.Execution) bool {
	if q := e.Quality; q.Cut || q.Compacted || q.Truncated || e.LostEvents() {
		return false
	}
	return slices.ContainsFunc(e.Graph.Stages, func(s model.Stage) bool { return s.Outcome == model.OK && s.Attempt == 0 && s.TaskSeconds > 0 })
}
