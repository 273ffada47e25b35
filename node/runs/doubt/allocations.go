package doubt

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/gpu"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// The kinds that follow from what a job's runs had. They are never stored, so they end with the runs that cause them.
const (
	// OtherGPU runs had another model of GPU than the catalog gives their machine type.
	OtherGPU Kind = "other-gpu"
	// UnequalAllocations are runs on one size that had other GPUs, or twice the CPUs.
	UnequalAllocations Kind = "unequal-allocations"
	// UncountedGPUs are runs on whole nodes whose GPUs are unknown, beside runs that had only some GPUs of those nodes.
	UncountedGPUs Kind = "uncounted-gpus"
	// KilledSteps are completed runs in which a signal ended a step, beside runs in which none did.
	KilledSteps Kind = "killed-steps"
)

// OfAllocations returns the doubts about a workload's runs that their sizes cannot express. listedModel returns the
// catalog's model of GPU for a machine type, or "".
func OfAllocations(runs []model.Run, listedModel func(machineType string) string) (doubts []Doubt) {
	var checks []Doubt
	switch {
	case slices.ContainsFunc(runs, func(r model.Run) bool { return r.Allocation.FromDump }):
		checks = []Doubt{
			{Kind: OtherGPU, Finding: findOtherGPU(runs, listedModel)},
			{Kind: UnequalAllocations, Finding: findUnequalAllocations(runs, "dump", "if the job varies only those, import the dump again with --size NCPUS=cores")},
			{Kind: UncountedGPUs, Finding: findUncountedGPUs(runs)},
			{Kind: KilledSteps, Finding: findKilledSteps(runs)},
		}
	case slices.ContainsFunc(runs, func(r model.Run) bool { return r.Allocation.CPUs > 0 && r.Allocation.GPUs > 0 }):
		checks = []Doubt{{Kind: UnequalAllocations, Finding: findUnequalAllocations(runs, "table", "delete the job's runs, and import only the rows with one of them")}}
	}
	for _, d := range checks {
		if d.Finding != "" {
			doubts = append(doubts, d)
		}
	}
	return doubts
}

func findOtherGPU(runs []model.Run, listedModel func(string) string) string {
	isChecked := map[[2]string]bool{}
	for i := range runs {
		machineType, had := runs[i].Configuration.MachineType, runs[i].Allocation.GPUType
		if had == "" || isChecked[[2]string{machineType, had}] {
			continue
		}
		isChecked[[2]string{machineType, had}] = true
		if listed, node := listedModel(machineType), catalog.NodeOf(machineType); gpu.Contradicts(had, listed) {
			return fmt.Sprintf("a run had another model of GPU, %s, than the %s that the catalog gives %s; add the machine type %s, and import the dump again",
				model.Clip(had), listed, node, model.Clip(catalog.GPUNodeName(node, had)))
		}
	}
	return ""
}

// findUnequalAllocations compares completed runs, whose difference would otherwise pass for noise. Its remedies name
// their source.
func findUnequalAllocations(runs []model.Run, source, remedyForCPUs string) string {
	type extremes struct{ fewestGPUs, mostGPUs, fewestCPUs, mostCPUs int }
	bySize := map[model.Configuration]extremes{}
	for i := range runs {
		size, a := runs[i].Configuration, runs[i].Allocation
		if runs[i].Outcome != model.OK || !a.ListsGPUs {
			continue
		}
		e, isSeen := bySize[size]
		if !isSeen {
			e = extremes{a.GPUs, a.GPUs, a.CPUs, a.CPUs}
		}
		e = extremes{min(e.fewestGPUs, a.GPUs), max(e.mostGPUs, a.GPUs), min(e.fewestCPUs, a.CPUs), max(e.mostCPUs, a.CPUs)}
		switch bySize[size] = e; {
		case e.fewestGPUs != e.mostGPUs:
			return fmt.Sprintf("runs on %s had several numbers of GPUs, %d and %d; give the catalog's machine type its GPUs, as karasu catalog slurm does, and import the %s again",
				size, e.fewestGPUs, e.mostGPUs, source)
		case e.mostGPUs > 0 && e.fewestCPUs > 0 && e.mostCPUs >= 2*e.fewestCPUs:
			return fmt.Sprintf("runs on %s had several numbers of CPUs, %d and %d; %s", size, e.fewestCPUs, e.mostCPUs, remedyForCPUs)
		}
	}
	return ""
}

// findUncountedGPUs keeps a table's whole nodes from telling peers that all GPUs of a node are no faster than one.
func findUncountedGPUs(runs []model.Run) string {
	hasParts := map[string]bool{}
	for i := range runs {
		if runs[i].Allocation.GPUs == 0 {
			continue
		}
		if part, _ := catalog.ParsePart(runs[i].Configuration.MachineType); part.GPUs > 0 {
			hasParts[part.Node] = true
		}
	}
	for i := range runs {
		r := &runs[i]
		// Karasu has seen the GPUs of a run that it has started.
		hasKnownGPUs := r.Allocation.ListsGPUs || r.Origin != "" || r.Trial
		if r.Outcome == model.OK && !hasKnownGPUs && hasParts[r.Configuration.MachineType] {
			return fmt.Sprintf("some count GPUs, but those on %s count whole nodes, of whose GPUs they may have had only some; import their dump again, with AllocTRES",
				r.Configuration)
		}
	}
	return ""
}

// findKilledSteps relies on a monitor being killed in all runs. A few killed runs among many on their size hardly move its median.
func findKilledSteps(runs []model.Run) string {
	completed, signalled, hasUnsignalled := map[model.Configuration]int{}, map[model.Configuration]int{}, false
	for i := range runs {
		if r := &runs[i]; r.Outcome == model.OK && r.Allocation.FromDump {
			completed[r.Configuration]++
			if r.Allocation.Steps == model.StepSignalled {
				signalled[r.Configuration]++
			}
			hasUnsignalled = hasUnsignalled || r.Allocation.Steps == 0
		}
	}
	for i := range runs {
		r := &runs[i]
		isSignalled := r.Outcome == model.OK && r.Allocation.Steps == model.StepSignalled
		if hasUnsignalled && isSignalled && 2*signalled[r.Configuration] >= completed[r.Configuration] {
			return fmt.Sprintf("a signal ended a step of the run %s on %s, unlike in other runs, so its program may have been killed; "+
				"import the dump again with its steps and ExitCode, without --allocations", r.ID()[:shortID], r.Configuration)
		}
	}
	return ""
}

// shortID is the length of an ID in the lists of runs.
const shortID = 8
