package advisor_test

import (
	"slices"
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestANarrowMissDoesNotBuyAFarDearerTrial(t *testing.T) {
	s := smoothSearch(1000)
	s.ScaleOuts = []uint32{1, 2, 16}
	job := inTurn(map[float64][]float64{1: {1500}, 2: {950, 1020, 1040, 1030, 1020, 980}, 16: {800}})
	f := searchedOn(t, s, job, 2, 1)
	if nodes := nodesOfRuns(f.produce(t, runOn(2, 1, 0), 12, job)); slices.Max(nodes) > 2 {
		t.Errorf("the job runs on %v nodes", nodes)
	}
}

// searchedOnAPlateau returns a job that scales well, except between the two largest sizes that its search has measured.
func searchedOnAPlateau(t *testing.T) (fixture, secondsOn) {
	t.Helper()
	s := smoothSearch(2500)
	s.ScaleOuts = []uint32{4, 8, 12, 16, 24, 32, 48}
	job := inTurn(map[float64][]float64{4: {3300}, 8: {2700}, 12: {2100}, 16: {2000}, 24: {1400}, 32: {1150}, 48: {800}})
	return searchedOn(t, s, job, 12, 4, 8, 16), job
}

func TestASmallStepDoesNotShowThatALateJobCannotScale(t *testing.T) {
	for _, target := range []float64{1000, 1250, 1500} {
		f, job := searchedOnAPlateau(t)
		f.produce(t, runOn(12, 1, 0), 15, job)
		nodes := nodesOfRuns(f.produce(t, runOn(12, 1, target), 15, job))
		if job(float64(nodes[len(nodes)-1])) > target {
			t.Errorf("with a target of %g s, the job runs on %v nodes", target, nodes)
		}
	}
}

func TestAnUntriedSizeHasAChanceIfItsIntervalContainsTheTarget(t *testing.T) {
	const target = 1150
	f, job := searchedOnAPlateau(t)
	f.produce(t, runOn(12, 1, 0), 30, job)
	withoutTrial := runOn(12, 1, target)
	withoutTrial.NoTrial = true
	f.produce(t, withoutTrial, 1, job)
	sweep := succeeded(f.Sweep(t.Context(), &karasuv1.SweepRequest{Target: &karasuv1.PredictionTarget{Job: "new"}})).GetPredictions()
	largest := sweep[len(sweep)-1]
	containsTarget := largest.GetRuntimeLowSeconds() < target && target < largest.GetRuntimeSeconds()
	if !containsTarget || largest.GetProbabilityOfMeetingDeadline() < 0.1 {
		t.Error(largest)
	}
}

func TestAFasterSizeIsNoLessPunctualAfterASlowPeriod(t *testing.T) {
	s := smoothSearch(2000)
	s.ScaleOuts = []uint32{8, 16, 20, 24, 32, 40}
	usual := func(nodes float64) float64 { return 100 + 25000/nodes }
	f := searchedOn(t, s, usual, 16, 8, 40)
	f.produce(t, runOn(16, 1, 0), 15, usual)
	f.produce(t, runOn(16, 0, 0), 15, func(nodes float64) float64 { return 2 * usual(nodes) })
	now := nodesOfRuns(f.produce(t, runOn(16, 0, 0), 15, usual))[14]
	for _, p := range succeeded(f.Sweep(t.Context(), &karasuv1.SweepRequest{Target: &karasuv1.PredictionTarget{Job: "new"}})).GetPredictions() {
		if p.GetNodes() >= now && p.GetProbabilityOfMeetingDeadline() < 0.9 {
			t.Errorf("the job is in time on %d nodes, but: %v", now, p)
		}
	}
}
