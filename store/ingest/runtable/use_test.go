package runtable

import (
	"testing"

	"github.com/karasu-project/karasu/model"
)

func TestCPUTimeAsSacctPrintsIt(t *testing.T) {
	for cell, want := range map[string]float64{"00:03.250": 3.25, "59:58": 3598, "01:00:31": 3631, "2-03:00:00": 183600, "": 0, "INVALID": 0, "12": 0} {
		if got := parseCPUSeconds(cell); got != want {
			t.Errorf("%q is %g seconds, want %g", cell, got, want)
		}
	}
}

func FuzzUseInADump(f *testing.F) {
	f.Add("1-02:03:04", "1.5G", "8", "3")
	f.Fuzz(func(t *testing.T, cpu, memory, tasks, nodes string) {
		p := &plan{raw: map[string]int{sacctPeakKey: 0, "ntasks": 1, "nnodes": 2}}
		peak, _ := p.peakOfStep([]string{memory, tasks, nodes})
		use := model.Use{CPUSeconds: parseCPUSeconds(cpu), PeakBytes: peak}
		if err := use.Validate(); err != nil {
			t.Error(err)
		}
	})
}
