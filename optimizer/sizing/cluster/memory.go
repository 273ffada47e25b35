package cluster

import (
	"cmp"
	"math"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

const (
	mibPerGiB = 1024
	// Spark adds a tenth of the heap as overhead, and at least 384 MiB.
	sparkOverheadFactor, minOverheadMiB = 0.1, 384
	// emrOverheadFactor is EMR's default since release 5.22.0.
	emrOverheadFactor = 0.1875
	// minExecutorGiB holds Spark's smallest heap with its overhead.
	minExecutorGiB = 1
)

// Neighbour is something that takes memory on a node beside an executor.
type Neighbour struct {
	Name string
	GiB  float64
}

var (
	// applicationMaster has a heap of 512 MiB in client mode, and the minimum overhead. Without
	// capacity for it, a cluster of N nodes starts only N-1 executors.
	applicationMaster = Neighbour{"YARN's application master", 1}
	// The requests of daemonSets differ between clusters, so this is an assumption.
	daemonSets = Neighbour{"DaemonSets", 0.5}
)

// Grant returns the cores and memory that a node gives to containers. It is a lower bound, given the
// platform's default settings.
func (p Platform) Grant(m catalog.MachineType) model.Resources {
	if p.grant == nil {
		return assumedGrant(m)
	}
	return p.grant(m)
}

// NodeExecutor returns the largest executor that fits a node, or false if none does.
func (p Platform) NodeExecutor(m catalog.MachineType) (model.ExecutorShape, bool) {
	granted := p.Grant(m)
	shape := model.ExecutorShape{Cores: int(granted.VCPUs), MemoryGiB: granted.MemoryGiB - p.Neighbour.GiB}
	return shape, shape.Cores >= 1 && shape.MemoryGiB >= minExecutorGiB
}

// SplitMemory divides an executor's memory into heap and overhead, in the platform's default proportion.
func (p Platform) SplitMemory(s model.ExecutorShape) (heapMiB, overheadMiB int) {
	total := math.Floor(s.MemoryGiB * mibPerGiB)
	proportional := math.Floor(total / (1 + cmp.Or(p.overheadFactor, sparkOverheadFactor)))
	heap := min(proportional, max(total-minOverheadMiB, math.Floor(total/2)))
	return int(heap), int(total - heap)
}

// assumedGrant leaves one core and a quarter of the memory to the system. Dataproc's YARN gets 80%.
func assumedGrant(m catalog.MachineType) model.Resources {
	return model.Resources{VCPUs: max(m.VCPUs-1, 1), MemoryGiB: 0.75 * m.MemoryGiB}
}

// emrGrant is at most yarn.nodemanager.resource.memory-mb under "Task configuration" in EMR's release
// guide. Each share is that of the type which gets the least in its range of memory.
func emrGrant(m catalog.MachineType) model.Resources {
	var share float64
	switch {
	case m.Name == "m5zn.2xlarge": // the guide gives it the memory of an m5zn.xlarge
		share = 0.35
	case m.MemoryGiB < 7:
		share = 0.46 // c4.large
	case m.MemoryGiB <= 8:
		share = 0.66 // m1.large
	case m.MemoryGiB < 60:
		share = 0.70 // m5zn.xlarge
	default:
		share = 0.82 // m6g.4xlarge
	}
	granted := assumedGrant(m)
	granted.MemoryGiB = share * m.MemoryGiB
	return granted
}

// databricksGrant is the formula in Databricks' article "Apache Spark UI shows less than total node memory".
func databricksGrant(m catalog.MachineType) model.Resources {
	const servicesGiB = 4800.0 / mibPerGiB
	return model.Resources{VCPUs: m.VCPUs, MemoryGiB: max(0.8*(0.97*m.MemoryGiB-servicesGiB), 0)}
}

// kubernetesGrant is at most a node's allocatable resources on EKS, GKE and AKS. On small nodes, AKS
// reserves the most. On large ones, the others reserve less than [assumedGrant] does.
func kubernetesGrant(m catalog.MachineType) model.Resources {
	const (
		// visibleShare is what the hypervisor and the kernel leave, as Karpenter assumes.
		visibleShare = 0.925
		// AKS reserves 20 MB for each of up to 250 pods and 50 MB more, but at most a quarter.
		maxReservedGiB = (20*250 + 50.0) / mibPerGiB
		evictionGiB    = 100.0 / mibPerGiB
		// AKS reserves 100 millicores and 10 per core. DaemonSets are assumed to request 200.
		reservedCores, reservedPerCore = 0.3, 0.01
	)
	allocatable := visibleShare*m.MemoryGiB - min(m.MemoryGiB/4, maxReservedGiB) - evictionGiB
	return model.Resources{
		VCPUs:     math.Floor(m.VCPUs - reservedCores - reservedPerCore*m.VCPUs),
		MemoryGiB: min(allocatable, assumedGrant(m).MemoryGiB),
	}
}
