package wire

import (
	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// fromAllocation returns nil for the zero value.
func fromAllocation(a model.Allocation) *karasuv1.RunAllocation {
	if a == (model.Allocation{}) {
		return nil
	}
	return &karasuv1.RunAllocation{
		Nodes: uint32(a.Nodes), Cpus: uint32(a.CPUs), Gpus: uint32(a.GPUs), ListsGpus: a.ListsGPUs, GpuType: a.GPUType, Unit: a.Unit,
		FromDump: a.FromDump, JobId: a.JobID, Steps: karasuv1.StepEnding(a.Steps), RunId: a.RunID, Part: a.Part, MayBeCores: a.MayBeCores,
		IsStray: a.IsStray, TaskName: a.TaskName, MemoryMib: uint32(a.MemoryMiB), Tasks: uint32(a.Tasks),
	}
}

// ToAllocation returns the zero value for nil. It validates nothing.
func ToAllocation(m *karasuv1.RunAllocation) model.Allocation {
	return model.Allocation{
		Nodes: int(m.GetNodes()), CPUs: int(m.GetCpus()), GPUs: int(m.GetGpus()), ListsGPUs: m.GetListsGpus(), GPUType: m.GetGpuType(), Unit: m.GetUnit(),
		FromDump: m.GetFromDump(), JobID: m.GetJobId(), Steps: model.StepEnding(m.GetSteps()), RunID: m.GetRunId(),
		Part: m.GetPart(), MayBeCores: m.GetMayBeCores(), IsStray: m.GetIsStray(),
		TaskName: m.GetTaskName(), MemoryMiB: int(m.GetMemoryMib()), Tasks: int(m.GetTasks()),
	}
}
