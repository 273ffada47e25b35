package advisor_test

import (
	"math"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// unsearched has a Spark job without logs, input sizes or a search.
func unsearched(nodes uint32, target float64) *karasuv1.BeginRunRequest {
	r := runOn(nodes, 0, target)
	r.Infrastructure, r.Framework, r.Algorithm = "aws-ec2", "spark", "orders"
	return r
}

func (f fixture) control(t *testing.T, r *karasuv1.UpdateTuningRequest) {
	t.Helper()
	r.Job = "new"
	succeeded(f.tuner(t).UpdateTuning(t.Context(), connect.NewRequest(r)))
}

// waitAWeek advances the clock of [newSlowFixture].
func (f fixture) waitAWeek() {
	for range 7 * 24 * 6 {
		f.Now()
	}
}

// The job needs 29 nodes for a target of 1,500 s, and 11 for one of 4,000 s.
func TestBoundsOnlyNarrowGrowthAndALateJobNamesItsLimit(t *testing.T) {
	const fourfold = "at most 4 times its own size; choose a larger size in the job's command, or with karasu tune pin"
	job := amdahl(100, 40000)
	for _, c := range []struct {
		target                          float64
		minNodes, maxNodes, least, most uint32
		says                            string
	}{
		{1500, 0, 0, 16, 16, fourfold},
		{1500, 0, 12, 12, 12, "at most 12; raise that limit with karasu tune bounds --max-nodes"},
		{1500, 0, 64, 16, 16, fourfold},
		{1500, 32, 64, 4, 4, fourfold},
		{4000, 0, 64, 11, 16, ""},
		{2700, 0, 64, 16, 16, ""}, // in time, but with little to spare
	} {
		f := newSlowFixture(t)
		f.produce(t, unsearched(4, c.target), 5, job)
		f.control(t, &karasuv1.UpdateTuningRequest{Bounds: &karasuv1.TuningBounds{MinNodes: c.minNodes, MaxNodes: c.maxNodes}})
		answers := f.produce(t, unsearched(4, c.target), 6, job)
		nodes, reason := nodesOfRuns(answers), answers[5].GetReason()
		if slices.Max(nodes[4:]) < c.least || slices.Max(nodes) > c.most || !strings.Contains(reason, c.says) {
			t.Errorf("%+v: the job runs on %v: %s", c, nodes, reason)
		}
	}
}

// The job needs 19 nodes.
func TestALateJobRetriesALargerSizeAfterAnySlowdown(t *testing.T) {
	job := amdahl(200, 24000)
	for _, slowdown := range []float64{2.5, 3.5, 4, 8} {
		for _, resumes := range []bool{false, true} {
			f, runs := newSlowFixture(t), 20
			f.waitAWeek() // the start of a month may be a peak
			f.produce(t, unsearched(8, 1500), 1, job)
			f.produce(t, unsearched(8, 1500), 1, amdahl(slowdown*200, slowdown*24000))
			f.produce(t, unsearched(8, 1500), 2, job)
			if resumes {
				f.control(t, &karasuv1.UpdateTuningRequest{Paused: new(false)})
				runs = 4
			}
			f.waitAWeek() // so may a weekday, until it has come again
			if nodes := nodesOfRuns(f.produce(t, unsearched(8, 1500), runs, job)); slices.Max(nodes[runs-2:]) < 19 {
				t.Errorf("after a slowdown of %g (resumed: %t), the job runs on %v", slowdown, resumes, nodes)
			}
		}
	}
}

func TestSteadyGrowthDoesNotSuspendAnEnlargedJob(t *testing.T) {
	f := newSlowFixture(t)
	for day := range 50 {
		work := math.Pow(1.02, float64(day))
		if day >= 30 && day%4 == 0 { // such a run is just late
			work *= 1.15
		}
		if answer := f.produce(t, unsearched(8, 3600), 1, amdahl(200, 24000*work))[0]; answer.GetState() == "suspended" {
			t.Fatalf("run %d: %s", day, answer.GetReason())
		}
	}
}

func TestASuspensionSaysWhetherTheBaselineMayStillEndIt(t *testing.T) {
	f, job := newSlowFixture(t), amdahl(2000, 2000)
	var reasons []string
	for run := 0; run < 60 && len(reasons) < 2; run++ {
		today := job
		if run%8 == 7 {
			today = amdahl(5100, 0).except(16, job(16))
		}
		if answer := f.produce(t, unsearched(16, 5000), 1, today)[0]; answer.GetState() == "suspended" {
			reasons = append(reasons, answer.GetReason())
		}
	}
	if len(reasons) < 2 || !strings.Contains(reasons[0], "may end sooner") || strings.Contains(reasons[1], "may end sooner") {
		t.Errorf("the reasons are %q", reasons)
	}
}

func TestASpentBudgetLetsALateJobTryACheaperSize(t *testing.T) {
	request := unsearched(32, 1800)
	request.BudgetRuns = 2
	job := func(nodes float64) float64 { return 300 + 2400/nodes + 70*nodes }
	if nodes := nodesOfRuns(newSlowFixture(t).produce(t, request, 6, job)); nodes[5] > 16 {
		t.Errorf("the job runs on %v", nodes)
	}
}

// The job needs 12 nodes. The first size that is 90% likely to be in time would exceed the smaller budgets.
func TestALateJobTriesTheBestSizeThatItsBudgetAllows(t *testing.T) {
	for budgetRuns, isEnough := range map[float64]bool{0.05: false, 0.6: true, 2: true} {
		request := unsearched(8, 2400)
		request.BudgetRuns = budgetRuns
		answers := newSlowFixture(t).produce(t, request, 5, amdahl(1000, 16000))
		nodes, reason := nodesOfRuns(answers), answers[4].GetReason()
		if isEnough != (slices.Max(nodes) >= 12) || !isEnough && !strings.Contains(reason, "trial budget, which --budget-runs") {
			t.Errorf("with a budget of %g runs, the job runs on %v: %s", budgetRuns, nodes, reason)
		}
	}
}

func TestAnOldTargetDoesNotUseUpTheBudget(t *testing.T) {
	relaxed, removed := unsearched(8, 6000), unsearched(8, 0)
	removed.ClearTarget = true
	for _, request := range []*karasuv1.BeginRunRequest{relaxed, removed} {
		f, job := newSlowFixture(t), amdahl(800, 16000)
		f.produce(t, unsearched(8, 1800), 12, job)
		if nodes := nodesOfRuns(f.produce(t, request, 8, job)); slices.Min(nodes) >= 8 {
			t.Errorf("with a target of %g s, the job runs on %v", request.GetTargetSeconds(), nodes)
		}
	}
}

func TestTheStatusNamesAnOldInputThatItPlansFor(t *testing.T) {
	for factor, isNamed := range map[float64]bool{0.94: true, 1: false} {
		f := newSlowFixture(t)
		for day := range 24 {
			inputs, request := math.Pow(factor, float64(day)), unsearched(8, 2400)
			request.InputBytes = inputs * 100e9
			f.produce(t, request, 1, amdahl(200, 24000*inputs))
		}
		reason := succeeded(f.runs.GetTuning(t.Context(), "new")).GetStatus().GetReason()
		if strings.Contains(reason, "largest recent input, 100 GB") != isNamed {
			t.Errorf("with %g times the input each run, the reason is %q", factor, reason)
		}
	}
}

func TestATimelyRunIsNamedWhileNoSizeIsSafe(t *testing.T) {
	f := newSlowFixture(t)
	f.produce(t, unsearched(8, 2400), 1, amdahl(200, 24000))
	if reason := f.produce(t, unsearched(8, 2400), 6, amdahl(2380, 0))[5].GetReason(); !strings.HasPrefix(reason, "the last run was in time") || strings.Contains(reason, "--max-nodes") {
		t.Errorf("the reason is %q", reason)
	}
}
