package model

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// Allocation is what a run had on all of its nodes, according to its source. The daemon derives the run's size from the
// allocations of all of its job's runs. It is private, and has at most a RunID if the run's source states its size.
type Allocation struct {
	// Nodes and CPUs are 0 if they are unknown.
	Nodes, CPUs int
	// GPUs is known only if ListsGPUs is true, as it is for a dump with AllocTRES.
	GPUs      int
	ListsGPUs bool
	// GPUType is Slurm's name for them, such as tesla_v100, or "". Several are joined by "+".
	GPUType string
	// Unit is the one in which the user has asked to count: "", [NodeUnit], or a part of a node such as [CoreUnit] or 8cpu-1gpu.
	Unit string
	// RunID is the ID that the run had before it got its allocation or another unit, or "". Only the daemon stores it.
	RunID string
	// IsStray is true for one of a few runs on a part of a node, in a job on whole nodes. Only the daemon stores it.
	IsStray bool

	// Part is what each of a table's ranks or workers had, such as 4cpu. Nodes is then 0 unless they fill their nodes.
	Part string
	// MayBeCores is true for a stored run whose table may count physical cores instead of vCPUs.
	MayBeCores bool

	// FromDump is true for a row of Slurm's accounting. The fields below are set only then.
	FromDump bool
	// JobID is Slurm's, or "" if the dump has none. All attempts of a requeued job have the same.
	JobID string
	Steps StepEnding
	// MemoryMiB is what each node was granted, and Tasks the most tasks that one step had. 0 is unknown.
	MemoryMiB, Tasks int
	// TaskName is the run's name in Slurm if a naming rule has given it another job, and otherwise "". Such names differ
	// in a parameter, so their runs do different work.
	TaskName string
}

// Values of [Allocation.Unit].
const (
	NodeUnit = "node"
	CoreUnit = "1cpu"
)

// StepEnding is what a dump shows of a job's steps. A higher value is the more specific knowledge.
type StepEnding int

// The endings. The zero value is a job of which no step is known to have been killed or to have failed.
const (
	// StepSignalled means that a signal ended some step, which may have been the program or a monitor.
	StepSignalled StepEnding = iota + 1
	// StepExcused means that every killed step was a monitor or a server.
	StepExcused
	// StepFailed means that the run has its outcome from a step.
	StepFailed
)

var (
	stepEndingNames = []string{"", "signalled", "excused", "failed"}
	unitName        = lazyregexp.New(`^(|node|[1-9]\d{0,4}cpu(-[1-9]\d{0,3}gpu)?)$`)
)

// maxAllocated bounds the CPUs and the GPUs of a run.
const maxAllocated = MaxScaleOut * MaxAccelerators

// MaxNodeMiB bounds the memory of one node.
const MaxNodeMiB = 1 << 30

// IsOfArray reports whether the run is a task of a job array, as 101_7 is.
func (a Allocation) IsOfArray() bool { return strings.Contains(a.JobID, "_") }

// IsOfSweep reports whether the run is one of several tasks with different parameters.
func (a Allocation) IsOfSweep() bool { return a.TaskName != "" }

// IsKnown reports whether the run's size is derived from its allocation.
func (a Allocation) IsKnown() bool { return a.Nodes > 0 || a.CPUs > 0 || a.GPUs > 0 }

// Validate checks the ranges and the names.
func (a Allocation) Validate() error {
	if a == (Allocation{}) {
		return nil
	}
	id, err := hex.DecodeString(a.RunID)
	hasOnlyID := a == Allocation{RunID: a.RunID}
	switch {
	case !a.IsKnown() && !hasOnlyID, min(a.Nodes, a.CPUs, a.GPUs) < 0, a.Nodes > MaxScaleOut, max(a.CPUs, a.GPUs) > maxAllocated:
		return invalid("allocation", "needs up to %d nodes or up to %d CPUs or GPUs: %s", MaxScaleOut, maxAllocated, Clip(a.String()))
	case min(a.MemoryMiB, a.Tasks) < 0, a.MemoryMiB > MaxNodeMiB, a.Tasks > maxAllocated:
		return invalid("allocation", "needs up to %d MiB on a node, and up to %d tasks: %s", MaxNodeMiB, maxAllocated, Clip(a.String()))
	case a.Unit != "" && !unitName.MatchString(a.Unit):
		return invalid("allocation", "has an unknown unit: %q", Clip(a.Unit))
	case a.Part != "" && (a.Part == NodeUnit || !unitName.MatchString(a.Part)):
		return invalid("allocation", "has an unknown part of a node: %q", Clip(a.Part))
	case a.Steps < 0 || a.Steps > StepFailed:
		return invalid("allocation", "has an unknown ending of its steps: %d", int(a.Steps))
	case a.RunID != "" && (err != nil || len(id) != idBytes || hex.EncodeToString(id) != a.RunID):
		return invalid("allocation", "has an invalid ID: %q", Clip(a.RunID))
	}
	return cmp.Or(validateName("job ID", a.JobID), validateName("GPU type", a.GPUType), validateName("task name", a.TaskName))
}

// String returns the form that an export has, such as cpus=64&gpus=2&job_id=101&nodes=1. It omits what only the daemon stores.
func (a Allocation) String() string {
	values := url.Values{}
	for name, count := range map[string]int{"nodes": a.Nodes, "cpus": a.CPUs, "memory_mib": a.MemoryMiB, "tasks": a.Tasks} {
		if count != 0 {
			values.Set(name, strconv.Itoa(count))
		}
	}
	if a.ListsGPUs {
		values.Set("gpus", strconv.Itoa(a.GPUs))
	}
	if a.MayBeCores {
		values.Set("may_be_cores", "true")
	}
	if a.FromDump {
		values.Set("job_id", a.JobID)
	}
	if a.Steps > 0 && a.Steps <= StepFailed {
		values.Set("steps", stepEndingNames[a.Steps])
	}
	for name, text := range map[string]string{"gpu_type": a.GPUType, "unit": a.Unit, "part": a.Part, "task_name": a.TaskName} {
		if text != "" {
			values.Set(name, text)
		}
	}
	return values.Encode()
}

// ParseAllocation reverses [Allocation.String].
func ParseAllocation(s string) (Allocation, error) {
	values, err := url.ParseQuery(s)
	a := Allocation{
		ListsGPUs: values.Has("gpus"), GPUType: values.Get("gpu_type"), Unit: values.Get("unit"),
		Part: values.Get("part"), MayBeCores: values.Has("may_be_cores"), TaskName: values.Get("task_name"),
		FromDump: values.Has("job_id"), JobID: values.Get("job_id"), Steps: StepEnding(slices.Index(stepEndingNames, values.Get("steps"))),
	}
	for name, count := range map[string]*int{"nodes": &a.Nodes, "cpus": &a.CPUs, "gpus": &a.GPUs, "memory_mib": &a.MemoryMiB, "tasks": &a.Tasks} {
		if values.Has(name) && err == nil {
			*count, err = strconv.Atoi(values.Get(name))
		}
	}
	if err != nil || !a.IsKnown() {
		return Allocation{}, invalid("allocation", "must look like cpus=64&nodes=2: %q", Clip(s))
	}
	return a, a.Validate()
}

// idInDump is the [Run.ID] of a row of a dump. It does not depend on the run's size or labels.
func (r Run) idInDump(startUnixMillis int64) string {
	a := r.Allocation
	b := fmt.Appendf(nil, "karasu-attempt\x00%s\x00%s\x00%d\x00%.0f", r.Workload.Job, a.JobID, startUnixMillis, r.RuntimeSeconds)
	if a.JobID == "" {
		b = fmt.Appendf(b, "\x00%d %d %d %s", a.Nodes, a.CPUs, a.GPUs, a.GPUType)
	}
	return shortHash(b)
}
