package advisor_test

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"

	reports "github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const timeLimit = 3000

func mostlyParallel(work float64) secondsOn {
	return func(nodes float64) float64 { return work * (400 + 2000/nodes) }
}

func searchFromOneNode(target float64) *karasuv1.SearchSettings {
	s := smoothSearch(target)
	s.ScaleOuts, s.ScaleOutsAssumed = []uint32{1, 2, 4, 8, 16}, true
	return s
}

// growingJob is a job that is ended at the time limit, and that fails on too few nodes.
type growingJob struct {
	work, target                         float64
	minNodes                             uint32
	statesInput, statesLimit, statesSize bool
}

// produce returns the job's sizes, and the number of runs that did not complete.
func (job growingJob) produce(t *testing.T, f fixture, runs int) (nodes []uint32, lost int) {
	t.Helper()
	tuner := f.tuner(t)
	for range runs {
		r := runOn(1, 0, job.target)
		r.Job, r.RunId, r.SizeUnstated = "new", f.Now().String(), !job.statesSize
		if job.statesInput {
			r.InputBytes = job.work * goalInputBytes
		}
		if job.statesLimit {
			r.LimitSeconds = timeLimit
		}
		n := succeeded(tuner.BeginRun(t.Context(), connect.NewRequest(r))).Msg.GetConfiguration().GetScaleOut()
		ending := &karasuv1.FinishRunRequest{Run: r, RuntimeSeconds: mostlyParallel(job.work)(float64(n)), Result: karasuv1.RunResult_RUN_RESULT_SUCCEEDED}
		switch {
		case n < job.minNodes:
			ending.RuntimeSeconds, ending.Result = 200, karasuv1.RunResult_RUN_RESULT_FAILED
			lost++
		case ending.GetRuntimeSeconds() > timeLimit:
			ending.RuntimeSeconds, ending.Result, ending.TimedOut = timeLimit, karasuv1.RunResult_RUN_RESULT_CANCELLED, true
			lost++
		}
		succeeded(tuner.FinishRun(t.Context(), connect.NewRequest(ending)))
		nodes = append(nodes, n)
	}
	return nodes, lost
}

func TestAJobLeavesTheResultOfItsSearchOnceItHasOutgrownIt(t *testing.T) {
	for job, maxLost := range map[growingJob]int{
		{work: 2, statesInput: true, statesLimit: true}: 0,
		{work: 2, statesLimit: true}:                    1,
		{work: 2}:                                       1,
		{work: 3, statesLimit: true}:                    2,
		{work: 2, statesInput: true, minNodes: 2}:       2,
		{work: 2, statesInput: true, minNodes: 4}:       3,
	} {
		for _, target := range []float64{0, 2900, 20000} {
			for _, before := range []int{0, 4} {
				f := searchedOn(t, searchFromOneNode(target), mostlyParallel(1), 1, 2, 4)
				first := growingJob{work: 1, statesInput: job.statesInput, statesLimit: job.statesLimit}
				first.produce(t, f, before)
				nodes, lost := job.produce(t, f, 12)
				last, stated := nodes[11], succeeded(f.runs.GetTuning(t.Context(), "new")).GetStatus().GetSavings()
				if lost > maxLost || last > 6 || int(stated.GetFailures()) != lost || stated.GetSavedUsd() > 0 {
					t.Errorf("%+v, target %g, after %d runs: %d runs are lost on %v: %v", job, target, before, lost, nodes, stated)
				}
				named := f.nodesNamed(t, 0)
				for command, n := range named[:2] { // the third is a run without the limit
					if n > 0 && (n < job.minNodes || mostlyParallel(job.work)(float64(n)) > timeLimit) {
						t.Errorf("%+v, target %g, after %d runs: command %d names %d nodes after %v", job, target, before, command, n, nodes)
					}
				}
				if nodes, _ = first.produce(t, f, 12); nodes[11] > 1 && target != 2900 {
					t.Errorf("%+v, target %g, after %d runs: with its former work, the job runs on %v", job, target, before, nodes)
				}
			}
		}
	}
}

func TestAJobKeepsAStatedSizeAndOneThatFailsForNoKnownCause(t *testing.T) {
	for _, job := range []growingJob{{work: 2, statesLimit: true, statesSize: true}, {work: 1, minNodes: 100, statesInput: true}} {
		f := searchedOn(t, searchFromOneNode(0), mostlyParallel(1), 1, 2, 4)
		growingJob{work: 1, statesInput: job.statesInput, statesSize: job.statesSize}.produce(t, f, 3)
		if nodes, _ := job.produce(t, f, 5); slices.Max(nodes) > 1 {
			t.Errorf("%+v runs on %v nodes", job, nodes)
		}
		reason := succeeded(f.runs.GetTuning(t.Context(), "new")).GetStatus().GetReason()
		caveats := strings.Join(f.recommend(t, storedJob()).GetCaveats(), "; ")
		if !strings.Contains(reason, "such as 2xm5.8xlarge") || !strings.Contains(caveats, "last 5 runs") {
			t.Errorf("%+v:\n%s\n%s", job, reason, caveats)
		}
	}
}

func TestAJobThatFailsOnEverySizeStopsGrowing(t *testing.T) {
	f := searchedOn(t, searchFromOneNode(0), mostlyParallel(1), 1, 2, 4, 8, 16)
	growingJob{work: 1, statesInput: true}.produce(t, f, 3)
	if nodes, _ := (growingJob{work: 2, minNodes: 100, statesInput: true}).produce(t, f, 10); slices.Max(nodes) > 4 || slices.Max(nodes[4:]) > 1 {
		t.Errorf("the job runs on %v nodes", nodes)
	}
}

// However often it grows and shrinks, a job loses no run on a size that has been too small for that much work.
func TestAJobDoesNotReturnToASizeThatItHasOutgrown(t *testing.T) {
	for seed := range uint64(12) {
		random := rand.New(rand.NewPCG(seed, 5))
		f := searchedOn(t, searchFromOneNode(oneOf(random, 0.0, 20000)), mostlyParallel(1), oneOf(random, []uint32{1}, []uint32{1, 2}, []uint32{1, 4})...)
		growingJob{work: 1, statesInput: true}.produce(t, f, 2)
		var story [][]uint32
		heaviest := 1.0
		for range 5 {
			work := oneOf(random, 1.0, 2, 3)
			nodes, lost := growingJob{work: work, minNodes: uint32(work), statesInput: true}.produce(t, f, 6)
			story = append(story, nodes)
			if lost > 3 || work == heaviest && lost > 0 {
				t.Fatalf("seed %d: with %g times the input, %d runs are lost in the last of %v", seed, work, lost, story)
			}
			heaviest = max(heaviest, work)
		}
	}
}

func TestAJobThatHasTimedOutGoesOnToMeetItsTarget(t *testing.T) {
	for _, measured := range [][]uint32{{1}, {1, 2}, {1, 4}} {
		f := searchedOn(t, searchFromOneNode(2000), mostlyParallel(0.25), measured...)
		growingJob{work: 0.25, statesLimit: true}.produce(t, f, 2)
		nodes, lost := growingJob{work: 2, statesLimit: true}.produce(t, f, 7)
		answer := f.recommend(t, storedJob())
		if lost > 1 || nodes[6] < 4 || nodes[6] > 8 || firstOf(answer).GetConfiguration().GetScaleOut() < 4 || answer.GetSafe().GetConfiguration().GetScaleOut() == 1 {
			t.Errorf("after trials on %v, the job runs on %v, and is advised %v or %v", measured, nodes, firstOf(answer).GetConfiguration(), answer.GetSafe())
		}
	}
}

func TestAStudySaysThatProductionHasOutgrownItsResult(t *testing.T) {
	s := searchFromOneNode(0)
	s.MinEfficiency = 0.95
	f := searchedOn(t, s, mostlyParallel(1), 1, 2, 4)
	growingJob{work: 2}.produce(t, f, 3)
	answer := f.recommend(t, storedJob())
	sweep := succeeded(f.Sweep(t.Context(), &karasuv1.SweepRequest{Target: &karasuv1.PredictionTarget{Job: "new"}}))
	for _, notes := range [][]string{answer.GetCaveats(), {answer.GetFirstOutgrown()}, sweep.GetBasis().GetNotes()} {
		if !strings.Contains(strings.Join(notes, "; "), "ran out of time") {
			t.Error(notes)
		}
	}
}

func TestAnEnlargedJobThatOutgrowsItsSizeSoonCompletesAgain(t *testing.T) {
	for job, maxLost := range map[growingJob]int{{work: 1.3, minNodes: 4, statesInput: true}: 2, {work: 2.5}: 1} {
		for _, job.target = range []float64{1500, 1700, 1900, 2200} {
			f := searchedOn(t, searchFromOneNode(20000), mostlyParallel(1), 1)
			growingJob{work: 1, target: job.target, statesInput: job.statesInput}.produce(t, f, 3)
			if nodes, lost := job.produce(t, f, 10); lost > maxLost {
				t.Errorf("%+v loses %d runs on %v", job, lost, nodes)
			}
		}
	}
}

func TestNoAnswerOffersASizeThatTheJobHasOutgrown(t *testing.T) {
	for _, budget := range []float64{0, 2.2} {
		s := searchFromOneNode(0)
		s.BudgetUsd = budget
		f, light := searchedOn(t, s, mostlyParallel(1), 1, 2), growingJob{work: 1, statesInput: true}
		light.produce(t, f, 3)
		growingJob{work: 2, minNodes: 3, statesInput: true}.produce(t, f, 6)
		light.produce(t, f, 4)
		asked := storedJob()
		asked.Workload.InputBytes = 2 * goalInputBytes
		var printed bytes.Buffer
		reports.PrintRecommendation(&printed, asked, f.recommend(t, asked))
		headline, _, _ := strings.Cut(printed.String(), "\n")
		if !strings.Contains(headline, "4xm5") || strings.Contains(headline, "Keep") || strings.Contains(headline, "safer") {
			t.Error(printed.String())
		}
	}
}

func TestARunThatReplacesATimeoutIsNeitherLateNorComparedWithLessWork(t *testing.T) {
	s := searchFromOneNode(0)
	s.ScaleOuts, s.ScaleOutsAssumed = []uint32{1, 4, 8}, false
	f, light := searchedOn(t, s, mostlyParallel(0.2), 1), growingJob{work: 0.2, statesLimit: true}
	light.produce(t, f, 3)
	growingJob{work: 1.6, statesLimit: true}.produce(t, f, 5)
	extraUSD := 4 * 1.536 / 3600 * (4*mostlyParallel(1.6)(4) - mostlyParallel(1.6)(1))
	got := succeeded(f.runs.GetTuning(t.Context(), "new")).GetStatus().GetSavings()
	if got.GetDeadlineMisses() > 1 || got.GetSavedUsd() > 0 || -got.GetSavedUsd()-got.GetMarginUsd() > extraUSD {
		t.Errorf("the extra cost is $%.2f, but: %v", extraUSD, got)
	}
	light.produce(t, f, 6)
	if status := succeeded(f.runs.GetTuning(t.Context(), "new")).GetStatus(); status.GetHarmedRuns() > 0 {
		t.Error(status.GetReason())
	}
}

func TestAPeakThatTimedOutDoesNotBendTheCurveOnceItHasPassed(t *testing.T) {
	s := searchFromOneNode(0)
	s.ScaleOuts, s.ScaleOutsAssumed = []uint32{1, 4, 8}, false
	f, light := searchedOn(t, s, mostlyParallel(0.5), 1), growingJob{work: 0.5, statesLimit: true}
	light.produce(t, f, 1)
	growingJob{work: 2, statesLimit: true}.produce(t, f, 4)
	light.produce(t, f, 10)
	asked := &karasuv1.SweepRequest{Target: &karasuv1.PredictionTarget{Job: "new"}, Nodes: []uint32{4}}
	if p := succeeded(f.Sweep(t.Context(), asked)).GetPredictions()[0]; p.GetRuntimeSeconds() > 1.2*mostlyParallel(0.5)(4) {
		t.Error(p)
	}
}

func TestAnOutgrownJobKeepsItsConfidence(t *testing.T) {
	f := searchedOn(t, searchFromOneNode(2410), mostlyParallel(0.75), 1, 2)
	growingJob{work: 0.75, statesLimit: true}.produce(t, f, 1)
	nodes, _ := growingJob{work: 3, statesLimit: true}.produce(t, f, 13)
	if first := firstOf(f.recommend(t, storedJob())); nodes[12] < 6 || first.GetProbabilityOfMeetingTarget() < 0.9 {
		t.Errorf("after runs on %v nodes: %v", nodes, first)
	}
}

func TestASearchedJobAnswersATighterTargetAtOnce(t *testing.T) {
	job := func(nodes float64) float64 { return 330 + 1670/nodes }
	f, r := searchedOn(t, searchFromOneNode(2500), job, 1), runOn(1, 1, 0)
	r.SizeUnstated = true
	f.produce(t, r, 1, job)
	r.TargetSeconds = 900
	if nodes := nodesOfRuns(f.produce(t, r, 5, job)); nodes[0] < 3 || nodes[4] < 3 {
		t.Errorf("the job runs on %v nodes", nodes)
	}
}

func TestALateJobThatDoesNotScaleMeasuresItsBaselineWithTheNewInput(t *testing.T) {
	for _, perNode := range []float64{0, 30, 70} {
		job := func(inputs float64) secondsOn {
			return func(nodes float64) float64 { return inputs * (850 + perNode*nodes) }
		}
		f, r := searchedOn(t, searchFromOneNode(1200), job(1), 1), runOn(1, 1, 0)
		r.SizeUnstated = true
		f.produce(t, r, 3, job(1))
		r.InputBytes *= 2
		if nodes := nodesOfRuns(f.produce(t, r, 8, job(2))); nodes[1] > 1 || nodes[7] > 1 {
			t.Errorf("with %g s more per node, the job runs on %v", perNode, nodes)
		}
	}
}

func TestATimeoutOutdatesTheRuntimesOfLargerSizes(t *testing.T) {
	f := searchedOn(t, searchFromOneNode(0), mostlyParallel(1), 1, 4)
	growingJob{work: 1}.produce(t, f, 1)
	growingJob{work: 2}.produce(t, f, 3)
	asked := &karasuv1.SweepRequest{Target: &karasuv1.PredictionTarget{Job: "new"}, Nodes: []uint32{4}}
	if p := succeeded(f.Sweep(t.Context(), asked)).GetPredictions()[0]; p.GetRuntimeSeconds() < 0.75*mostlyParallel(2)(4) {
		t.Error(p)
	}
}

func TestATrialForTheTargetIsNoAttemptToReplaceTheBaseline(t *testing.T) {
	s := searchFromOneNode(3500)
	s.ScaleOutsAssumed = false
	f := searchedOn(t, s, mostlyParallel(1), 1, 2)
	growingJob{work: 1, statesInput: true}.produce(t, f, 2)
	if nodes, lost := (growingJob{work: 2, minNodes: 8, statesInput: true}).produce(t, f, 8); lost > 3 {
		t.Errorf("the job runs on %v nodes", nodes)
	}
}
