package failure_test

import (
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/failure"
)

// onGPU returns one GPU on a host that is the same for all models.
func onGPU(gpuModel string) failure.Size {
	return failure.Size{
		Configuration: model.Configuration{MachineType: gpuModel, ScaleOut: 1},
		Resources:     model.Resources{VCPUs: 8, MemoryGiB: 64, Accelerated: true, Accelerators: 1, GPUModel: gpuModel},
	}
}

func TestALackOfGPUMemoryIsACauseOfItsOwn(t *testing.T) {
	runs := []failure.Run{{Size: onGPU("t4"), Failed: true}, {Size: onGPU("l4"), Failed: true}, {Size: onGPU("l40s")}}
	m := failure.Fit(mpi, runs, nil)
	if got, want := strings.Join(m.Explain(), ". "), "the job fails on 1xt4 and 1xl4; it may need more GPU memory"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if small, large := m.Risk(onGPU("a10g")).Total, m.Risk(onGPU("a6000")).Total; small < 0.6 || large > 0.2 {
		t.Errorf("the risk is %.2f with 24 GB, and %.2f with 48", small, large)
	}
	if unknown := m.Risk(onGPU("prototype")).TooSmall; unknown > 0.1 {
		t.Errorf("a model of unknown memory is too small with probability %.2f", unknown)
	}
}

func TestAChipOfUnknownVariantMayFitUntilItHasFailed(t *testing.T) {
	for small, chip := range map[string]string{"t4": "v100", "l40s": "a100"} {
		lacks := func(gpuModel string) failure.Run {
			return failure.Run{Size: onGPU(gpuModel), Failed: true, LackedMemory: true}
		}
		if remedies := failure.Fit(mpi, []failure.Run{lacks(small)}, nil).Remedies(onGPU(chip)); remedies < 0.1 {
			t.Errorf("after a failure on the %s, the %s helps with probability %.2f", small, chip, remedies)
		}
		m, sameChip := failure.Fit(mpi, []failure.Run{lacks(chip)}, nil), onGPU(chip)
		sameChip.Configuration.MachineType = "another-partition"
		if remedies := m.Remedies(sameChip); remedies > 0.01 {
			t.Errorf("after a failure on the %s, another one helps with probability %.2f", chip, remedies)
		}
	}
	m := failure.Fit(mpi, []failure.Run{{Size: onGPU("a100"), Failed: true, LackedMemory: true}}, nil)
	if remedies := m.Remedies(onGPU("a100-80")); remedies < 0.1 {
		t.Errorf("after a failure on some A100, one with 80 GB helps with probability %.2f", remedies)
	}
}
