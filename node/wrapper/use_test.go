package wrapper

import (
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/meter"
)

func TestALowerBoundOfCPUTimeIsKeptButShowsNoIdleCores(t *testing.T) {
	for isPartial, want := range map[bool]float64{false: 3, true: 0} {
		end := Ending{WallSeconds: 100, Local: &meter.Reading{CPUSeconds: 300, IsPartial: isPartial}}
		run := model.Run{Outcome: model.OK, RuntimeSeconds: 100, Use: end.Use(model.Configuration{MachineType: "rank", ScaleOut: 8})}
		if got := run.BusyCoresOfOneNode(model.Resources{}); got != want || run.Use.CPUSeconds != 300 {
			t.Errorf("%+v shows %g busy cores, want %g", run.Use, got, want)
		}
	}
}
