package allocation

import (
	"cmp"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// Shape is all that a run contributes to its job's sizes. A long history has few different ones.
type Shape struct {
	Infrastructure string
	// Size names the run's type of node. Without an allocation, it states a unit instead.
	Size       model.Configuration
	Allocation model.Allocation
	// GPUModel is set only for a run without an allocation on the stand-in gpu.
	GPUModel string
	// IsReplaced is true for a run without an allocation that another has replaced. It states no unit.
	IsReplaced bool
	// WasStarted is true for a run without an allocation that Karasu itself has started, and whose size it therefore knows.
	WasStarted bool
	// HasEarlierID is true for a run of a table whose ID does not follow from its present size.
	HasEarlierID bool
}

// ShapeOf returns that of a run.
func ShapeOf(r *model.Run) Shape {
	s := Shape{Infrastructure: r.Workload.Infrastructure, Size: r.Configuration, Allocation: r.Allocation}
	a := &s.Allocation
	s.HasEarlierID = a.RunID != "" && !a.FromDump
	a.JobID, a.Steps, a.RunID = "", 0, ""
	a.MemoryMiB, a.Tasks, a.TaskName = 0, 0, ""
	if a.IsKnown() {
		return s
	}
	s.IsReplaced = r.Doubts.Has(model.DoubtReplaced)
	s.WasStarted = r.Origin != "" || r.Trial && !r.Workload.IsPerUnit()
	if s.Infrastructure == model.Unlabelled && s.Size.MachineType == anyGPU {
		s.GPUModel = r.GPUModel
	}
	return s
}

// IsDerived reports whether the size of a run depends on its job's other runs.
func IsDerived(r *model.Run) bool {
	return r.Allocation.IsKnown() || hasSynonym(r.Workload.Infrastructure, r.Configuration.MachineType)
}

// CountsDerivedParts reports whether Karasu has chosen to count a run in cores or GPUs of a node. Nobody has then told it
// that the job's command counts those too, and a later import may have changed the unit from nodes.
func CountsDerivedParts(a model.Allocation, machineType string) bool {
	return a.IsKnown() && a.Unit == "" && catalog.IsPart(machineType)
}

// Stating returns the shape of a search or a tuning that counts a job's sizes in a machine type.
func Stating(infrastructure, machineType string) Shape {
	return Shape{Infrastructure: infrastructure, Size: model.Configuration{MachineType: machineType}}
}

// Sizes returns the size for each of one job's shapes that [IsDerived]. The result does not depend on their order,
// nor on the sizes that those with an allocation have now, apart from their type of node.
//
// The runs on one type of node share a unit, so that they are one curve. The first rule that applies to a run decides:
//
//  1. A search, a tuning, a run without an allocation or the user states a unit that describes it: that unit.
//  2. It has GPUs, and all such runs fill their nodes: nodes.
//  3. It has GPUs: one GPU with its CPUs, as in 2xampere-8cpu-1gpu.
//  4. Its node has GPUs, and other runs of the job had some: cores, as in 16xampere-1cpu.
//  5. All such runs fill their nodes alike: nodes.
//  6. All such runs have the same CPUs on each node, and some have several nodes: those CPUs, as in 4xbatch-32cpu.
//  7. Otherwise: cores.
//
// A table's ranks are counted in nodes or else as themselves, as [keepsLayout] describes. A run whose count may
// be one of physical cores keeps its size.
// Once a job's tables count parts of one type of node, they do so on all, as the tables themselves do.
// Runs without a machine type get a stand-in, by [onStandIns] and [withOneName].
func Sizes(shapes []Shape, machines *catalog.Catalog) map[Shape]model.Configuration {
	groups, jobHasGPUs, sizes := map[[2]string]*group{}, false, withOneName(shapes)
	for _, s := range shapes {
		s.Size = cmp.Or(sizes[s], s.Size)
		node := NodeOf(s, machines)
		key := [2]string{s.Infrastructure, node.Name}
		if groups[key] == nil {
			groups[key] = &group{node: node, hasThreads: catalog.CountsThreads(s.Infrastructure, node)}
		}
		groups[key].add(s)
		jobHasGPUs = jobHasGPUs || s.Allocation.GPUs > 0
	}
	tablesCountParts := false
	for _, g := range groups {
		slices.Sort(g.stated)
		g.stated = slices.Compact(g.stated)
		g.size(sizes, jobHasGPUs)
		countsParts := func(s Shape) bool { return !s.Allocation.FromDump && catalog.IsPart(sizes[s].MachineType) }
		tablesCountParts = tablesCountParts || slices.ContainsFunc(g.runs, countsParts)
	}
	for _, g := range groups {
		if tablesCountParts && !slices.ContainsFunc(g.runs, func(s Shape) bool { return s.Allocation.FromDump }) {
			g.avoidsNodes = true
			g.size(sizes, jobHasGPUs)
		}
	}
	return sizes
}

// size adds the sizes of a group's runs. A run keeps its own if the catalog cannot express what it had.
func (g *group) size(sizes map[Shape]model.Configuration, jobHasGPUs bool) {
	sizeOf := onStandIns(g.runs, g.stated)
	if g.node.Name != "" {
		sizeOf = g.onNodes(jobHasGPUs)
	}
	for _, s := range g.runs {
		size := sizeOf(s.Allocation)
		isUnknownNode := g.node.Name != "" && g.node.VCPUs == 0
		countsUnlistedGPUs := !s.Allocation.FromDump && s.Allocation.GPUs > 0 && g.node.Name != "" && g.node.GPUs == 0
		if isUnknownNode || countsUnlistedGPUs || size.Validate() != nil {
			size = s.Size
		}
		sizes[s] = size
	}
}

// NodeOf returns the whole node on which a run was. In a partition with several types of GPU, that is the node with
// the run's type. It is the zero value for a stand-in, and has only a name if the catalog lacks the node.
func NodeOf(s Shape, machines *catalog.Catalog) catalog.MachineType {
	name := s.Size.MachineType
	if catalog.IsStandIn(s.Infrastructure, name) {
		return catalog.MachineType{}
	}
	if own, err := machines.Lookup(s.Infrastructure, name); err != nil || own.PerNode > 0 {
		name = catalog.NodeOf(name)
	}
	if gpuType := s.Allocation.GPUType; gpuType != "" {
		if typed, found := machines.WithGPUs(s.Infrastructure, name, gpuType); found {
			return typed
		}
	}
	node, err := machines.Lookup(s.Infrastructure, name)
	if err != nil || node.Executor() {
		return catalog.MachineType{Name: name}
	}
	return node
}

// UnitOf returns the [model.Allocation.Unit] that counts a machine type.
func UnitOf(machineType string) string {
	if part, isPart := catalog.ParsePart(machineType); isPart {
		return strings.TrimPrefix(machineType, part.Node+"-")
	}
	return model.NodeUnit
}

// group is a job's runs on one type of node.
type group struct {
	// node is the zero value for the runs on stand-ins. hasThreads is true if two of its vCPUs are one core.
	node       catalog.MachineType
	hasThreads bool
	runs       []Shape
	// stated has the machine types in which something else counts the job's sizes.
	stated []string
	// searchCountsNodes is true if a search or a tuning does so on this node, or has done so.
	searchCountsNodes bool
	// avoidsNodes is true if the runs count parts even if they fill their nodes, unless a unit is stated.
	avoidsNodes bool
}

func (g *group) add(s Shape) {
	switch name := s.Size.MachineType; {
	case s.Allocation.IsKnown() && !s.Allocation.MayBeCores:
		g.runs = append(g.runs, s)
	case s.IsReplaced:
	case strings.EqualFold(name, g.node.Name):
		g.stated, g.searchCountsNodes = append(g.stated, g.node.Name), g.searchCountsNodes || s.Size.ScaleOut == 0 || s.WasStarted
	default:
		g.stated = append(g.stated, name)
	}
}

// units returns the stated units in their order of precedence. A part without CPUs stands for the whole node.
func (g *group) units() (units []catalog.Part) {
	var asked []string
	for _, s := range g.runs {
		if unit := s.Allocation.Unit; unit != "" {
			asked = append(asked, unit)
		}
	}
	slices.Sort(asked)
	var names []string
	for _, name := range g.stated {
		if name == g.node.Name {
			name = "" // it may look like a part
		}
		names = append(names, name)
	}
	for _, unit := range slices.Compact(asked) {
		// A unit that is too large for some runs would split their curve.
		part, _ := catalog.ParsePart(g.node.Name + "-" + unit)
		leavesRest := func(s Shape) bool {
			if part.GPUs > 0 {
				return s.Allocation.GPUs%part.GPUs != 0
			}
			return s.Allocation.CPUs%max(part.CPUs, 1) != 0
		}
		if !slices.ContainsFunc(g.runs, leavesRest) {
			names = append(names, g.node.Name+"-"+unit)
		}
	}
	for _, name := range names {
		part, isPart := catalog.ParsePart(name) // the whole node gives the zero value
		if !isPart || part.PerNode(int(g.node.VCPUs), g.node.GPUs) > 0 {
			units = append(units, part)
		}
	}
	return units
}

// onNodes returns the rules of [Sizes] for a node that the catalog has.
func (g *group) onNodes(jobHasGPUs bool) func(model.Allocation) model.Configuration {
	nodeCPUs, nodeGPUs := max(int(g.node.VCPUs), 1), max(g.node.GPUs, 1)
	// If the catalog gives the node no GPUs, no size can count them.
	usesGPUs := func(a model.Allocation) bool { return a.GPUs > 0 && g.node.GPUs > 0 }
	// Without AllocTRES, a run on such a node may well have had its GPUs.
	mayUseGPUs := func(a model.Allocation) bool { return !a.ListsGPUs && g.node.GPUs > 0 }
	nodesOf := func(a model.Allocation) int {
		return cmp.Or(a.Nodes, (a.CPUs+nodeCPUs-1)/nodeCPUs, (a.GPUs+nodeGPUs-1)/nodeGPUs)
	}

	// The catalog has a partition's usual node, and some may be larger.
	cpusOnEachNode := func(a model.Allocation) int { return min(a.CPUs/nodesOf(a), nodeCPUs) }
	fills := func(a model.Allocation) bool {
		switch a = withWholeNodes(a, g.node); {
		case leavesNodesUnfilled(a):
			return false
		case usesGPUs(a):
			return a.GPUs >= nodesOf(a)*g.node.GPUs
		case a.Nodes == 0:
			return a.CPUs%nodeCPUs == 0
		}
		hasThreadsOff := g.hasThreads && ThreadsPerCore*cpusOnEachNode(a) == nodeCPUs
		return catalog.Part{CPUs: cpusOnEachNode(a)}.Fills(nodeCPUs, 0) || hasThreadsOff || mayUseGPUs(a)
	}

	var cpusPerNode, cpusPerGPU, gpus, cpusBesideGPUs span
	allFillGPUs, allFillCPUs, haveEvenNodes, spanNodes := true, true, true, false
	for _, s := range g.runs {
		switch a := withWholeNodes(s.Allocation, g.node); {
		case usesGPUs(a):
			allFillGPUs = allFillGPUs && fills(a)
			gpus.add(a.GPUs, 1)
			cpusBesideGPUs.add(a.CPUs, 1)
			if a.CPUs > 0 {
				cpusPerGPU.add(max(a.CPUs/a.GPUs, 1), 1)
			}
		case a.CPUs > 0:
			perNode := cpusOnEachNode(a)
			cpusPerNode.add(max(perNode, 1), 1)
			allFillCPUs = allFillCPUs && fills(a)
			haveEvenNodes, spanNodes = haveEvenNodes && a.CPUs == a.Nodes*perNode, spanNodes || a.Nodes > 1
		}
	}

	// Advice gives each GPU the most CPUs that any run had for one, as far as all GPUs of a node can get that many.
	oneGPU := catalog.Part{CPUs: max(nodeCPUs/nodeGPUs, 1), GPUs: 1}
	switch {
	case cpusPerGPU.varies(1):
		oneGPU.CPUs = min(oneGPU.CPUs, int(cpusPerGPU.most))
	case cpusPerGPU.most > 0:
		oneGPU.CPUs = min(nodeCPUs, int(cpusPerGPU.most))
	}

	lacksItsGPUs := func(a model.Allocation) bool { return a.ListsGPUs && a.GPUs == 0 && g.node.GPUs > 0 && jobHasGPUs }
	describes := func(unit catalog.Part, a model.Allocation) bool {
		switch isNode := unit.CPUs == 0; {
		case isNode && usesGPUs(a):
			return allFillGPUs
		case isNode:
			nodesAreAlike, nodesAreKnown := !lacksItsGPUs(a) && !cpusPerNode.varies(sameCPUs), a.Nodes > 0 || allFillCPUs
			return a.CPUs == 0 || nodesAreAlike && nodesAreKnown
		case !keepsLayout(a, unit):
			return false
		case unit.GPUs > 0:
			return usesGPUs(a) && a.GPUs%unit.GPUs == 0
		}
		isStudyOfCPUs := !gpus.varies(1) && cpusBesideGPUs.varies(1)
		return a.CPUs > 0 && a.CPUs%unit.CPUs == 0 && (!usesGPUs(a) || isStudyOfCPUs)
	}

	// One smaller run must not take the others from the curve of a search, or of a table of nodes. Other runs in a dump's
	// job may have been read from an earlier dump without their allocations, so their nodes say less.
	staysOnStatedNodes := func(a model.Allocation) bool {
		if !a.FromDump {
			return fills(a)
		}
		hasUsualCPUs := !usesGPUs(a) && a.Nodes > 0 && sameCPUs*float64(cpusOnEachNode(a)) >= cpusPerNode.most
		return g.searchCountsNodes && !lacksItsGPUs(a) && (fills(a) || hasUsualCPUs)
	}

	stated, node, core := g.units(), catalog.Part{}, catalog.Part{CPUs: 1}
	return func(a model.Allocation) model.Configuration {
		unit := core
		fillsNodes := describes(node, a) && (usesGPUs(a) || a.CPUs == 0 || allFillCPUs)
		hasEqualParts := haveEvenNodes && spanNodes && !cpusPerNode.varies(1) && !lacksItsGPUs(a)
		applies := func(unit catalog.Part) bool { return describes(unit, a) || unit == node && staysOnStatedNodes(a) }
		switch at := slices.IndexFunc(stated, applies); {
		case at >= 0:
			unit = stated[at]
		case usesGPUs(a) && (!allFillGPUs || g.avoidsNodes):
			unit = oneGPU
		case fillsNodes && !g.avoidsNodes, a.CPUs > model.MaxScaleOut:
			unit = node
		case hasEqualParts:
			unit.CPUs = int(cpusPerNode.most)
		}
		if unit == node {
			return model.Configuration{MachineType: g.node.Name, ScaleOut: nodesOf(a)}
		}
		if own := partOf(a); !keepsLayout(a, unit) && own.PerNode(nodeCPUs, g.node.GPUs) > 0 {
			unit = own
		}
		unit.Node = g.node.Name
		return sizeIn(unit, a)
	}
}

// sameCPUs is the ratio up to which two runs have the same CPUs on each node. A few are often left to the system.
const sameCPUs = 1.1

// span is the range of some positive ratios. The zero value is empty.
type span struct{ least, most float64 }

// add ignores a ratio of which either number is unknown.
func (s *span) add(count, per int) {
	if count > 0 && per > 0 {
		ratio := float64(count) / float64(per)
		s.least, s.most = min(cmp.Or(s.least, ratio), ratio), max(s.most, ratio)
	}
}

func (s span) varies(factor float64) bool { return s.most > factor*s.least }
