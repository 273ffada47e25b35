package slurm

import (
	"cmp"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/optimizer/catalog"
)

// Unit is what the size of a job counts.
type Unit string

// The units.
const (
	Node Unit = "node"
	Task Unit = "task"
	// Core is a CPU of a job's single task, as for an OpenMP thread.
	Core Unit = "core"
	GPU  Unit = "gpu"
)

// request is what a job asks for in all. Only gpus can be 0.
type request struct{ nodes, tasks, cpusPerTask, gpus int }

func (c *Command) request() request {
	tasksPerNode := c.count("ntasks-per-node")
	_, totalGPUs := splitKind(c.value("gpus"))
	_, perTask := splitKind(c.value("gpus-per-task"))
	_, perNode := splitKind(c.value("gpus-per-node"))
	perNode = cmp.Or(perNode, countGPUs(c.value("gres")))
	fewestNodes, _, _ := strings.Cut(c.value("nodes"), "-")

	r := request{nodes: cmp.Or(positive(fewestNodes), ceilDiv(c.count("ntasks"), tasksPerNode), ceilDiv(totalGPUs, perNode), 1)}
	r.gpus = cmp.Or(totalGPUs, r.nodes*perNode)
	r.tasks = cmp.Or(c.count("ntasks"), r.nodes*tasksPerNode, r.gpus*c.count("ntasks-per-gpu"), ceilDiv(r.gpus, perTask), r.nodes)
	r.gpus = cmp.Or(r.gpus, r.tasks*perTask, ceilDiv(r.tasks, c.count("ntasks-per-gpu")))
	r.cpusPerTask = cmp.Or(c.count("cpus-per-task"), ceilDiv(r.gpus*c.count("cpus-per-gpu"), r.tasks), 1)
	if r.tasks == 1 && r.gpus > 0 { // the single process has all CPUs
		r.cpusPerTask = max(r.cpusPerTask, c.count("mincpus"))
	}
	return r
}

func (r request) cpusPerNode() int { return ceilDiv(r.tasks, r.nodes) * r.cpusPerTask }

// StatedCPUsPerNode returns how many CPUs of each node the job's tasks ask for, or 0 if it does not state its tasks.
func (c *Command) StatedCPUsPerNode() int {
	if !c.statesTasks() {
		return 0
	}
	return c.request().cpusPerNode()
}

// ceilDiv returns 0 if either number is 0.
func ceilDiv(a, b int) int {
	if b == 0 {
		return 0
	}
	return (a + b - 1) / b
}

// CPUsPerRequested returns how many CPUs of a node the job gets for each that it asks for.
func (c *Command) CPUsPerRequested(node catalog.Partition) int {
	if c.usesOneThreadPerCore() || c.count("ntasks-per-core") == 1 && c.count("cpus-per-task") <= 1 {
		return max(node.Threads, 1)
	}
	return 1
}

func (c *Command) usesOneThreadPerCore() bool {
	return c.value("hint") == "nomultithread" || c.count("threads-per-core") == 1
}

func (c *Command) isExclusive(node catalog.Partition) bool {
	return node.Exclusive || c.has("exclusive") && !slices.Contains([]string{"user", "mcs"}, c.value("exclusive"))
}

// ExclusiveCPUsPerGPU returns the --cpus-per-gpu with which the job would get the whole of a node without --exclusive.
// It is 0 unless the job asks for all GPUs of one node, and states no CPUs that would conflict with that option.
func (c *Command) ExclusiveCPUsPerGPU(node catalog.Partition) int {
	r := c.request()
	hasAllGPUs := r.nodes == 1 && r.gpus == node.GPUs
	statesCPUs := c.has("cpus-per-task") || c.has("cpus-per-gpu")
	if node.GPUs == 0 || !hasAllGPUs || statesCPUs {
		return 0
	}
	share := node.GPUs * c.CPUsPerRequested(node)
	if node.VCPUs%share != 0 {
		return 0
	}
	return node.VCPUs / share
}

// perNodeOf returns what the job is expected to get of each of its nodes.
func (c *Command) perNodeOf(node catalog.Partition) catalog.Part {
	r := c.request()
	if c.isExclusive(node) && node.VCPUs > 0 { // its steps still see only the GPUs that it asks for
		return catalog.Part{Node: node.Name, CPUs: node.VCPUs, GPUs: cmp.Or(ceilDiv(r.gpus, r.nodes), node.GPUs)}
	}
	cpus := r.cpusPerNode() * c.CPUsPerRequested(node)
	return catalog.Part{Node: node.Name, CPUs: max(cpus, c.count("mincpus")), GPUs: ceilDiv(r.gpus, r.nodes)}
}

// Unit infers what the job repeats, from its options alone. A node without CPUs is unknown.
func (c *Command) Unit(node catalog.Partition) Unit {
	r := c.request()
	switch {
	case r.nodes > 1, node.MinNodes > 1, c.repeatsNodes(node):
		return Node
	case r.gpus > 0:
		return GPU
	case r.tasks == 1 && r.cpusPerTask > 1:
		return Core
	case c.statesTasks() || c.has("cpus-per-task"):
		return Task
	}
	return Node
}

// repeatsNodes reports whether a job that asks for at most one node describes a whole one, and could have several.
func (c *Command) repeatsNodes(node catalog.Partition) bool {
	r, part := c.request(), c.perNodeOf(node)
	isOneProcess := c.count("ntasks") == 1 && (r.cpusPerTask > 1 || r.gpus > 0)
	switch {
	case isOneProcess, node.MaxNodes == 1:
		return false
	case c.isExclusive(node):
		return true
	case c.Unscalable() != nil: // it counts its tasks or GPUs, wherever they run
		return false
	case node.VCPUs == 0, r.gpus > node.GPUs: // the node that it will get is unknown
		return c.has("ntasks-per-node")
	}
	if c.statesTasks() { // one task on each core fills a node too
		part.CPUs *= max(node.Threads, 1) / c.CPUsPerRequested(node)
	}
	return part.Fills(node.VCPUs, node.GPUs)
}

// StatesOnlyThreads reports whether a job asks for several CPUs for a task, and for neither nodes, tasks nor GPUs.
// It is then one process, even if that fills its node.
func (c *Command) StatesOnlyThreads() bool {
	r := c.request()
	return r.cpusPerTask > 1 && r.gpus == 0 && !c.StatesNodes() && !c.statesTasks()
}

// UnitOfPlaceholder returns the unit that a placeholder counts, by the option in which it stands.
func (c *Command) UnitOfPlaceholder(placeholder string) Unit {
	standsIn := func(names ...string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return strings.Contains(c.value(name), placeholder) })
	}
	switch {
	case standsIn("nodes"):
		return Node
	case standsIn("gres", "gpus-per-node"):
		return GPU
	case standsIn("cpus-per-task"):
		return Core
	case standsIn("ntasks-per-node"), c.StatesNodes() && standsIn("ntasks"):
		return Task
	}
	return Node
}

// Ranks is how a job divides each of its units among tasks. It can be stored as JSON.
type Ranks struct {
	// Threads are the CPUs of one task. They are 0 for a GPU, whose machine type already has its CPUs.
	Tasks, Threads int
}

// RanksOf returns those of each node or GPU. They are zero for other units, and if Slurm chooses the job's nodes.
func (c *Command) RanksOf(unit Unit) Ranks {
	switch r := c.request(); {
	case unit == GPU && r.gpus > 0:
		return Ranks{Tasks: ceilDiv(r.tasks, r.gpus)}
	case unit == Node && c.Unscalable() == nil:
		return Ranks{Tasks: ceilDiv(r.tasks, r.nodes), Threads: r.cpusPerTask}
	}
	return Ranks{}
}

// Tasks returns how many the job gets, whether it says so or not.
func (c *Command) Tasks() int { return c.request().tasks }

// HasOneTask reports whether the job gets a single task, whether it says so or not.
func (c *Command) HasOneTask() bool { return c.Tasks() == 1 }

// FixesTasksPerNode reports whether each node of the job gets as many tasks in every run.
func (c *Command) FixesTasksPerNode() bool {
	return c.has("ntasks-per-node") || !c.has("ntasks") || c.count("ntasks") == c.Nodes()
}
