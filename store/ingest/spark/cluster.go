package spark

import (
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/internal/sparkcluster"
)

// cluster sums up the executors.
func (p *Parser) cluster(list []model.Executor) model.Cluster {
	c := model.Cluster{Manager: p.env.manager(), Platform: p.env.platform(p.version)}
	switch {
	case c.Manager != "":
	case p.local():
		c.Manager = "local"
	case strings.HasPrefix(p.app.ID, "application_"): // ids of YARN
		c.Manager = "yarn"
	}
	c.MachineType, c.DriverMachineType = p.env.machineTypes()
	c.DynamicAllocation, c.Spot = p.env.dynamic() && c.Manager != "local", p.env.spot
	for _, x := range list {
		c.ExecutorCores = max(c.ExecutorCores, x.Cores)
		c.ExecutorMemoryBytes = max(c.ExecutorMemoryBytes, x.MemoryBytes)
		c.CoreSeconds += float64(x.Cores) * (x.RemovedSeconds - x.AddedSeconds)
	}
	sparkcluster.Count(list, &c)
	return c
}

// noExecutor is the [model.Execution.Failure] of an application that was stopped while it waited for its first executor.
const noExecutor = "the cluster granted no executor"

// describeRequest gives an application that got no executor, and failed or ran no job, the size of those that it asked for.
func (p *Parser) describeRequest(e *model.Execution, notes map[string]int) {
	driverOnly := e.Outcome == model.OK && e.Jobs == 0
	if e.Outcome != model.Failed && !driverOnly || len(e.Executors) > 0 || p.local() {
		return
	}
	if driverOnly {
		notes[sparkcluster.DriverOnly] = 1
	}
	requested := Requested(e.Properties)
	e.Cluster.ExecutorCores, e.Cluster.ExecutorMemory = min(requested.ExecutorCores, maxCores), p.memory(0)
	e.Cluster.ExecutorMemoryBytes = e.Cluster.ExecutorMemory.TotalBytes()
	if wasWaiting := e.Jobs > 0 && (e.Failure == "" || e.Failure == cancellation); wasWaiting {
		e.Failure = noExecutor
	}
}
