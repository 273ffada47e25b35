package allocation

import (
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/gpu"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// The stand-ins that a dump's runs can count, beside one for each model of GPU.
const (
	anyNode = "node"
	anyCore = "core"
	anyRank = "rank"
	anyGPU  = "gpu"
)

// onStandIns returns the rules of [Sizes] for runs whose node is unknown, so that only their differences show a unit.
// The job counts GPUs if their model or their number per node varies, or else cores if those per node vary, and otherwise
// nodes. stated has the stand-ins that it counts elsewhere, which it keeps unless they would hide such a difference.
func onStandIns(runs []Shape, stated []string) func(model.Allocation) model.Configuration {
	var gpusPerNode, cpusPerNode, gpus, cpus span
	models, someLackGPUs, someLackNodes, asksForCores := map[string]bool{}, false, false, false
	for _, s := range runs {
		a := s.Allocation
		gpusPerNode.add(a.GPUs, max(a.Nodes, 1))
		cpusPerNode.add(a.CPUs, a.Nodes)
		gpus.add(a.GPUs, 1)
		cpus.add(a.CPUs, 1)
		if a.GPUs > 0 {
			models[standInOf(a)] = true
		}
		someLackGPUs = someLackGPUs || a.ListsGPUs && a.GPUs == 0
		someLackNodes = someLackNodes || a.Nodes == 0
		asksForCores = asksForCores || a.Unit == model.CoreUnit
	}
	someLackModel := models[anyGPU]
	delete(models, anyGPU)
	statesModel := slices.ContainsFunc(stated, func(name string) bool { return !catalog.IsUnit(name) })
	statesGPUs := statesModel || slices.Contains(stated, anyGPU)
	statesCores := asksForCores || slices.Contains(stated, anyCore) || slices.Contains(stated, anyRank)

	gpusVary := len(models) > 1 || gpusPerNode.varies(1) || gpus.most > 0 && someLackGPUs
	isStudyOfCPUs := !gpusVary && !gpus.varies(1) && cpus.varies(1)
	countsGPUs := gpusVary || statesGPUs && !(asksForCores && isStudyOfCPUs)
	// One model may be followed by another, unless the job has GPUs of which the model is unknown.
	countsModels := len(models) > 1 || statesModel || !someLackModel && !slices.Contains(stated, anyGPU)
	countsCores := countsGPUs || statesCores || someLackNodes || cpusPerNode.varies(sameCPUs)
	core := anyCore
	if slices.Contains(stated, anyRank) {
		core = anyRank
	}

	return func(a model.Allocation) model.Configuration {
		switch {
		case countsGPUs && a.GPUs > 0 && countsModels:
			return model.Configuration{MachineType: standInOf(a), ScaleOut: a.GPUs}
		case countsGPUs && a.GPUs > 0:
			return model.Configuration{MachineType: anyGPU, ScaleOut: a.GPUs}
		case countsCores && a.CPUs > 0:
			return model.Configuration{MachineType: core, ScaleOut: a.CPUs}
		}
		return model.Configuration{MachineType: anyNode, ScaleOut: a.Nodes}
	}
}

// standInOf returns that of a run's model of GPU, or else the one for any GPU.
func standInOf(a model.Allocation) string {
	if name := GPUModels(a.GPUType); name != "" && !strings.Contains(name, "+") {
		return catalog.StandInForGPU(name)
	}
	return anyGPU
}

// GPUModels returns the [model.Run.GPUModel] for some spellings that are joined by "+".
func GPUModels(spellings string) string {
	var names []string
	for spelling := range strings.SplitSeq(spellings, "+") {
		if name := gpu.Parse(spelling); name != "" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), "+")
}

// hasSynonym reports whether another stand-in may name the same unit: cores are ranks, and a GPU has a model.
func hasSynonym(infrastructure, name string) bool {
	if infrastructure != model.Unlabelled {
		return false
	}
	return name == anyCore || name == anyRank || name == anyGPU || catalog.IsStandInForGPU(infrastructure, name)
}

// mostExactStandIn returns the same name for all synonyms. It is a shape's own machine type if that has none.
func (s Shape) mostExactStandIn() string {
	switch name := s.Size.MachineType; {
	case s.Infrastructure == model.Unlabelled && name == anyCore:
		return anyRank
	case s.GPUModel != "" && !strings.Contains(s.GPUModel, "+"):
		return catalog.StandInForGPU(s.GPUModel)
	default:
		return name
	}
}

// withOneName returns the sizes of a job's runs on stand-ins with synonyms, so that all of its tables are one curve.
// Cores are ranks if the job counts those too. GPUs go by their models if it has several, or counts any by its model.
// The name that a search or a tuning uses comes first, since their sizes are not converted.
func withOneName(shapes []Shape) map[Shape]model.Configuration {
	sizes := map[Shape]model.Configuration{}
	isInUse, isStated, models, countsModel := map[string]bool{}, map[string]bool{}, map[string]bool{}, false
	for _, s := range shapes {
		name := s.Size.MachineType
		if s.Allocation.IsKnown() || !hasSynonym(s.Infrastructure, name) {
			continue
		}
		isInUse[name], countsModel = true, countsModel || !catalog.IsUnit(name)
		if s.GPUModel != "" {
			models[s.GPUModel] = true
		}
		if isOfRun := s.Size.ScaleOut > 0; isOfRun {
			sizes[s] = s.Size
		} else {
			isStated[name] = true
		}
	}
	for s, size := range sizes {
		switch name := size.MachineType; {
		case isStated[name]:
		case name == anyRank && isStated[anyCore]:
			size.MachineType = anyCore
		case name == anyCore && isInUse[anyRank], name == anyGPU && (countsModel || len(models) > 1):
			size.MachineType = s.mostExactStandIn()
		}
		sizes[s] = size
	}
	return sizes
}
