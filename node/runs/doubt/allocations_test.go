package doubt

import (
	"slices"
	"testing"

	"github.com/karasu-project/karasu/model"
)

func TestWhatSizesCannotExpress(t *testing.T) {
	on := func(machineType string, count, cpus, gpus int, gpuType string, steps model.StepEnding) model.Run {
		return model.Run{
			Configuration: model.Configuration{MachineType: machineType, ScaleOut: count}, RuntimeSeconds: 100, Outcome: model.OK,
			Allocation: model.Allocation{FromDump: true, Nodes: 1, CPUs: cpus, GPUs: gpus, ListsGPUs: true, GPUType: gpuType, Steps: steps},
		}
	}
	ended := func(nodes int, steps model.StepEnding) model.Run { return on("batch", nodes, 64*nodes, 0, "", steps) }
	const part = "gpu-8cpu-1gpu"
	ofEarlierImport := model.Run{Configuration: model.Configuration{MachineType: "gpu", ScaleOut: 1}, RuntimeSeconds: 100, Outcome: model.OK}
	for name, c := range map[string]struct {
		runs []model.Run
		want []Kind
	}{
		"a study of GPUs":            {[]model.Run{on(part, 1, 8, 1, "a100", 0), on(part, 2, 16, 2, "a100", 0)}, nil},
		"another model":              {[]model.Run{on(part, 1, 8, 1, "v100", 0)}, []Kind{OtherGPU}},
		"twice the CPUs":             {[]model.Run{on(part, 1, 4, 1, "", 0), on(part, 1, 8, 1, "", 0)}, []Kind{UnequalAllocations}},
		"GPUs that the node lacks":   {[]model.Run{on("batch", 1, 64, 1, "", 0), on("batch", 1, 64, 2, "", 0)}, []Kind{UnequalAllocations}},
		"whole nodes of a table":     {[]model.Run{on(part, 1, 8, 1, "", 0), ofEarlierImport}, []Kind{UncountedGPUs}},
		"a signal in one run":        {[]model.Run{ended(1, 0), ended(2, model.StepSignalled)}, []Kind{KilledSteps}},
		"a signal in every run":      {[]model.Run{ended(1, model.StepSignalled), ended(2, model.StepSignalled)}, nil},
		"a signal in one of several": {[]model.Run{ended(1, 0), ended(1, 0), ended(1, model.StepSignalled)}, nil},
		"a monitor":                  {[]model.Run{ended(1, 0), ended(2, model.StepExcused)}, nil},
	} {
		var got []Kind
		for _, d := range OfAllocations(c.runs, func(string) string { return "a100" }) {
			got = append(got, d.Kind)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: doubts = %v, want %v", name, got, c.want)
		}
	}
}
