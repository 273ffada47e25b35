package jobservice

import (
	"cmp"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/gpu"
	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// A job that leaves its stand-in, or whose sizes count GPUs, moves to a machine type in the same unit, so that its sizes stay true.

// checkOneStandIn refuses to give an infrastructure to a job on several models of GPU, since a move takes one machine type.
func checkOneStandIn(runs []model.Run, from, wanted *karasuv1.JobLabels) error {
	leavesGPUs := from.GetInfrastructure() == model.Unlabelled && wanted.GetInfrastructure() != "" && countsGPUs(from.GetMachineType())
	for _, r := range runs {
		if other := r.Configuration.MachineType; leavesGPUs && catalog.IsStandIn(r.Workload.Infrastructure, other) && other != from.GetMachineType() {
			return api.Invalid("the job has runs on both %s and %s, which cannot share a machine type; import its table again with its labels", other, from.GetMachineType())
		}
	}
	return nil
}

// inSameUnit returns the machine type to which a job's runs move, given the one that the user has named, which may be "".
func inSameUnit(machines *catalog.Catalog, from *karasuv1.JobLabels, infrastructure, named string) (string, error) {
	present := from.GetMachineType()
	part, _ := catalog.ParsePart(present) // any other name gives the zero value
	switch leavesStandIn := catalog.IsStandIn(from.GetInfrastructure(), present) && infrastructure != ""; {
	case part.GPUs > 0 && named != "" && !catalog.IsPart(named):
		node, err := machines.Lookup(cmp.Or(infrastructure, from.GetInfrastructure()), named)
		if err != nil {
			return "", err
		}
		if node.GPUs < part.GPUs { // a catalog need not state them, so the user's word stands
			return named, nil
		}
		return partOf(node, part), nil
	case from.GetInfrastructure() == catalog.Hosts && named != "" && !catalog.IsPart(named):
		return catalog.OnNode(present, named), nil
	case !leavesStandIn:
		return named, nil
	case countsGPUs(present):
		return oneGPU(machines, present, infrastructure, named)
	}
	if machineType := jobs.InUnit(present, named); machineType != "" {
		return machineType, nil
	}
	return "", errOtherUnit(present)
}

func errOtherUnit(unit string) error {
	return api.Invalid("the job's sizes count %ss, so an infrastructure also needs a machine type in that unit; or import its table again with its labels", unit)
}

// countsGPUs reports whether a stand-in is one GPU, of any model or of a certain one.
func countsGPUs(standIn string) bool {
	return standIn == "gpu" || catalog.IsStandInForGPU(model.Unlabelled, standIn)
}

// oneGPU is [jobs.InUnit] for a stand-in that counts GPUs. It also takes a whole node, and returns one of its GPUs with an
// equal share of its CPUs. In a partition with several models, it chooses the nodes with that of the stand-in.
func oneGPU(machines *catalog.Catalog, standIn, infrastructure, machineType string) (string, error) {
	if machineType == "" {
		return "", errOtherUnit("gpu")
	}
	gpuModel := catalog.ModelOfStandIn(standIn)
	if node, found := machines.WithGPUs(infrastructure, catalog.NodeOf(machineType), gpuModel); found && gpuModel != "" {
		machineType = catalog.OnNode(machineType, node.Name)
	}
	machine, err := machines.Lookup(infrastructure, machineType)
	if err != nil {
		return "", err
	}
	if catalog.IsPart(machine.Name) && machine.GPUs != 1 {
		return "", errOtherUnit("gpu")
	}
	if machine.GPUs == 0 {
		return "", api.Invalid("the job's sizes count GPUs, but the catalog gives %s none; state them in its column gpus, or name another machine type", machine.Name)
	}
	return partOf(machine, catalog.Part{CPUs: int(machine.VCPUs), GPUs: 1}), nil
}

// partOf returns the machine type for a part's GPUs on a machine that has at least as many. It keeps the CPUs, up to those GPUs' share.
func partOf(machine catalog.MachineType, part catalog.Part) string {
	switch {
	case part.Node == machine.Name:
		return part.MachineType()
	case machine.GPUs == part.GPUs:
		return machine.Name
	}
	part.Node, part.CPUs = machine.Name, max(min(part.CPUs, int(machine.VCPUs)*part.GPUs/machine.GPUs), 1)
	return part.MachineType()
}

// contradictionIn returns the doubt that a move gives to the runs whose sizes it changes, if any.
func (s Service) contradictionIn(j stored, m *karasuv1.StoredMove) model.Doubt {
	for _, r := range j.Runs {
		moved := private.Moved(r, m)
		if moved.Configuration == r.Configuration || r.Allocation.FromDump { // the doubts of those follow from their allocations
			continue
		}
		machine, _ := s.Advisor.Catalog.Lookup(moved.Workload.Infrastructure, moved.Configuration.MachineType) // it has been checked
		if gpu.Contradicts(moved.GPUModel, machine.GPUModel) {
			return model.Doubt{Reason: model.DoubtMovedToOtherGPU}
		}
	}
	return model.Doubt{}
}
