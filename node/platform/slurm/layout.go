package slurm

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/optimizer/catalog"
)

// A single process stays within one node, and --ntasks-per-socket never changes.

// Layout says which options give a job a size. It can be stored as JSON.
type Layout struct {
	Unit Unit
	// CPUs and GPUs are what one unit asks for.
	CPUs, GPUs int
	// PerNode is the number of units that fit in a node, or 0 if that is unknown.
	PerNode int
	// Threads is the number of CPUs in a core, or 0 if that is unknown.
	Threads int
	// IdlesThreads is true if the job uses one thread of each core. Slurm gives memory for each CPU only to those.
	IdlesThreads bool `json:",omitempty"`
	// TasksPerNode is true if the job has --ntasks-per-node. Tasks are those of one unit, or 0 if they do not follow the size.
	TasksPerNode bool `json:",omitempty"`
	Tasks        int  `json:",omitempty"`
	// OneNode is true if all units belong to one process.
	OneNode bool
	// SiteChoosesCPUs is true if the job asks only for GPUs, with which the site may grant more CPUs.
	SiteChoosesCPUs bool
	// HoldsNodes is true if the job gets whole nodes although its unit is less.
	HoldsNodes bool
	// Own is the size that the job has by itself, or 0.
	Own    int
	Counts []Count
}

// Count is an option whose value follows the size.
type Count struct {
	Option string
	// Prefix precedes the number, as in "gpu:a100:".
	Prefix string
	Factor int
	Of     Scope
}

// Scope is what the factor of a [Count] is multiplied with.
type Scope string

// The scopes.
const (
	byNodes        Scope = "nodes"
	byUnits        Scope = "units"
	byUnitsPerNode Scope = "units per node"
	fixed          Scope = "constant"
)

// Nodes returns the number of nodes that a size asks for, or 0 if Slurm chooses it.
func (l Layout) Nodes(size int) int {
	if !slices.ContainsFunc(l.Counts, func(c Count) bool { return c.Of == byNodes }) {
		return 0
	}
	return l.FewestNodes(size)
}

// FewestNodes returns the number of nodes that a size needs.
func (l Layout) FewestNodes(size int) int {
	if l.OneNode {
		return 1
	}
	return max(ceilDiv(size, l.PerNode), 1)
}

// Misfit returns why the options of a size would give the job other resources than that size has, or "".
func (l Layout) Misfit(size int) string {
	hasGPUsPerNode := slices.ContainsFunc(l.Counts, func(c Count) bool { return l.Unit == GPU && c.Of == byUnitsPerNode })
	switch {
	case l.OneNode && l.PerNode > 0 && size > l.PerNode:
		return fmt.Sprintf("the job is one process, and a node has capacity for %d", l.PerNode)
	case l.Unit == Core && size != l.Own && size*l.CPUs%max(l.Threads, 1) != 0:
		return fmt.Sprintf("Slurm would round it up to whole cores of %d threads", l.Threads)
	case hasGPUsPerNode && size%l.Nodes(size) != 0:
		return fmt.Sprintf("its GPUs cannot be divided evenly among %d nodes", l.Nodes(size))
	}
	return ""
}

func (l Layout) options(size int) (options []option) {
	amounts := map[Scope]int{byNodes: l.Nodes(size), byUnits: size, byUnitsPerNode: ceilDiv(size, l.Nodes(size)), fixed: 1}
	for _, c := range l.Counts {
		options = append(options, option{name: c.Option, value: c.Prefix + strconv.Itoa(c.Factor*amounts[c.Of])})
	}
	return options
}

// Options returns those of a size, each as --NAME=VALUE.
func (l Layout) Options(size int) (words []string) {
	for _, o := range l.options(size) {
		words = append(words, "--"+o.name+"="+o.value)
	}
	return words
}

func (l *Layout) add(option, prefix string, factor int, of Scope) {
	l.Counts = append(l.Counts, Count{option, prefix, factor, of})
}

// LayoutOfPart returns one task for each part of a node, for a job whose own options are unknown.
func LayoutOfPart(part catalog.Part, perNode int) Layout {
	l := Layout{Unit: Task, CPUs: part.CPUs, GPUs: part.GPUs, PerNode: perNode}
	l.add("nodes", "", 1, byNodes)
	l.add("ntasks", "", 1, byUnits)
	l.add("ntasks-per-node", "", 1, byUnitsPerNode)
	l.add("cpus-per-task", "", part.CPUs, fixed)
	if part.GPUs > 0 {
		l.Unit = GPU
		l.add("gres", "gpu:", part.GPUs, byUnitsPerNode)
	}
	return l
}

// Layout returns the options that grow with a unit, on nodes like one. A node without CPUs is unknown.
func (c *Command) Layout(unit Unit, node catalog.Partition) (Layout, error) {
	l, err := c.countedLayout(unit, node)
	l.IdlesThreads = node.Threads > 1 && c.usesOneThreadPerCore()
	if r := c.request(); c.statesTasks() && !l.OneNode && l.Own > 0 {
		l.Tasks, l.TasksPerNode = r.tasks/l.Own, c.has("ntasks-per-node")
	}
	return l, err
}

func (c *Command) countedLayout(unit Unit, node catalog.Partition) (l Layout, err error) {
	r := c.request()
	switch {
	case unit == Node:
		return c.nodeLayout(node)
	case unit == GPU:
		l, err = c.gpuLayout(r)
	case r.gpus > 0:
		err = errors.New("a job with GPUs is sized in GPUs or nodes; use --unit gpu or --unit node")
	case unit == Core:
		l, err = coreLayout(r)
	default:
		l = c.taskLayout(r)
	}
	if err != nil {
		return l, err
	}
	l.Unit, l.CPUs = unit, l.CPUs*c.CPUsPerRequested(node)
	if l.OneNode && node.Threads > 1 && !c.statesTasks() {
		l.add("ntasks", "", 1, fixed) // Slurm rounds the job up to whole cores, and srun would start a copy on a spare thread
	}
	l.HoldsNodes, l.Threads = c.isExclusive(node), node.Threads
	l.PerNode = catalog.Part{CPUs: l.CPUs, GPUs: l.GPUs}.PerNode(node.VCPUs, node.GPUs)
	return l, nil
}

// nodeLayout gives each node as many tasks and GPUs as before.
func (c *Command) nodeLayout(node catalog.Partition) (Layout, error) {
	if r := c.request(); c.Unscalable() != nil && !c.has("nodes") && node.VCPUs > 0 {
		c = c.OnNodes(max(ceilDiv(r.tasks*r.cpusPerTask*c.CPUsPerRequested(node), node.VCPUs), ceilDiv(r.gpus, node.GPUs)))
	}
	part := c.perNodeOf(node)
	l := Layout{Unit: Node, CPUs: part.CPUs, GPUs: part.GPUs, PerNode: 1, Own: c.Nodes()}
	if implied := c.request().nodes; !c.has("nodes") && implied > 1 { // as by --ntasks=32 --ntasks-per-node=8
		l.Own = implied
	}
	l.add("nodes", "", 1, byNodes)
	for _, name := range totals {
		if kind, share := c.perNode(name); c.has(name) && share > 0 {
			l.add(name, kind, share, byUnits)
		}
	}
	// Slurm would fill the first node, and put one task on each of the others.
	mayBeUneven := !part.Fills(node.VCPUs, node.GPUs) && !c.has("ntasks-per-node") && !c.has("ntasks-per-gpu")
	if _, tasks := c.perNode("ntasks"); tasks > 1 && mayBeUneven {
		l.add("ntasks-per-node", "", tasks, fixed)
	}
	return l, c.Unscalable()
}

func coreLayout(r request) (Layout, error) {
	if r.tasks > 1 {
		return Layout{}, fmt.Errorf("cores are counted for a job with one task, but this one has %d; use --unit task", r.tasks)
	}
	l := Layout{CPUs: 1, OneNode: true, Own: r.cpusPerTask}
	l.add("nodes", "", 1, byNodes)
	l.add("cpus-per-task", "", 1, byUnits)
	return l, nil
}

// taskLayout uses the fewest nodes, unless the job leaves its nodes to Slurm.
func (c *Command) taskLayout(r request) Layout {
	l := Layout{CPUs: r.cpusPerTask, Own: r.tasks}
	if c.has("nodes") || c.has("ntasks-per-node") {
		l.add("nodes", "", 1, byNodes)
	}
	c.addTasks(&l, 1)
	return l
}

func (c *Command) addTasks(l *Layout, perUnit int) {
	l.add("ntasks", "", perUnit, byUnits)
	if c.has("ntasks-per-node") {
		l.add("ntasks-per-node", "", perUnit, byUnitsPerNode)
	}
}

// gpuLayout gives each GPU as many CPUs as before, in tasks of its own or in the job's single task.
func (c *Command) gpuLayout(r request) (Layout, error) {
	if r.gpus == 0 {
		return Layout{}, errors.New("the job asks for no GPU; add an option such as --gres=gpu:1")
	}
	l := Layout{CPUs: ceilDiv(r.tasks*r.cpusPerTask, r.gpus), GPUs: 1, Own: r.gpus}
	l.add("nodes", "", 1, byNodes)
	l.SiteChoosesCPUs = !c.has("cpus-per-task") && !c.has("cpus-per-gpu")
	kind, perTask := splitKind(c.value("gpus-per-task"))
	l.OneNode = r.tasks == 1 && perTask != 1 && !c.has("ntasks-per-gpu")
	switch {
	case !l.OneNode && r.tasks%r.gpus != 0:
		return l, fmt.Errorf("%d tasks cannot be divided among %d GPUs; use --unit node", r.tasks, r.gpus)
	case !l.OneNode:
		c.addTasks(&l, r.tasks/r.gpus)
	case l.SiteChoosesCPUs: // --cpus-per-task would replace the site's default
		l.add("mincpus", "", l.CPUs, byUnits)
	case !c.has("cpus-per-gpu"):
		l.add("cpus-per-task", "", l.CPUs, byUnits)
	}
	if l.OneNode && perTask > 1 {
		l.add("gpus-per-task", kind, 1, byUnits)
	}
	return l, c.addGPUs(&l)
}

func (c *Command) addGPUs(l *Layout) error {
	var gpus, others []string
	for _, resource := range strings.FieldsFunc(c.value("gres"), func(r rune) bool { return r == ',' }) {
		if countGPUs(resource) > 0 {
			gpus = append(gpus, resource)
		} else {
			others = append(others, resource)
		}
	}
	if len(gpus) > 1 || strings.Contains(c.value("gpus")+c.value("gpus-per-node"), ",") {
		return errors.New("the job asks for several kinds of GPU; use --unit node")
	}
	if len(gpus) == 1 {
		kind, count := splitKind(gpus[0])
		if count == 0 { // as in gpu:a100
			kind = gpus[0] + ":"
		}
		l.add("gres", strings.Join(append(others, kind), ","), 1, byUnitsPerNode)
	}
	if kind, count := splitKind(c.value("gpus")); count > 0 {
		l.add("gpus", kind, 1, byUnits)
	}
	if kind, count := splitKind(c.value("gpus-per-node")); count > 0 {
		l.add("gpus-per-node", kind, 1, byUnitsPerNode)
	}
	return nil
}

// StatesSize reports whether the command line itself, and not just the script, sets the number of units.
func (c *Command) StatesSize(l Layout) bool {
	if l.Unit == Node {
		return c.StatesNodes()
	}
	return slices.ContainsFunc(l.Counts, func(count Count) bool {
		_, typed := last(c.typed, count.Option)
		return typed && count.Of != byNodes
	})
}

// statesTasks reports whether the job gives its number of tasks, in total or for each node.
func (c *Command) statesTasks() bool {
	return c.has("ntasks") || c.has("ntasks-per-node")
}
