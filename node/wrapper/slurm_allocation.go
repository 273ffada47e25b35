package wrapper

import (
	"strings"

	"github.com/karasu-project/karasu/node/internal/platforms/slurm"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Without a search, tuning counts nodes. It resizes neither a job that states no number of nodes nor a single process,
// so the size of such a job is what Slurm has allocated to it. Package tuning has the daemon's part.

// allocationIn returns an answer's baseline if that is the part which the job has got of the one node that it asks for.
func allocationIn(r *karasuv1.BeginRunRequest, answer *karasuv1.BeginRunResponse) (_ catalog.Part, isAllocation bool) {
	baseline := answer.GetBaseline()
	part, isPart := catalog.ParsePart(baseline.GetMachineType())
	isOfOwnNode := isPart && baseline.GetScaleOut() == 1 && part.Node == r.GetBaseline().GetMachineType()
	return part, isOfOwnNode && !answer.GetBaselineFromSearch()
}

// adopt takes from an answer what its sizes mean, and returns the obstacle that the user should read.
func (c *slurmCommand) adopt(r *karasuv1.BeginRunRequest, answer *karasuv1.BeginRunResponse, obstacle string) string {
	if part, isAllocation := allocationIn(r, answer); isAllocation {
		c.allocatedPart = part
	}
	if lacksNodes := answer.GetBaseline() == nil && c.own.Nodes() == 0; !lacksNodes {
		return obstacle
	}
	// The remedy for a total of tasks or GPUs would leave the job without a size all the same.
	if unscalable := c.own.Unscalable(); unscalable != nil && obstacle == unscalable.Error() {
		return slurm.RunsAsWritten
	}
	// Before the job's first report, the daemon does not know that it is on Slurm.
	if answer.GetState() == string(search.TuningBaseline) && !strings.Contains(answer.GetReason(), slurm.RunsAsWritten) {
		answer.Reason = slurm.RunsAsWritten
	}
	return obstacle
}

// inNodes replaces the part that a single process has got of its node by that node, which is what its options count.
func (c *slurmCommand) inNodes(machineType string) string {
	if part := c.allocatedPart; part.CPUs > 0 && machineType == part.MachineType() {
		return part.Node
	}
	return machineType
}

// addAllocation states what a job that is never resized has got, as the only size that its command can have.
// An older daemon does nothing with that, whereas it would begin to tune a job from a reported configuration.
func (c *slurmCommand) addAllocation(run *karasuv1.FinishRunRequest, end Ending) {
	r := run.GetRun()
	hasNoSize := run.GetConfiguration() == nil
	isOwnProcess := run.GetOnBaseline() && c.mustNotGrow(r.GetBaseline())
	isSizedByKarasu := c.site.sizing != nil || r.GetVaryMachineType()
	isNeverResized := !isSizedByKarasu && (hasNoSize || isOwnProcess)
	hasOneKindOfNode := end.hasAllocation() && !end.Slurm.Node.Mixed
	if !isNeverResized || c.asWritten || !hasOneKindOfNode {
		return
	}
	machineType, size := c.sizeOfAllocation(end.Slurm)
	if node, _ := c.site.nodeOf(machineType); node.Name != "" { // only a search adds a kind of node to the catalog
		r.PossibleSizes = &karasuv1.PossibleSizes{MachineType: machineType, ScaleOuts: []uint32{uint32(size)}}
	}
}

// sizeOfAllocation counts whole nodes if the job has filled them, and otherwise its tasks. The options that
// recommend prints for a part of a node have one task on each, so they are then those of the job.
func (c *slurmCommand) sizeOfAllocation(got *slurm.Record) (machineType string, size int) {
	node := c.site.nodeIn(got, got.GPUs > 0)
	partOf := func(parts int) catalog.Part {
		return catalog.Part{Node: node.Name, CPUs: got.CPUs / parts, GPUs: got.GPUs / parts}
	}
	// A later search would keep whole nodes as the unit, although the script may be unable to reach a second one.
	hasGPUsOfOneNode := got.GPUs > 0 && got.Nodes == 1
	if slurm.Fills(partOf(got.Nodes), node) && !hasGPUsOfOneNode {
		return node.Name, got.Nodes
	}
	size = got.Nodes
	if tasks := c.own.Tasks(); tasks > size && got.CPUs%tasks == 0 && got.GPUs%tasks == 0 {
		size = tasks
	}
	return partOf(size).MachineType(), size
}
