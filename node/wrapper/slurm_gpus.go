package wrapper

import (
	"cmp"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform/slurm"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// In a partition with several types of GPU, each is a machine type, and a run counts for the one that it got.
// Nothing in this file changes the type that a job asks for; only a comparison does (slurm_gpu_comparison.go).

// withGPUs returns those nodes of a partition that have a type of GPU, if they are a machine type, and else the partition.
func (s Site) withGPUs(p catalog.Partition, gpuType string) catalog.Partition {
	if nodes, isMachineType := s.partition(catalog.GPUNodeName(p.Name, gpuType)); isMachineType && nodes.Parent == p.Name {
		return nodes
	}
	return p
}

// ownNode returns the job's first partition, or those of its nodes that have the type of GPU that the job names.
func (c *slurmCommand) ownNode() (_ catalog.Partition, isMachineType bool) {
	p, isMachineType := c.site.partition(firstPartition(c.own))
	return c.site.withGPUs(p, c.own.OnlyGPUType()), isMachineType
}

// gpuNodeIn returns the nodes whose GPUs a job had, if its partition has types of GPU. They are the whole partition if
// it has only one, or if the job's type is unknown.
func (s Site) gpuNodeIn(r *slurm.Record) (_ catalog.Partition, hasTypes bool) {
	p, isMachineType := s.partition(r.Partition)
	if !isMachineType || r.Partition == "" || p.GPUType == "" && !p.SeveralGPUTypes {
		return catalog.Partition{}, false
	}
	// Nodes with one type may have hosts of several sizes. The largest jobs of those are a kind of their own.
	nodes := s.withGPUs(p, r.GPUModel)
	if fits := r.CPUs <= r.Nodes*nodes.VCPUs && r.GPUs <= r.Nodes*nodes.GPUs; fits {
		return nodes, true
	}
	return p, true
}

// gpuNodes returns the machine types among which Slurm chooses the job's model of GPU, or nil if it has no such choice.
func (c *slurmCommand) gpuNodes() (names []string) {
	own, isMachineType := c.site.partition(firstPartition(c.own))
	leavesTypeOpen := c.own.AsksForGPUs() && len(c.own.GPUTypes()) == 0
	if !isMachineType || !leavesTypeOpen || c.hasType() || c.site.sizing.comparesGPUs() {
		return nil
	}
	partitions := []string{own.Name}
	if listed := c.own.Partitions(); len(listed) > 1 && !c.site.hasOtherNodes(listed, own) { // see [slurmCommand.placed]
		partitions = listed
	}
	var types []string
	for _, p := range c.site.Cluster.Partitions {
		_, isMachineType := c.site.partition(p.Name)
		if isMachineType && p.GPUType != "" && slices.Contains(partitions, slurm.PartitionOf(p)) {
			names, types = append(names, p.Name), append(types, p.GPUType)
		}
	}
	if isOneType := len(slices.Compact(types)) <= 1 && !own.SeveralGPUTypes; isOneType {
		return nil
	}
	return names
}

// hasOtherNodes reports whether some of the listed partitions differ from one in their numbers of CPUs or GPUs.
func (s Site) hasOtherNodes(listed []string, p catalog.Partition) bool {
	alike := s.partitionsLike(p)
	return slices.ContainsFunc(listed, func(name string) bool { return !slices.Contains(alike, name) })
}

// gpuNodeOfRun returns the machine type of the nodes whose GPUs a run on some machine type got, or "" if that says
// nothing new: the job has no GPUs, the user's placeholder decides, or its partition has the model that was expected.
func (c *slurmCommand) gpuNodeOfRun(end Ending, machineType string) string {
	if !end.hasAllocation() || !c.own.AsksForGPUs() || c.hasType() {
		return ""
	}
	got, hasTypes := c.site.gpuNodeIn(end.Slurm)
	expected, _ := c.site.nodeOf(machineType)
	isOfMixedPartition := got.Parent != "" || got.SeveralGPUTypes
	hasOtherModel := expected.GPUType != "" && expected.GPUType != got.GPUType
	if !hasTypes || !isOfMixedPartition && !hasOtherModel {
		return ""
	}
	return got.Name
}

// OnOtherGPUs returns the machine type that a trial had, if Slurm gave it another model of GPU than its size has, and else "".
func (l *Launcher) OnOtherGPUs(end Ending, asked model.Configuration) string {
	c, onSlurm := l.command.(*slurmCommand)
	if !onSlurm {
		return ""
	}
	expected, _ := c.site.nodeOf(asked.MachineType)
	name := c.gpuNodeOfRun(end, asked.MachineType)
	machineType := catalog.OnNode(asked.MachineType, name)
	got, _ := c.site.nodeOf(machineType)
	if name == "" || expected.GPUType == "" || got.Name == "" || got.GPUType == expected.GPUType {
		return ""
	}
	return machineType
}

// GPUNodes returns the machine types among which Slurm chooses a job's model of GPU, or nil if it has no such choice.
func (l *Launcher) GPUNodes() []string {
	if c, onSlurm := l.command.(*slurmCommand); onSlurm {
		return c.gpuNodes()
	}
	return nil
}

// inPartition returns a machine type as it is named without its type of GPU, which is what a script can pass to sbatch.
func inPartition(machineType string, node catalog.Partition) string {
	if node.Parent == "" || !strings.EqualFold(catalog.NodeOf(machineType), node.Name) {
		return machineType
	}
	return catalog.OnNode(machineType, node.Parent)
}

// asksForSearchedGPUs reports whether a script's present sizing differs from that of its search only by a type of GPU
// which the search had anyway. A search from before types were told apart is taken to have had any.
func (s *sizing) asksForSearchedGPUs(now *sizing) bool {
	if now.Node.Parent == "" || inPartition(now.Asked, now.Node) != s.Asked {
		return false
	}
	return !s.comparesGPUs() && cmp.Or(s.Node.GPUType, now.Node.GPUType) == now.Node.GPUType
}
