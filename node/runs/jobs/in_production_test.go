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

func TestAFewNightsAreAHistoryOnceASizeRecurs(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		// runs has the nodes and the hour of each start.
		runs []int
		want bool
	}{
		"five nights":              {[]int{4, 0, 4, 24, 8, 48, 8, 72, 16, 96}, true},
		"a sweep and two nights":   {[]int{2, 0, 4, 1, 8, 2, 16, 24, 16, 48}, true},
		"a sweep in a slow queue":  {[]int{4, 0, 8, 24, 16, 48}, false},
		"two rounds of one sweep":  {[]int{8, 0, 16, 1, 8, 24, 16, 25}, false},
		"two repeats of each size": {[]int{8, 0, 8, 1, 16, 2, 16, 3}, false},
	} {
		var runs []model.Run
		for run := range slices.Chunk(c.runs, 2) {
			runs = append(runs, model.Run{
				Configuration: model.Configuration{MachineType: "c5.xlarge", ScaleOut: run[0]}, RuntimeSeconds: 3000,
				Outcome: model.OK, Start: time.Date(2026, 3, 1, run[1], 0, 0, 0, time.UTC),
			})
		}
		if size, isKnown := SizeInProduction(runs); isKnown != c.want || size.ScaleOut != 16 {
			t.Errorf("%s: got %s, which is known: %t", name, size, isKnown)
		}
	}
}
