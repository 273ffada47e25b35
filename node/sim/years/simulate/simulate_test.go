package main

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/karasu-project/karasu/node/sim/years"
)

func TestYears(t *testing.T) {
	if testing.Short() {
		t.Skip("a year takes several seconds")
	}
	// Between them these have every mode, with and without a target. In the last, the code
	// changes between two month ends. make years runs hundreds.
	for _, seed := range []uint64{4, 7, 17, 28, 34, 36, 2051} {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			life, err := live(t.Context(), years.Generate(seed))
			if err != nil {
				t.Fatal(err)
			}
			if r := years.Score(life); len(violations(r)) > 0 || r.Share() < 0.6 {
				t.Error(trace(life), line(r))
			}
		})
	}
}

// In this year with measured noise, the runs of a holiday would otherwise vouch for a size that is late afterwards.
func TestAHolidayCausesNoLateRunLongAfterwards(t *testing.T) {
	if testing.Short() {
		t.Skip("a year takes several seconds")
	}
	t.Parallel()
	life, err := live(t.Context(), years.GenerateHard(5228))
	if err != nil {
		t.Fatal(err)
	}
	if r := years.Score(life); r.SuspendedRuns > 0 || r.Share() < 0.8 {
		t.Error(line(r))
	}
}

// checkBound tunes the first runs of a hard year, and checks the bound on harm.
func checkBound(t *testing.T, seed uint64, runs int) {
	t.Helper()
	if testing.Short() {
		t.Skip("a year takes several seconds")
	}
	y := years.GenerateHard(seed)
	y.Runs = y.Runs[:runs]
	life, err := live(t.Context(), y)
	if err != nil {
		t.Fatal(err)
	}
	if r := years.Score(life); !r.WithinBound() {
		t.Error(trace(life), line(r))
	}
}

// In this year, the first baseline runs of a weekly peak are all a little slower than is typical.
func TestTheBoundHoldsIfTheBaselineIsOverestimated(t *testing.T) {
	t.Parallel()
	checkBound(t, 6172, 80)
}

// In this year, the month ends still seem to recur among the runs that they do not contain.
func TestTheSearchForPeaksEnds(t *testing.T) {
	t.Parallel()
	checkBound(t, 8088, 210)
}

// In this year, an upgrade leaves runs without a comparison next to runs that have one.
func TestTheRangeOfASavingIsFinite(t *testing.T) {
	if testing.Short() {
		t.Skip("a year takes several seconds")
	}
	t.Parallel()
	life, err := live(t.Context(), years.GenerateHard(8010))
	if err != nil {
		t.Fatal(err)
	}
	if r := years.Score(life); r.Margin > r.Untuned {
		t.Error(line(r))
	}
}

func TestAYearRepeats(t *testing.T) {
	var outcomes [2][]years.Outcome
	for i := range outcomes {
		y := years.Generate(25)
		y.Runs = y.Runs[:30]
		life, err := live(t.Context(), y)
		if err != nil {
			t.Fatal(err)
		}
		outcomes[i] = life.Outcomes
	}
	if !reflect.DeepEqual(outcomes[0], outcomes[1]) {
		t.Errorf("the same seed gave\n%v\nand\n%v", outcomes[0], outcomes[1])
	}
}
