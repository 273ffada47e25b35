package years

import (
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/karasu-project/karasu/model"
)

// eventLog returns what Karasu would read from the Spark event log of a run.
func (y *Year) eventLog(runID string, o *Outcome, c course) model.Execution {
	memory := model.MemoryRequest{HeapBytes: o.HeapGiB * gib, OverheadBytes: overheadGiB * gib}
	executorBytes := memory.HeapBytes + memory.OverheadBytes
	x := model.Execution{
		Origin: "spark/" + runID + "/1", Framework: "spark", Version: "3.5.3", ApplicationID: runID, Name: JobName, Algorithm: Algorithm,
		Properties: y.properties(runID, o.Size), Start: o.Start, End: o.Start.Add(duration(c.seconds) + time.Millisecond),
		Outcome: model.OK, Jobs: 1, InputBytes: usualInput * o.Load, Graph: &model.StageGraph{Stages: stagesOf(c, o.Load)},
		PeakMemory: model.MemoryPeak{HeapBytes: min(o.HeapGiB, y.heapNeeded(o.Work)) * gib},
	}
	lifetimes := c.lifetimes(y.Mode == Dynamic)
	x.Cluster = model.Cluster{
		Manager: "yarn", Hosts: len(lifetimes), MaxExecutors: len(lifetimes), DynamicAllocation: y.Mode == Dynamic,
		ExecutorCores: slotsPerNode, ExecutorMemoryBytes: executorBytes, ExecutorMemory: memory, HostCores: slotsPerNode, HostMemoryBytes: executorBytes,
	}
	for i, seconds := range lifetimes {
		x.Cluster.CoreSeconds += slotsPerNode * seconds
		x.Executors = append(x.Executors, model.Executor{
			ID: strconv.Itoa(i + 1), Cores: slotsPerNode, MemoryBytes: executorBytes, RemovedSeconds: seconds, Removed: seconds < c.seconds, Peak: x.PeakMemory,
		})
	}
	for _, s := range x.Graph.Stages {
		x.Tasks.Count += s.Tasks
		x.Tasks.Seconds += s.TaskSeconds
		x.Tasks.RunSeconds += s.RunSeconds
		x.Tasks.CPUSeconds += s.CPUSeconds
		x.Tasks.OutputBytes += s.OutputBytes
		x.Tasks.SpillDiskBytes += s.SpillDiskBytes
	}
	if o.Failed() {
		markFailure(&x, o)
	}
	return x
}

func (y *Year) properties(runID string, s Size) map[string]string {
	p := map[string]string{
		"spark.app.name": JobName, "spark.master": "yarn", "spark.karasu.job": JobName, "spark.karasu.run": runID,
		"spark.executor.cores": strconv.Itoa(slotsPerNode), "spark.executor.memory": fmt.Sprintf("%.0fm", math.Round(1024*s.HeapGiB)),
		"spark.executor.memoryOverhead": fmt.Sprintf("%dg", overheadGiB),
	}
	if y.Mode != Dynamic {
		p["spark.executor.instances"] = strconv.Itoa(s.Nodes)
		return p
	}
	p["spark.dynamicAllocation.enabled"], p["spark.shuffle.service.enabled"] = "true", "true"
	p["spark.dynamicAllocation.maxExecutors"] = strconv.Itoa(s.Nodes)
	return p
}

func stagesOf(c course, load float64) []model.Stage {
	logged := func(id int, name string, s stage, start float64) model.Stage {
		work := float64(s.tasks) * s.taskSeconds
		return model.Stage{
			ID: id, Name: name, Outcome: model.OK, Tasks: s.tasks, Finished: s.tasks, StartSeconds: start, EndSeconds: start + s.seconds,
			TaskSeconds: work, RunSeconds: work, CPUSeconds: 0.9 * work, MaxTaskSeconds: s.taskSeconds,
		}
	}
	scan, write := logged(0, "scan", c.wide, 0), logged(1, "write", c.narrow, c.wide.seconds)
	scan.InputBytes, scan.ShuffleWriteBytes = usualInput*load, gib*load
	write.Parents, write.ShuffleReadBytes, write.OutputBytes = []int{0}, gib*load, gib*load
	if c.spills {
		scan.SpillDiskBytes = scan.InputBytes
	}
	return []model.Stage{scan, write}
}

func markFailure(x *model.Execution, o *Outcome) {
	x.Outcome, x.FailedJobs, x.Tasks.Failed, x.Graph.Stages[1].Outcome = model.Failed, 1, 4, model.Failed
	switch {
	case o.OutOfMemory:
		x.OOM.Heap, x.Failure = 1, "java.lang.OutOfMemoryError"
	case o.Trouble == Preemption:
		x.Executors[0].Reason = "Container was preempted"
	default:
		x.Failure = "java.sql.SQLException"
	}
}

func duration(seconds float64) time.Duration { return time.Duration(seconds * float64(time.Second)) }
