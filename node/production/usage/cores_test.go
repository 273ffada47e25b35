package usage

import (
	"strings"
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestFewerCPUsAreAdvisedAfterThreeIdleRuns(t *testing.T) {
	for name, c := range map[string]struct {
		cpus, seconds uint32
		busy          []float64
		want          uint32
	}{
		"a serial job":                     {16, 600, []float64{1, 0.9, 1}, 2},
		"the busiest run decides":          {32, 600, []float64{1, 3.2, 1}, 7},
		"a runtime that was rounded down":  {16, 600, []float64{1.003, 1, 1}, 2},
		"two runs":                         {16, 600, []float64{1, 1}, 0},
		"runs under a minute":              {16, 59, []float64{1, 1, 1}, 0},
		"one thread of each core":          {32, 600, []float64{15.7, 15.7, 15.7}, 0},
		"ranks that accounting cannot see": {16, 600, []float64{0.04, 0.04, 0.04}, 0},
		"GPUs or several nodes":            {0, 600, []float64{0, 0, 0}, 0},
	} {
		var runs []*karasuv1.ResourceUsage
		for _, busy := range c.busy {
			runs = append(runs, &karasuv1.ResourceUsage{
				Ending: completed, ElapsedSeconds: c.seconds, PeakMib: 1000, ScriptMib: 8192, GrantedMib: 8192, MemoryPerCpu: true,
				Cpus: c.cpus, Tasks: 1, CpuSeconds: busy * float64(c.seconds),
			})
		}
		advice := Advise(runs)
		if namesBoth := strings.Contains(advice.GetText(), "--cpus-per-task=") && strings.HasSuffix(advice.GetText(), " with --mem=1506M."); advice.GetCpus() != c.want || namesBoth != (c.want > 0) {
			t.Errorf("%s: %d CPUs are advised, want %d: %s", name, advice.GetCpus(), c.want, advice.GetText())
		}
	}
}
