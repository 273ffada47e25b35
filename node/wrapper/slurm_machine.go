package wrapper

import (
	"cmp"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform/slurm"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// The machine of a Slurm job is what the job got. What sinfo says of its partition only starts the search.

const (
	// unnamedPartition stands for the partition of a job that names none, on a cluster that shows no default.
	unnamedPartition = "default"
	// assumedGiBPerCPU and assumedMaxSize describe the machines of a site that hides its nodes and does not allocate memory.
	assumedGiBPerCPU, assumedMaxSize = 2, 1024
)

// place makes some of a node the sizing's unit. If the node is hidden, the unit is a machine type of its own.
func (s *sizing) place(node catalog.Partition, unit catalog.Part) {
	s.Node, s.MachineType, unit.Node = node, node.Name, node.Name
	switch {
	case node.VCPUs == 0:
		s.MachineType = slurm.KindName(node.Name, unit.CPUs, unit.GPUs)
		s.Layout.CPUs, s.Layout.GPUs = unit.CPUs, unit.GPUs
	case s.Layout.Unit == slurm.Node && unit.Fills(node.VCPUs, node.GPUs):
	case unit.CPUs > 0 && unit.PerNode(node.VCPUs, node.GPUs) > 0: // otherwise the job will get other nodes
		s.MachineType = unit.MachineType()
	}
}

// NodeType returns the node that the machine type of a Slurm job is based on, if that is none of the cluster's partitions.
func (l *Launcher) NodeType() (_ catalog.Partition, isNew bool) {
	s := l.job.Site.sizing
	if s == nil || s.Node.Name == "" {
		return catalog.Partition{}, false
	}
	_, unknown := l.job.Site.Catalog.Lookup(l.job.Site.Infrastructure, s.MachineType)
	if s.Node.VCPUs > 0 {
		return s.Node, unknown != nil
	}
	unit := catalog.Partition{Name: s.MachineType, VCPUs: s.Layout.CPUs, GPUs: s.Layout.GPUs, MinNodes: 1, MaxNodes: assumedMaxSize}
	unit.MemoryGiB = cmp.Or(s.Node.MemoryGiB, float64(assumedGiBPerCPU*unit.VCPUs))
	return unit, unknown != nil || s.Node.MemoryGiB > 0
}

// allocated returns the sizing that describes what a job got, in the unit of a layout.
func (c *slurmCommand) allocated(r *slurm.Record, layout slurm.Layout, size int) *sizing {
	node := c.site.nodeIn(r, layout.GPUs > 0)
	got := &sizing{Layout: layout}
	if onNode, err := c.layoutOn(layout.Unit, node); err == nil && node.VCPUs > 0 {
		got.Layout = onNode
	}
	unit := catalog.Part{CPUs: got.Layout.CPUs, GPUs: got.Layout.GPUs}
	gotMoreCores := r.CPUs/size > unit.CPUs*max(node.Threads, 1)
	if got.Layout.SiteChoosesCPUs && !got.Layout.HoldsNodes && gotMoreCores {
		unit.CPUs = r.CPUs / size
	}
	if layout.Unit == slurm.Node {
		unit = catalog.Part{CPUs: r.CPUs / r.Nodes, GPUs: cmp.Or(unit.GPUs, r.GPUs/r.Nodes)}
	}
	if node.VCPUs == 0 {
		node.MemoryGiB = r.MemoryGiB / float64(size)
	}
	got.place(node, unit)
	return got
}

// nodeIn returns the kind of node that a job had. GPUs that it did not ask for make no other kind.
func (s Site) nodeIn(r *slurm.Record, usesGPUs bool) catalog.Partition {
	if nodes, _ := s.gpuNodeIn(r); usesGPUs && nodes.Parent != "" {
		return nodes
	}
	usual, _ := s.partition(r.Partition)
	kind := r.Node
	switch {
	case kind.VCPUs == 0:
		usual.Name = r.Partition
		return usual
	case kind.Alike(usual), kind.VCPUs == usual.VCPUs && usual.GPUs == 0 && !usesGPUs:
		return usual
	}
	kind.Name, kind.Default, kind.Mixed = slurm.KindName(r.Partition, kind.VCPUs, kind.GPUs), false, false
	kind.Exclusive = kind.Exclusive || usual.Exclusive
	kind.MinNodes, kind.MaxNodes = max(usual.MinNodes, 1), cmp.Or(usual.MaxNodes, assumedMaxSize)
	return kind
}

func (e Ending) hasAllocation() bool { return e.Slurm != nil && e.Slurm.CPUs > 0 && e.Slurm.Nodes > 0 }

// AsAllocated returns the launcher with the machine type that a search's first trial got, or nil if the
// machine type is settled. The caller must add [Launcher.NodeType] to the catalog.
func (l *Launcher) AsAllocated(end Ending, size int) (*Launcher, error) {
	c, onSlurm := l.command.(*slurmCommand)
	site := l.job.Site
	if !onSlurm || !l.Provisional() || !end.hasAllocation() {
		return nil, nil
	}
	got := c.allocated(end.Slurm, site.sizing.Layout, size)
	if _, unknown := site.Catalog.Lookup(site.Infrastructure, got.MachineType); unknown != nil && !site.Extensible {
		return nil, nil // the trial's run gets a doubt instead
	}
	if site.sizing.Partition == end.Slurm.Partition {
		got.Partition = end.Slurm.Partition
	}
	got.Asked, got.Inferred, got.OwnPartitions = site.sizing.Asked, site.sizing.Inferred, site.sizing.OwnPartitions
	got.WithinNode, got.HasPlaceholder = site.sizing.WithinNode, site.sizing.HasPlaceholder
	got.Ranks = site.sizing.Ranks
	site.sizing = got
	return l.At(site)
}

// Doubt returns why a trial may not count for its configuration, if there is a reason.
func (l *Launcher) Doubt(end Ending, asked model.Configuration) model.Doubt {
	if l.HidesSlurm && !l.Trusted() && end.StatedSeconds == 0 {
		return model.Doubt{Reason: model.DoubtQueueInRuntime}
	}
	c, onSlurm := l.command.(*slurmCommand)
	if !onSlurm || !end.hasAllocation() {
		return model.Doubt{}
	}
	got := c.allocated(end.Slurm, c.layoutFor(asked.MachineType), asked.ScaleOut)
	node, part := c.site.nodeOf(asked.MachineType)
	_, isPartition := c.site.partition(slurm.PartitionOf(node))
	cpus := end.Slurm.CPUs / asked.ScaleOut
	isLargerHiddenNode := got.Node.VCPUs == 0 && c.site.Extensible && cpus > node.VCPUs
	gotLess := got.MachineType != got.Node.Name && cpus < cmp.Or(part.CPUs, node.VCPUs)
	gotMore := got.Layout.Unit == slurm.Node && part.CPUs > 0 && cpus > part.CPUs
	switch {
	case end.Slurm.Node.Mixed && (node.Parent == "" || end.Slurm.GPUModel != node.GPUType):
		return model.Doubt{Reason: model.DoubtMixedNodes}
	case strings.EqualFold(got.MachineType, asked.MachineType):
	case isPartition && !node.Alike(got.Node), isLargerHiddenNode:
		return model.Doubt{Reason: model.DoubtOtherNode, Subject: asked.MachineType, Other: got.MachineType}
	case gotLess, gotMore:
		return model.Doubt{Reason: model.DoubtOtherCPUs, Subject: asked.MachineType, Count: cpus}
	}
	if got.Layout.Unit == slurm.Task && !l.Provisional() { // the trial asked for the CPUs of its machine type, and not of the script
		got.Layout.CPUs = cmp.Or(part.CPUs, got.Layout.CPUs)
	}
	return doubtOfAddedCPUs(end.Slurm, got.Layout, asked.ScaleOut)
}
