package naming

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/internal/sparkcluster"
)

const kubernetes = "kubernetes"

// MachineResources returns the size of a machine type, or false if it is unknown.
type MachineResources func(infrastructure, machineType string) (model.Resources, bool)

// WithResources returns rules that know the sizes of machine types. They are needed to
// convert Kubernetes pods to machines and for [Rules.Warnings].
func (r *Rules) WithResources(resources MachineResources) *Rules {
	out := *r
	out.resources = resources
	return &out
}

func (r *Rules) resourcesOf(run model.Run) (model.Resources, bool) {
	if r.resources == nil {
		return model.Resources{}, false
	}
	return r.resources(run.Workload.Infrastructure, run.Configuration.MachineType)
}

// machineType returns the type that the user gave, that in the log, or the executor shape.
func (r *Rules) machineType(e model.Execution, given, infrastructure string, check CheckMachine) (string, error) {
	shape, sized := e.Cluster.Shape()
	fallback := r.automatic && sized && given == ""
	name := cmp.Or(given, e.Cluster.MachineType)
	var err error
	if name != "" && check != nil {
		name, err = check(infrastructure, name)
	}
	switch {
	case err == nil && name != "":
		return name, nil
	case fallback:
		return shape.MachineType(), nil
	case err != nil:
		return "", notARun(BadMachineType, "%v; see docs/reference/catalog.md to add machine types", err)
	case r.automatic && e.Cluster.ScaleOut() < 1:
		return "", noNodes(e)
	}
	return "", notARun(NoMachineType, "the worker machine type is unknown: set machine_type or machines in the rule, or import with --machine-type or --machine-map")
}

func noNodes(e model.Execution) error {
	switch {
	case !gotNoExecutor(e):
		return notARun(NoNodes, "the log lists no hosts or executors; set machine_type and nodes in a rule")
	case e.Properties[PropertyRun] != "":
		return notARun(NoNodes, "the application got no executor; the command that started it reports the failure")
	}
	return notARun(NoNodes, "the application got no executor, and its settings state no size; to count its failure, set machine_type and nodes in a rule")
}

func gotNoExecutor(e model.Execution) bool {
	isDriverOnly := slices.Contains(e.Quality.Notes, sparkcluster.DriverOnly)
	return e.Framework == "spark" && (e.Outcome == model.Failed || isDriverOnly) && e.Cluster.MaxExecutors == 0
}

// nothingHeld is the held share of a run without executors, since 0 means a fixed size.
const nothingHeld = 0.001

// sizeAsRequested sets the scale-out of a run that got no executor.
func (r *Rules) sizeAsRequested(run *model.Run, e model.Execution) error {
	c := e.Cluster
	c.MaxExecutors = sparkcluster.Requested(&e)
	_, isShape := model.ParseExecutorShape(run.Configuration.MachineType)
	machine, known := r.resourcesOf(*run)
	switch {
	case e.Properties[PropertyRun] != "": // the failure would count twice
		return noNodes(e)
	case isShape:
		run.Configuration.ScaleOut, run.HeldShare = c.MaxExecutors, nothingHeld
	case c.ExecutorCores == 0 && c.MachineType != "": // each worker has one executor
		run.Configuration.ScaleOut = c.MaxExecutors
	case c.ExecutorCores > 0 && known:
		run.Configuration.ScaleOut = machinesFor(c, machine)
	default:
		return noNodes(e)
	}
	return nil
}

// size sets the scale-out of a run and the share of it that was held. Nodes is the rule's; 0
// is not set.
func (r *Rules) size(run *model.Run, e model.Execution, nodes int) error {
	c := e.Cluster
	_, isShape := model.ParseExecutorShape(run.Configuration.MachineType)
	held := c.CoreSeconds / (float64(c.ExecutorCores) * float64(c.MaxExecutors)) // seconds per unit
	dynamic := c.DynamicAllocation
	switch {
	case gotNoExecutor(e) && (isShape || nodes == 0):
		return r.sizeAsRequested(run, e)
	case isShape:
		nodes = c.MaxExecutors
		dynamic = dynamic || e.Framework == "hadoop" // a container lives for one task
	case nodes > 0:
		dynamic = false
	case c.Manager == kubernetes && c.MaxExecutors > 0:
		machine, known := r.resourcesOf(*run)
		if !known || c.ExecutorCores == 0 {
			return notARun(NoNodes, "the log lists %d Kubernetes pods, not machines; set nodes in a rule", c.MaxExecutors)
		}
		nodes = machinesFor(c, machine)
		held = max(held, run.RuntimeSeconds/float64(nodes)) // one machine stays
	default:
		nodes = c.ScaleOut()
		if dynamic && c.Hosts > 0 && len(e.Executors) > 0 {
			held = hostSeconds(e.Executors) / float64(nodes)
		}
	}
	if nodes < 1 {
		return noNodes(e)
	}
	run.Configuration.ScaleOut = nodes
	if share := held / run.RuntimeSeconds; dynamic && share > 0 { // false for NaN: sizes are unknown
		run.HeldShare = min(share, 1)
	}
	return nil
}

// machinesFor returns how many machines the executor pods fill.
func machinesFor(c model.Cluster, machine model.Resources) int {
	fit := machine.VCPUs / float64(c.ExecutorCores)
	if c.ExecutorMemoryBytes > 0 {
		fit = min(fit, machine.MemoryGiB*(1<<30)/c.ExecutorMemoryBytes)
	}
	return int(math.Ceil(float64(c.MaxExecutors) / max(1, math.Floor(fit))))
}

// hostSeconds sums over hosts the time in which each had an executor.
func hostSeconds(executors []model.Executor) float64 {
	until := make(map[string]float64)
	sum := 0.0
	for _, x := range slices.SortedFunc(slices.Values(executors), func(a, b model.Executor) int { return cmp.Compare(a.AddedSeconds, b.AddedSeconds) }) {
		sum += max(0, x.RemovedSeconds-max(x.AddedSeconds, until[x.Host]))
		until[x.Host] = max(until[x.Host], x.RemovedSeconds)
	}
	return sum
}

// Warnings lists the assumptions and inconsistencies in a run that [Rules.Run] made of e.
func (r *Rules) Warnings(e model.Execution, run model.Run) []string {
	var out []string
	warn := func(when bool, format string, args ...any) {
		if when {
			out = append(out, fmt.Sprintf(format, args...))
		}
	}
	c, machineType := e.Cluster, run.Configuration.MachineType
	warn(e.Quality.Cut || e.Quality.BadLines > 0 || e.LostEvents(), "parts of the log are missing or unreadable, so its totals may be too low")
	warn(e.EndEstimated, "the log has no application end, so the runtime ends with the last job or query")
	warn(e.Tags[model.TagCompute] == "all-purpose", "the log covers a whole session of an all-purpose cluster, including idle time")
	if _, isShape := model.ParseExecutorShape(machineType); isShape {
		warn(c.MachineType != "", "machine type %s is not in the catalog of %s, so executors are the unit", c.MachineType, run.Workload.Infrastructure)
		return out
	}
	rule, _, _ := r.match(e)
	warn(c.Manager == kubernetes && rule.nodes == 0 && c.MaxExecutors > 0,
		"%d Kubernetes pods are counted as the %s that they fill; set nodes in a rule to override", c.MaxExecutors, run.Configuration)
	warn(run.HeldShare > 0, "dynamic allocation: a machine is costed only while it runs an executor; for a fixed cluster, set nodes in a rule")
	if m, known := r.resourcesOf(run); known {
		memory := c.HostMemoryBytes / (1 << 30)
		warn(float64(c.HostCores) > m.VCPUs || memory > m.MemoryGiB,
			"executors on one host held %d cores and %.0f GiB, but %s has %g vCPUs and %g GiB; check the machine type",
			c.HostCores, memory, machineType, m.VCPUs, m.MemoryGiB)
	}
	return out
}
