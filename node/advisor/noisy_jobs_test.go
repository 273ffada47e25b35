package advisor_test

import (
	"slices"
	"testing"
)

// inTurn is a job that takes each size's runtimes in turn, and then repeats them.
func inTurn(seconds map[float64][]float64) secondsOn {
	runs := map[float64]int{}
	return func(nodes float64) float64 {
		all := seconds[nodes]
		runs[nodes]++
		return all[(runs[nodes]-1)%len(all)]
	}
}

func TestSlowRunsOfALateBaselineAreNoSaving(t *testing.T) {
	s := smoothSearch(490)
	s.ScaleOuts = []uint32{4, 10, 12}
	job := inTurn(map[float64][]float64{4: {600}, 10: {440, 445, 720, 720, 720}, 12: {420, 425, 430, 420, 420, 570, 540, 420, 430, 540}})
	f := searchedOn(t, s, job, 12, 10, 4)
	for range 24 {
		f.produce(t, runOn(10, 1, 0), 1, job)
		if stated := succeeded(f.runs.GetTuning(t.Context(), "new")).GetStatus().GetSavings(); stated.GetSavedUsd() > 0 {
			t.Fatal(stated)
		}
	}
}

func TestOneSlowRunDoesNotMoveAJobToASizeThatHasOnlyBeenLate(t *testing.T) {
	s := smoothSearch(490)
	s.ScaleOuts = []uint32{2, 4, 6, 8, 10, 12}
	job := inTurn(map[float64][]float64{2: {1400}, 4: {600}, 6: {503}, 8: {455, 1040}, 10: {445, 445, 445, 720, 445}, 12: {540}})
	f := searchedOn(t, s, job, 8, 2, 12, 10, 6, 4)
	if nodes := nodesOfRuns(f.produce(t, runOn(8, 1, 0), 8, job)); slices.Contains(nodes, 6) {
		t.Errorf("the job runs on %v nodes", nodes)
	}
}
