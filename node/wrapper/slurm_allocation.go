package wrapper

import (
	"strings"

	"github.com/karasu-project/karasu/node/platform/slurm"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Without a search, tuning counts nodes. It resizes neither a job that states no number of nodes nor a single process.
// Such a job reports what Slurm has allocated to it, which prices its run. Package tuning has the daemon's part.

// explainLackOfNodes words the answer for a job without a size, and returns the obstacle that the user should read.
func (c *slurmCommand) explainLackOfNodes(answer *karasuv1.BeginRunResponse, obstacle string) string {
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

// addAllocation states what a job that is never resized has got, as the only size that its command can have.
// As the run's configuration, it would become the job's baseline.
func (c *slurmCommand) addAllocation(run *karasuv1.FinishRunRequest, end Ending) {
	r := run.GetRun()
	hasNoSize := run.GetConfiguration() == nil
	isOwnProcess := run.GetOnBaseline() && c.mustNotGrow(r.GetBaseline())
	isSizedByKarasu := c.site.sizing != nil || r.GetVaryMachineType()
	isNeverResized := !isSizedByKarasu && (hasNoSize || isOwnProcess)
	hasOneKindOfNode := end.hasAllocation() && !end.Slurm.Node.Mixed
	if !isNeverResized || !hasOneKindOfNode {
		return
	}
	machineType, size := c.sizeOfAllocation(end.Slurm)
	if node, _ := c.site.nodeOf(machineType); node.Name != "" { // only a search adds a kind of node to the catalog
		r.PossibleSizes = &karasuv1.PossibleSizes{MachineType: machineType, ScaleOuts: []uint32{uint32(size)}}
	}
}

// sizeOfAllocation counts whole nodes if the job has filled them, and otherwise its tasks.
func (c *slurmCommand) sizeOfAllocation(got *slurm.Record) (machineType string, size int) {
	node := c.site.nodeIn(got, got.GPUs > 0)
	partOf := func(parts int) catalog.Part {
		return catalog.Part{Node: node.Name, CPUs: got.CPUs / parts, GPUs: got.GPUs / parts}
	}
	// A later search would keep whole nodes as the unit, although the script may be unable to reach a second one.
	hasGPUsOfOneNode := got.GPUs > 0 && got.Nodes == 1
	if partOf(got.Nodes).Fills(node.VCPUs, node.GPUs) && !hasGPUsOfOneNode {
		return node.Name, got.Nodes
	}
	size = got.Nodes
	if tasks := c.own.Tasks(); tasks > size && got.CPUs%tasks == 0 && got.GPUs%tasks == 0 {
		size = tasks
	}
	return partOf(size).MachineType(), size
}
