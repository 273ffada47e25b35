package jobs

import (
	"cmp"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/allocation"
)

// AdoptLabels gives a run the labels that it lacks, from a later command for its job, and keeps it from being published.
// Empty labels add nothing. A run on a stand-in moves to the command's machine type, or to one CPU of it.
// A run with an allocation can always move, and is counted in that type if it describes the run.
func AdoptLabels(run model.Run, given model.Topic, machineType string) (_ model.Run, isChanged bool) {
	topic, isChanged := completed(run.Workload.Topic(), given)
	if !isChanged {
		return run, false
	}
	unit := run.Configuration.MachineType
	if leavesStandIn := catalog.IsStandIn(run.Workload.Infrastructure, unit) && topic.Infrastructure != model.Unlabelled; leavesStandIn {
		name := InUnit(unit, machineType)
		if _, isExecutor := model.ParseExecutorShape(machineType); run.Allocation.IsKnown() && machineType != "" && !isExecutor {
			name, run.Allocation.Unit = cmp.Or(name, machineType), allocation.UnitOf(machineType)
		}
		if name == "" {
			return run, false
		}
		run.Configuration.MachineType = name
	}
	run.Workload.Infrastructure, run.Workload.Framework, run.Workload.Algorithm = topic.Infrastructure, topic.Framework, topic.Algorithm
	run.Doubts = run.Doubts.Or(model.DoubtAdoptedLabels)
	return run, true
}

// completed returns a topic with the labels that it lacks. It is unchanged if the given ones contradict it.
func completed(stored, given model.Topic) (_ model.Topic, isChanged bool) {
	if stored.IsLabelled() {
		return stored, false
	}
	out := stored
	if isOnlyCloudOf(stored.Infrastructure, given.Infrastructure) {
		out.Infrastructure = model.Unlabelled
	}
	for kept, label := range map[*string]string{&out.Infrastructure: given.Infrastructure, &out.Framework: given.Framework, &out.Algorithm: given.Algorithm} {
		switch {
		case label == "", label == model.Unlabelled:
		case *kept == model.Unlabelled:
			*kept = label
		case *kept != label:
			return stored, false
		}
	}
	return out, out != stored
}

// isOnlyCloudOf reports whether a stored label is the cloud of an infrastructure, as aws is of aws-ec2. A table's
// machine types show no more than that.
func isOnlyCloudOf(stored, infrastructure string) bool {
	machines := catalog.Builtin()
	return slices.Contains(machines.Clouds(), stored) && machines.SameMachines(stored, infrastructure)
}

// InUnit returns the machine type of which one is one of a stand-in: the given type, or one CPU of its node. It is ""
// if there is none.
func InUnit(standIn, machineType string) string {
	part, isPart := catalog.ParsePart(machineType)
	_, isExecutor := model.ParseExecutorShape(machineType)
	isWhole := machineType != "" && !isPart && !isExecutor
	countsCPUs := standIn == "core" || standIn == "rank"
	switch {
	case standIn == "node" && isWhole,
		standIn == "worker" && (isWhole || isExecutor),
		standIn == "gpu" && part.GPUs == 1,
		countsCPUs && part.CPUs == 1 && part.GPUs == 0:
		return machineType
	case countsCPUs && isWhole:
		return catalog.Part{Node: machineType, CPUs: 1}.MachineType()
	}
	return ""
}
