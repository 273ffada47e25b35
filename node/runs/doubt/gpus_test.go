package doubt

import (
	"math"
	"testing"

	"github.com/karasu-project/karasu/model"
)

func TestOfGPUs(t *testing.T) {
	on := func(gpus int, name string, seconds float64) model.Point {
		return model.Point{
			Configuration: model.Configuration{MachineType: name, ScaleOut: gpus}, LogRuntime: math.Log(seconds), OK: 1,
			Resources: model.Resources{Accelerated: true, Accelerators: 1, GPUModel: name},
		}
	}
	for _, c := range []struct {
		name       string
		points     []model.Point
		isDoubtful bool
	}{
		{"speeds as times", []model.Point{on(1, "t4", 30), on(1, "rtx3090", 70), on(1, "a100-80", 121)}, true},
		{"an early failure", []model.Point{on(1, "l4", 2.87), on(1, "l40s", 31), on(1, "h100-sxm", 14)}, true},
		{"times", []model.Point{on(1, "t4", 121), on(1, "rtx3090", 70), on(1, "a100-80", 30)}, false},
		{"a job that hardly uses its GPU", []model.Point{on(1, "t4", 100), on(1, "h100-sxm", 120)}, false},
		{"double precision", []model.Point{on(1, "p100", 100), on(1, "rtx4090", 400)}, false},
		{"similar models", []model.Point{on(1, "rtx4090", 50), on(1, "h100-pcie", 100)}, false},
		{"more of the weaker model", []model.Point{on(8, "l4", 50), on(1, "h100-sxm", 100)}, false},
		{"an unknown model", []model.Point{on(1, "acme", 10), on(1, "h100-sxm", 100)}, false},
		{"a failure", failedBut(1, []model.Point{on(1, "t4", 1), on(1, "h100-sxm", 100)}), false},
		{"one odd machine", []model.Point{on(1, "t4", 100), on(1, "rtx3090", 40), on(1, "a100-80", 30), on(1, "h100-sxm", 50)}, false},
	} {
		if got := OfGPUs(c.points); (len(got) > 0) != c.isDoubtful {
			t.Errorf("%s: got the doubts %v", c.name, got)
		}
	}
}
