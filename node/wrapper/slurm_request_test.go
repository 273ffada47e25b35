package wrapper

import (
	"testing"

	"github.com/karasu-project/karasu/node/platform/slurm"
)

func TestATinyPeakCountsOnlyIfSlurmHasSeenTheProgram(t *testing.T) {
	for _, c := range []struct {
		seconds, cpuSeconds float64
		want                uint32
	}{{600, 590, 32}, {600, 1, 6}, {20, 20, 6}} {
		end := Ending{WallSeconds: c.seconds, Slurm: &slurm.Record{PeakMiB: 6, ElapsedSeconds: c.seconds, CPUSeconds: c.cpuSeconds}}
		if got := peakOf(end); got != c.want {
			t.Errorf("%+v: got %d MiB", c, got)
		}
	}
}
