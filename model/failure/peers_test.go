package failure

import (
	"testing"

	"github.com/karasu-project/karasu/model"
)

func TestAPeersGPUMemoryGrowsWithTheInput(t *testing.T) {
	summary := &model.Summary{Points: []model.Point{{
		Configuration: model.Configuration{MachineType: "t4", ScaleOut: 1}, OK: 1,
		Resources: model.Resources{VCPUs: 8, MemoryGiB: 64, Accelerated: true, Accelerators: 1, GPUModel: "t4"},
	}}}
	theirs, ours := evidenceOfSummary(summary, 1).survived[0], evidenceOfSummary(summary, 4).survived[0]
	if ratio := ours[totalGPUMemory] / theirs[totalGPUMemory]; ratio != 4 {
		t.Errorf("four times the input needs %g times the GPU memory", ratio)
	}
}
