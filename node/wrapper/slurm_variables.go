package wrapper

import (
	"cmp"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/node/platform"
	"github.com/karasu-project/karasu/node/platform/slurm"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A daemon that has only imported a job's runs does not know their unit. With it, --format env warns, and prints the
// variables as for a unit that the user has chosen.

const (
	nodesVariable = "KARASU_NODES"
	// unitsVariable has a size in its own unit, which may be a part of a node.
	unitsVariable = "KARASU_UNITS"
)

// ownVariables are those that Karasu sets for a job.
var ownVariables = []string{runtimeVariable, "KARASU_JOB", "KARASU_TRIAL", nodesVariable, unitsVariable, "KARASU_MACHINE_TYPE"}

// environment returns the variables that describe a size. Unless the user has chosen the unit, the nodes and the
// machine type are what sbatch takes as nodes and partition. The sizing may be nil.
func (s *sizing) environment(size *karasuv1.Configuration) []string {
	if s == nil {
		return platform.Environment(size)
	}
	units, described := int(size.GetScaleOut()), size
	// A job with a history on its partition has its own size under that name.
	isOwnType := strings.EqualFold(s.MachineType, size.GetMachineType()) || strings.EqualFold(inPartition(s.MachineType, s.Node), size.GetMachineType())
	switch choice := s.choiceOf(size.GetMachineType()); {
	case choice != nil && s.Inferred:
		described = &karasuv1.Configuration{MachineType: choice.Partition, ScaleOut: uint32(choice.Layout.FewestNodes(units))}
	case choice != nil:
		described = &karasuv1.Configuration{MachineType: catalog.OnNode(choice.MachineType, choice.Partition), ScaleOut: size.GetScaleOut()}
	case s.Inferred && isOwnType:
		partition := cmp.Or(s.Partition, slurm.PartitionOf(s.Node))
		described = &karasuv1.Configuration{MachineType: partition, ScaleOut: uint32(s.Layout.FewestNodes(units))}
	case s.Node.Parent != "":
		described = &karasuv1.Configuration{MachineType: catalog.OnNode(size.GetMachineType(), s.Node.Parent), ScaleOut: size.GetScaleOut()}
	}
	return platform.EnvironmentOn(described, units)
}

// environmentOf returns the variables that a command gets on a size.
func environmentOf(kind command, size *karasuv1.Configuration) []string {
	if c, onSlurm := kind.(*slurmCommand); onSlurm {
		if node, _ := c.site.nodeOf(size.GetMachineType()); c.site.sizing == nil {
			size = &karasuv1.Configuration{MachineType: inPartition(size.GetMachineType(), node), ScaleOut: size.GetScaleOut()}
		}
		return c.site.sizing.environment(size)
	}
	return platform.Environment(size)
}

// work returns the job's command, and the scripts that it names.
func (c *slurmCommand) work() []string {
	if c.own.Program == slurm.Sbatch {
		return c.own.Work()
	}
	return slices.Concat(c.own.Work(), scriptsOf(c.template))
}

// readsNodes reports whether the job mentions [nodesVariable], so that it may size itself by it.
func (c *slurmCommand) readsNodes() bool {
	return slices.ContainsFunc(c.work(), func(text string) bool { return strings.Contains(text, nodesVariable) })
}

// variableCount matches a launcher that takes its number of nodes or ranks from a variable, as in srun -N $N.
var variableCount = lazyregexp.New(`(\b(srun|mpirun|mpiexec)\b.* -(N|n|np)|--(n?nodes|ntasks|num[_-](nodes|machines)))[= ]*["']?\$`)

// isSingleProcess reports whether the job asks for one process, and shows no way to start more on other nodes.
func (c *slurmCommand) isSingleProcess(unit slurm.Unit, node catalog.Partition) bool {
	layout, err := c.layoutOn(unit, node)
	return err == nil && layout.OneNode && !variableCount.MatchString(c.workText())
}

func (c *slurmCommand) workText() string {
	return strings.ReplaceAll(strings.Join(c.work(), "\n"), "\\\n", " ")
}

const singleProcess = "the job is a single process, and no search has shown that it can use a second node or task"

// startsOneProcess reports whether the job has one task, and leaves neither that number to a placeholder nor its launcher's
// to a variable. Given more tasks, srun would run such a program several times, unless it happens to use MPI.
func (c *slurmCommand) startsOneProcess() bool {
	return c.own.HasOneTask() && !c.hasNodes() && !variableCount.MatchString(c.workText())
}

// mustNotGrow reports whether a larger size than a baseline would add tasks to a job that has only ever had one.
func (c *slurmCommand) mustNotGrow(baseline *karasuv1.Configuration) bool {
	machineType := baseline.GetMachineType()
	if baseline.GetScaleOut() != 1 {
		return false
	}
	if c.site.sizing.timingOn(machineType) != nil {
		return c.resourcesOn(machineType).IsSingleProcess
	}
	return c.startsOneProcess() && !c.layoutFor(machineType).OneNode
}

// CountsWithinProcess reports whether a Slurm job is one process with several CPUs or GPUs, so that its sizes cannot count nodes.
func (l *Launcher) CountsWithinProcess() bool {
	c, onSlurm := l.command.(*slurmCommand)
	if !onSlurm || c.hasNodes() {
		return false
	}
	node, _ := c.site.partition(firstPartition(c.own))
	return c.isSingleProcess(c.own.Unit(node), node)
}
