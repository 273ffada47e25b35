package advisor_test

import (
	"math"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// reported starts a search among some sizes of m6i.xlarge, and reports runs to it.
func (f fixture) reported(t *testing.T, target float64, nodes []uint32, runs ...[2]float64) (state *karasuv1.SearchState) {
	t.Helper()
	s := newJob("custom", 60e9, target)
	s.MachineTypes, s.ScaleOuts = []string{"m6i.xlarge"}, nodes
	succeeded(f.Start(t.Context(), s))
	for _, r := range runs {
		state = succeeded(f.Report(t.Context(), report("new", "m6i.xlarge", uint32(r[0]), r[1], ok)))
	}
	return state
}

func TestASizeThatMetItsTargetByLuckIsNotTheResult(t *testing.T) {
	state := world{}.open(t).reported(t, 1000, []uint32{6, 8, 10, 12, 16}, [2]float64{16, 690}, [2]float64{6, 1640}, [2]float64{8, 1260}, [2]float64{12, 848}, [2]float64{10, 997})
	best, steps := state.GetIncumbent(), state.GetSteps()
	if nameOf(best) != "12xm6i.xlarge" || best.GetProbabilityOfMeetingTarget() < 0.9 || steps[len(steps)-1].GetBest() != best.GetCostUsd() {
		t.Errorf("the result is %v, and the last step's best $%g; want 12 nodes, which cost 2%% more than 10 and are safe", best, steps[len(steps)-1].GetBest())
	}
}

func TestARiskyResultNamesTheSafeSize(t *testing.T) {
	f := world{}.open(t)
	state := f.reported(t, 1000, []uint32{4, 16}, [2]float64{16, 700}, [2]float64{4, 975})
	answer := f.recommend(t, &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Job: "new"}, MachineTypes: []string{"m6i.xlarge"}, ScaleOuts: []uint32{4, 16}})
	if nameOf(state.GetIncumbent()) != "4xm6i.xlarge" || nameOf(state.GetSafe()) != "16xm6i.xlarge" || nameOf(answer.GetSafe()) != "16xm6i.xlarge" {
		t.Errorf("the result is %s, and the safe size %s in the search and %s in recommend", nameOf(state.GetIncumbent()), nameOf(state.GetSafe()), nameOf(answer.GetSafe()))
	}
}

func TestASearchStopsBeforeATrialThatWouldNotPay(t *testing.T) {
	f := world{}.open(t, func(o *advisor.Options) { o.MinPublishedRuns = 3 })
	next := f.reported(t, 0, []uint32{2, 4, 150}, [2]float64{2, 410}, [2]float64{4, 300}).GetNext()
	if !next.GetStop() || !strings.Contains(strings.Join(next.GetStopNotes(), "\n"), "published only once it has 3") {
		t.Errorf("after two runs, with only 150 nodes left: %v", next)
	}
}

func TestMoreProductionRunsPayForMoreTrials(t *testing.T) {
	trials := func(productionRuns uint32) int {
		f, s := world{}.open(t), newJob("kmeans", 200e9, 0)
		s.ProductionRuns = productionRuns
		_, tried := f.follow(t, s, 20, func(_ int, c *karasuv1.Configuration) (float64, karasuv1.Outcome) { return f.amdahl(c), ok })
		return len(tried)
	}
	// The second trial shows that the first has done the job's work.
	if once, usual, many := trials(1), trials(0), trials(1000); once != 2 || usual <= once || many <= usual {
		t.Errorf("1, 30 and 1,000 production runs pay for %d, %d and %d trials", once, usual, many)
	}
}

func TestASearchSaysIfNoSecondTrialIsWorthItsCost(t *testing.T) {
	f, s := world{}.open(t), newJob("kmeans", 200e9, 0)
	s.ProductionRuns, s.MachineTypes, s.ScaleOuts = 1, []string{"m6i.xlarge"}, []uint32{14, 16}
	succeeded(f.Start(t.Context(), s))
	next := succeeded(f.Report(t.Context(), report("new", "m6i.xlarge", 16, 600, ok))).GetNext()
	if !strings.Contains(strings.Join(next.GetStopNotes(), "\n"), "no search is worth its cost") {
		t.Error(next)
	}
}

func TestOnlyAWitnessMayRunPastTheBestTrial(t *testing.T) {
	f, nodes := world{}.open(t), []uint32{2, 3, 4, 12, 150}
	s := newJob("custom", 60e9, 0)
	s.ProductionRuns, s.MachineTypes, s.ScaleOuts = 1, []string{"m6i.xlarge"}, nodes
	succeeded(f.Start(t.Context(), s))
	var next *karasuv1.Suggestion
	run := func(nodes uint32, seconds float64) {
		next = succeeded(f.Report(t.Context(), report("new", "m6i.xlarge", nodes, seconds, ok))).GetNext()
	}
	run(2, 40)
	run(3, 36)
	if nameOf(next.GetPrediction()) != "12xm6i.xlarge" || next.GetStop() || !next.GetChecksWork() || next.GetLostAfterSeconds() != 0 {
		t.Errorf("after two equally fast trials: %v", next)
	}
	run(12, 35)
	if !next.GetStop() || next.GetChecksWork() || next.GetLostAfterSeconds() == 0 {
		t.Errorf("after an equally fast witness: %v", next)
	}
}

func TestADeadlineThatNeedsATrialIsNotMetAtAnyPrice(t *testing.T) {
	f := world{runs: (&table{job: "new"}).ok("1xm5.8xlarge", 3960, 4000, 4040).runs}.open(t)
	s := newJob("kmeans", 0, 2000)
	s.MachineTypes, s.ScaleOuts = []string{"m5.8xlarge"}, []uint32{1, 2, 4, 8, 16, 32}
	answer := f.recommend(t, s)
	first, safe := firstOf(answer), answer.GetSafe()
	if first.GetConfiguration().GetScaleOut() > 8 || safe.GetConfiguration().GetScaleOut() <= first.GetConfiguration().GetScaleOut() {
		t.Errorf("the answer is %v, and the safe size %v", first, safe)
	}
	s.Confidence = 0.9
	if sure := firstOf(f.recommend(t, s)); sure.GetProbabilityOfMeetingTarget() <= first.GetProbabilityOfMeetingTarget() {
		t.Errorf("with a stated confidence, the answer is %v", sure)
	}
}

func TestRunsBelowACliffDoNotBendTheCurveAboveIt(t *testing.T) {
	f := world{runs: (&table{job: "new", inputBytes: 29e9}).ok("2xr4.2xlarge", 3900).ok("6xr4.2xlarge", 250).ok("12xr4.2xlarge", 180).runs}.open(t)
	predicted := succeeded(f.Predict(t.Context(), &karasuv1.PredictRequest{Target: &karasuv1.PredictionTarget{Job: "new"}, Nodes: 5})).GetPrediction()
	tried := succeeded(f.Predict(t.Context(), &karasuv1.PredictRequest{Target: &karasuv1.PredictionTarget{Job: "new"}, Nodes: 6})).GetPrediction()
	if predicted.GetRuntimeSeconds() > 330 || tried.GetRuntimeHighSeconds() > 1.2*250 {
		t.Errorf("5 nodes take %g s, and 6 nodes up to %g s", predicted.GetRuntimeSeconds(), tried.GetRuntimeHighSeconds())
	}
}

func TestASearchTriesASmallSizeBeforeItGivesUp(t *testing.T) {
	s := smoothSearch(5000)
	for nodes := range uint32(32) {
		s.ScaleOuts = append(s.ScaleOuts, nodes+1)
	}
	state, tried := world{}.open(t).follow(t, s, 15, func(_ int, c *karasuv1.Configuration) (float64, karasuv1.Outcome) {
		if c.GetScaleOut() > 3 {
			return 40, karasuv1.Outcome_OUTCOME_FAILED
		}
		return smoothSeconds(c), ok
	})
	if !state.GetNext().GetStop() || state.GetIncumbent() == nil {
		t.Errorf("only up to 3 nodes work, and %v end on %s", tried, nameOf(state.GetIncumbent()))
	}
}

func TestAChanceFailureIsRepeatedIfItsSizeMayBeTheBest(t *testing.T) {
	s, lost := smoothSearch(1200), false
	s.ScaleOuts = []uint32{6, 8, 10, 16}
	f := world{}.open(t)
	succeeded(f.Start(t.Context(), s))
	var state *karasuv1.SearchState
	for _, nodes := range []uint32{16, 6, 8, 10, 8} {
		c := &karasuv1.Configuration{MachineType: "m5.8xlarge", ScaleOut: nodes}
		request := report("new", c.GetMachineType(), nodes, smoothSeconds(c), ok)
		if nodes == 8 && !lost {
			request.Outcome, lost = karasuv1.Outcome_OUTCOME_FAILED, true
		}
		state = succeeded(f.Report(t.Context(), request)) // the last is accepted only if the search has asked for it
	}
	if nameOf(state.GetIncumbent()) != "8xm5.8xlarge" || !state.GetNext().GetStop() {
		t.Errorf("the search is on %s, and goes on with %v", nameOf(state.GetIncumbent()), state.GetNext())
	}
}

func TestARunThatAgreesWithAPeersModelKeepsItsCurve(t *testing.T) {
	for _, tried := range []int{2, 4, 8, 12} {
		f := newFixture(t)
		f.RuntimeModels = sharedModels{shared(t, "globex", grepRuns("x", 10, 20, 40))}
		meanError := func(target *karasuv1.PredictionTarget) (sum float64) {
			request := &karasuv1.SweepRequest{Target: target, MachineTypes: []string{"m4.xlarge"}, Nodes: []uint32{2, 4, 8, 12}}
			for _, p := range succeeded(f.Sweep(t.Context(), request)).GetPredictions() {
				sum += math.Abs(math.Log(p.GetRuntimeSeconds() / grepSeconds(4, 30, 100, int(p.GetNodes()))))
			}
			return sum / 4
		}
		before, run := meanError(grep(nil)), grepRuns("own", 30)[0]
		run.Workload.Arguments[0].Number = 100
		run.Configuration, run.RuntimeSeconds = model.Configuration{MachineType: "m4.xlarge", ScaleOut: tried}, grepSeconds(4, 30, 100, tried)
		f.add(t, []model.Run{run})
		if after := meanError(&karasuv1.PredictionTarget{Job: "own"}); after > before {
			t.Errorf("a run on %d nodes raises the error from %.3f to %.3f", tried, before, after)
		}
	}
}
