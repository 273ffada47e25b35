package allocation

import (
	"cmp"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// A table counts cores, ranks or GPUs. Cores and GPUs follow the rules of [Sizes] like any others. This file has the
// rules for ranks, which have a [model.Allocation.Part].

// ThreadsPerCore is the number of vCPUs in a physical core, where they differ.
const ThreadsPerCore = 2

// Counting returns the allocation of a number of parts. nodes is the number that they fill, or 0.
func Counting(count int, part catalog.Part, nodes int) model.Allocation {
	a := model.Allocation{Nodes: nodes, Part: UnitOf(part.MachineType())}
	if part.GPUs > 0 {
		a.GPUs, a.ListsGPUs = count*part.GPUs, true
	} else {
		a.CPUs = count * part.CPUs
	}
	return a
}

// partOf returns the zero value for an allocation without a part.
func partOf(a model.Allocation) catalog.Part {
	if a.Part == "" {
		return catalog.Part{}
	}
	part, _ := catalog.ParsePart(anyNode + "-" + a.Part)
	return part
}

// leavesNodesUnfilled reports whether a table says that a run's ranks are no whole number of nodes.
func leavesNodesUnfilled(a model.Allocation) bool { return a.Part != "" && a.Nodes == 0 }

// withWholeNodes gives ranks that fill their nodes all of those, even if they leave some CPUs idle.
func withWholeNodes(a model.Allocation, node catalog.MachineType) model.Allocation {
	switch {
	case a.Part == "" || a.Nodes == 0:
	case a.GPUs > 0:
		a.GPUs = a.Nodes * node.GPUs
	default:
		a.CPUs = a.Nodes * int(node.VCPUs)
	}
	return a
}

// keepsLayout reports whether a part of a node counts a run's own ranks. Eight ranks of four threads are not 32 of one.
func keepsLayout(a model.Allocation, unit catalog.Part) bool {
	own := partOf(a)
	return a.Part == "" || own.GPUs == unit.GPUs && (own.GPUs > 0 || own.CPUs == unit.CPUs)
}

// sizeIn returns the number of parts that a run had, which must have their kind of resource.
func sizeIn(unit catalog.Part, a model.Allocation) model.Configuration {
	if unit.GPUs > 0 {
		return model.Configuration{MachineType: unit.MachineType(), ScaleOut: a.GPUs / unit.GPUs}
	}
	return model.Configuration{MachineType: unit.MachineType(), ScaleOut: a.CPUs / unit.CPUs}
}

// SameSize reports whether a row of a table and a stored run had the same resources, in whatever units they are counted.
func SameSize(row, stored Shape, machines *catalog.Catalog) bool {
	if row.Infrastructure != stored.Infrastructure {
		return false
	}
	if !row.Allocation.IsKnown() && !stored.Allocation.IsKnown() {
		hasSameType := row.Size.MachineType == stored.Size.MachineType || row.mostExactStandIn() == stored.mostExactStandIn()
		return hasSameType && row.Size.ScaleOut == stored.Size.ScaleOut
	}
	node := NodeOf(row, machines)
	if node.Name != NodeOf(stored, machines).Name {
		return false
	}
	if addsGPUs(row.Allocation, stored.Allocation) || addsGPUs(stored.Allocation, row.Allocation) {
		return row.Allocation.CPUs == stored.Allocation.CPUs
	}
	if ListsGPUsBesideCores(row.Allocation) && !stored.Allocation.IsKnown() { // its size may count either
		onlyCores := model.Allocation{CPUs: row.Allocation.CPUs}
		return describesAllocation(stored, row.Allocation, node) || describesAllocation(stored, onlyCores, node)
	}
	if !row.Allocation.IsKnown() {
		return row.Size == stored.Size || describesAllocation(row, stored.Allocation, node)
	}
	hasCoresBesideNodes := row.Allocation.Nodes > 0 && row.Allocation.CPUs > 0 && row.Allocation.Part == ""
	if hasOnlyNodes := stored.Size.MachineType == node.Name && !stored.Allocation.IsKnown(); hasCoresBesideNodes && hasOnlyNodes {
		return row.Allocation.Nodes == stored.Size.ScaleOut // it was read without its column of cores
	}
	// A stored size is outdated if the catalog has been corrected since, so the allocations must agree too.
	own, other := withWholeNodes(row.Allocation, node), withWholeNodes(stored.Allocation, node)
	hasOtherCPUs := own.CPUs != other.CPUs
	if own.GPUs > 0 { // a table of GPUs need not state any
		hasOtherCPUs = differ(row.Allocation.CPUs, stored.Allocation.CPUs)
	}
	hasOtherTotal := other.IsKnown() && (own.GPUs != other.GPUs || hasOtherCPUs)
	return countsAlike(row.Allocation, stored.Allocation) || !hasOtherTotal && describesAllocation(stored, row.Allocation, node)
}

// ListsGPUsBesideCores reports whether a row of a table has both.
func ListsGPUsBesideCores(a model.Allocation) bool { return !a.FromDump && a.ListsGPUs && a.CPUs > 0 }

// addsGPUs reports whether a row has GPUs beside its cores, and another allocation was read without such a column.
func addsGPUs(row, other model.Allocation) bool {
	return ListsGPUsBesideCores(row) && other.IsKnown() && !other.ListsGPUs
}

func countsAlike(a, b model.Allocation) bool {
	return a.Nodes == b.Nodes && a.CPUs == b.CPUs && a.GPUs == b.GPUs && a.Part == b.Part
}

// describesAllocation reports whether a run's size is a way to count an allocation on its node.
func describesAllocation(s Shape, a model.Allocation, node catalog.MachineType) bool {
	count := s.Size.ScaleOut
	part, isPart := catalog.ParsePart(s.Size.MachineType)
	switch whole := withWholeNodes(a, node); {
	case isPart && s.Size.MachineType != node.Name && part.GPUs > 0:
		return keepsLayout(a, part) && a.GPUs == count*part.GPUs
	case isPart && s.Size.MachineType != node.Name:
		return keepsLayout(a, part) && a.CPUs == count*part.CPUs
	case a.GPUs > 0:
		return whole.GPUs == count*node.GPUs && cmp.Or(a.Nodes, count) == count
	default:
		return whole.CPUs == count*int(node.VCPUs)
	}
}
