package wrapper

import (
	"slices"
	"testing"

	"github.com/karasu-project/karasu/node/platform/slurm"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestVariablesNameThePartitionAndNotItsTypeOfGPU(t *testing.T) {
	layout := slurm.Layout{Unit: slurm.GPU, CPUs: 4, GPUs: 1, PerNode: 4}
	s := &sizing{
		MachineType: "gpu.v100-4cpu-1gpu", Node: catalog.Partition{Name: "gpu.v100", Parent: "gpu"}, Layout: layout,
		Compared: []gpuChoice{{MachineType: "gpu.a100-4cpu-1gpu", Partition: "gpu", Layout: layout}},
	}
	for _, machineType := range []string{"gpu.v100-4cpu-1gpu", "gpu.a100-4cpu-1gpu", "gpu-4cpu-1gpu"} {
		for isInferred, want := range map[bool][]string{
			true:  {"KARASU_NODES=2", "KARASU_MACHINE_TYPE=gpu", "KARASU_UNITS=8"},
			false: {"KARASU_NODES=8", "KARASU_MACHINE_TYPE=gpu-4cpu-1gpu", "KARASU_UNITS=8"},
		} {
			s.Inferred = isInferred
			if got := s.environment(&karasuv1.Configuration{MachineType: machineType, ScaleOut: 8}); !slices.Equal(got, want) {
				t.Errorf("%s has the variables %q, want %q", machineType, got, want)
			}
		}
	}
}
