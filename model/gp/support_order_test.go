package gp

import (
	"slices"
	"testing"

	"github.com/karasu-project/karasu/model"
)

func TestSupportInputsRevealNeitherMachineTypeNorUsage(t *testing.T) {
	inputs := func(machineType string, mostUsed int) []float64 {
		var points []model.Point
		for _, nodes := range []int{2, 4, 6, 8, 12, 16, 24} {
			p := model.Point{
				Configuration: model.Configuration{MachineType: machineType, ScaleOut: nodes},
				Resources:     model.Resources{VCPUs: 4, MemoryGiB: 16}, LogRuntime: 1 / float64(nodes), OK: 1,
			}
			if nodes == mostUsed {
				p.OK = 9
			}
			points = append(points, p)
		}
		w, err := TrainSupport(points)
		if err != nil {
			t.Fatal(err)
		}
		if !slices.IsSortedFunc(w.Targets, func(a, b float64) int { return int(1e6 * (b - a)) }) {
			t.Errorf("%s: the runtimes %v do not fall with the size", machineType, w.Targets)
		}
		return w.Inputs
	}
	if a, b := inputs("m6id.xlarge", 12), inputs("m5.xlarge", 4); !slices.Equal(a, b) {
		t.Errorf("the inputs differ:\n%v\n%v", a, b)
	}
}
