package wrapper

import (
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/meter"
)

func TestALowerBoundOfCPUTimeShowsNoIdleCores(t *testing.T) {
	for _, c := range []struct {
		size      model.Configuration
		isPartial bool
		want      float64
	}{
		{model.Configuration{MachineType: "rank", ScaleOut: 8}, false, 300},
		{model.Configuration{MachineType: "rank", ScaleOut: 8}, true, 0},
		{model.Configuration{MachineType: "rank", ScaleOut: 4}, true, 300},
		{model.Configuration{MachineType: "ws-2cpu", ScaleOut: 4}, true, 0},
	} {
		end := Ending{WallSeconds: 100, Local: &meter.Reading{CPUSeconds: 300, IsPartial: c.isPartial}}
		if got := end.Use(c.size).CPUSeconds; got != c.want {
			t.Errorf("%+v: the run keeps %g CPU seconds", c, got)
		}
	}
}
