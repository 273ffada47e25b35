package jobs

import (
	"slices"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
)

func TestASmallTestIsTheJobsSizeOnlyOnceItRepeats(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		// last has the nodes and the seconds of the runs after ten nights of an hour on eight nodes.
		last []int
		want int
	}{
		"one test":       {[]int{1, 40}, 8},
		"two tests":      {[]int{1, 40, 1, 50}, 1},
		"a smaller size": {[]int{4, 6800}, 4},
		"a short night":  {[]int{8, 40}, 8},
	} {
		var runs []model.Run
		for run := range slices.Chunk(slices.Concat(slices.Repeat([]int{8, 3600}, 10), c.last), 2) {
			runs = append(runs, model.Run{
				Configuration: model.Configuration{MachineType: "c5.xlarge", ScaleOut: run[0]}, RuntimeSeconds: float64(run[1]),
				Outcome: model.OK, Start: time.Date(2026, 3, 1+len(runs), 2, 0, 0, 0, time.UTC),
			})
		}
		if size, isKnown := SizeInProduction(runs); !isKnown || size.ScaleOut != c.want {
			t.Errorf("%s: got %s, want %d nodes", name, size, c.want)
		}
	}
}
