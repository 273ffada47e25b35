package goal

import (
	"testing"

	"github.com/karasu-project/karasu/model"
)

func TestABillCoversSizesThatItDoesNotList(t *testing.T) {
	on := func(n int, machineType string) model.Configuration {
		return model.Configuration{MachineType: machineType, ScaleOut: n}
	}
	bill := Bill{on(2, "mem"): 90, on(1, "h100"): 90}.With(Bill{on(8, "mem"): 58, on(16, "mem"): 66})
	for size, want := range map[model.Configuration]float64{on(4, "h100"): 360, on(2, "mem"): 14.5, on(8, "mem"): 58, on(12, "mem"): 62, on(32, "mem"): 132} {
		if got, isKnown := bill.Rate(size); got != want || !isKnown {
			t.Errorf("an hour on %s is billed %g, want %g", size, got, want)
		}
	}
	if rate, isKnown := bill.Rate(on(1, "other")); isKnown {
		t.Errorf("an unknown machine type has the rate %g", rate)
	}
}
