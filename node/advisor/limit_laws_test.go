package advisor_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// The law: a target comes before a budget, and a budget before the default limit on the slowdown. The answers
// are compared with the job's true runtimes, wherever those are clearly within or beyond a limit.

// limitedJob is a generated job with a budget, whose search has measured all listed sizes.
type limitedJob struct {
	fixture
	goal         *karasuv1.SearchSettings
	serial, work float64
	result       uint32
}

func (j *limitedJob) seconds(nodes float64) float64 { return j.serial + j.work/nodes }

func (j *limitedJob) usd(nodes uint32) float64 {
	return 1.536 / 3600 * float64(nodes) * j.seconds(float64(nodes))
}

// lateness is the true runtime over the target, or 0 without one.
func (j *limitedJob) lateness(nodes uint32) float64 {
	if j.goal.GetTargetSeconds() == 0 {
		return 0
	}
	return j.seconds(float64(nodes)) / j.goal.GetTargetSeconds()
}

func (j *limitedJob) overrun(nodes uint32) float64 {
	return max(j.lateness(nodes), j.usd(nodes)/j.goal.GetBudgetUsd())
}

const clearlyWithin, clearlyBeyond = 0.85, 1.08

func (j *limitedJob) missesNeedlessly(nodes uint32, ratio func(uint32) float64) bool {
	canBeMet := slices.ContainsFunc(j.goal.GetScaleOuts(), func(n uint32) bool { return ratio(n) < clearlyWithin })
	return canBeMet && ratio(nodes) > clearlyBeyond
}

func (j *limitedJob) checkAnswers(t *testing.T, when string) {
	t.Helper()
	r := j.recommend(t, storedJob())
	nodes, chance := firstOf(r).GetConfiguration().GetScaleOut(), firstOf(r).GetProbabilityOfMeetingTarget()
	if j.missesNeedlessly(nodes, j.overrun) || j.missesNeedlessly(nodes, j.lateness) {
		t.Errorf("%s, recommend names %d nodes, at %.2f of the target and %.2f of the limits", when, nodes, j.lateness(nodes), j.overrun(nodes))
	}
	if j.overrun(nodes) > clearlyBeyond && chance >= r.GetConfidence() {
		t.Errorf("%s, recommend gives %d nodes a chance of %.2f, at %.2f of the limits", when, nodes, chance, j.overrun(nodes))
	}
	if r.GetSearchResult() && nodes != j.result {
		t.Errorf("%s, recommend calls %d nodes the result of a search that found %d", when, nodes, j.result)
	}
	j.checkSweep(t, when, nodes, chance)
	j.checkAnalysis(t, when, nodes)
}

func (j *limitedJob) checkSweep(t *testing.T, when string, recommended uint32, chance float64) {
	t.Helper()
	sweep := succeeded(j.Sweep(t.Context(), &karasuv1.SweepRequest{Target: &karasuv1.PredictionTarget{Job: "new"}}))
	chosen := sweep.GetChoice()
	if chosen == nil {
		chosen = sweep.GetAnswer().GetChoice()
	}
	if chosen.GetNodes() != recommended || math.Abs(chosen.GetProbabilityOfMeetingLimits()-chance) > 0.02 {
		t.Errorf("%s, predict sweep chooses %v, and recommend %d nodes at %.2f", when, chosen, recommended, chance)
	}
	if chosen.GetVeto() != "" && chance > 0.9 {
		t.Errorf("%s, predict sweep rules out its choice: %s", when, chosen.GetVeto())
	}
}

func (j *limitedJob) checkAnalysis(t *testing.T, when string, recommended uint32) {
	t.Helper()
	advice := j.analysis(t, "new").GetAdvice()
	nodes, kind := advice.GetProposed().GetScaleOut(), advice.GetReason().GetKind()
	lowersCost := j.goal.GetObjective() == "cost"
	if j.missesNeedlessly(nodes, j.lateness) || lowersCost && j.missesNeedlessly(nodes, j.overrun) {
		t.Errorf("%s, analyze names %d nodes, at %.2f of the limits: %v", when, nodes, j.overrun(nodes), advice.GetReason())
	}
	if saysSo := kind == "budget-unmet" || kind == "deadline-unmet"; j.overrun(nodes) > clearlyBeyond && !saysSo {
		t.Errorf("%s, analyze does not say that %d nodes are at %.2f of the limits: %v", when, nodes, j.overrun(nodes), advice.GetReason())
	}
	if lowersCost && advice.GetAction() != "none" && nodes != recommended {
		t.Errorf("%s, analyze names %d nodes, and recommend %d: %v", when, nodes, recommended, advice.GetReason())
	}
}

func newLimitedJob(t *testing.T, random *rand.Rand) *limitedJob {
	t.Helper()
	j := &limitedJob{goal: smoothSearch(0), serial: 100 + 200*random.Float64(), work: 800 + 800*random.Float64()}
	j.goal.ScaleOuts = []uint32{2, 3, 4, 6, 8, 12}
	feasible := j.goal.GetScaleOuts()[random.IntN(4)]
	j.goal.Objective = [...]string{"cost", "cost", "runtime", "energy"}[random.IntN(4)]
	j.goal.BudgetUsd = j.usd(feasible) * (1.2 + 0.5*random.Float64()*random.Float64())
	j.goal.TargetSeconds = float64(random.IntN(2)) * math.Round(1.3*j.seconds(float64(feasible)))
	j.goal.Confidence = float64(random.IntN(2)) * 0.95
	j.fixture = searchedOn(t, j.goal, j.seconds, j.goal.GetScaleOuts()...)
	j.result = succeeded(j.Get(t.Context(), "new")).GetIncumbent().GetConfiguration().GetScaleOut()
	return j
}

func TestAdviceKeepsTheOrderOfLimitsThroughChanges(t *testing.T) {
	for seed := range *lives {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 66))
			j := newLimitedJob(t, random)
			stated := runOn([...]uint32{j.result, j.result, 12}[random.IntN(3)], 1, 0)
			job := secondsOn(j.seconds).unsteady()
			before := nodesOfRuns(j.produce(t, stated, 4+random.IntN(10), job))
			j.checkAnswers(t, "in production")
			change := [...]string{"more input", "more work", "a tighter target"}[seed%3]
			switch change {
			case "more input":
				j.work, stated.InputBytes = 2*j.work, 2*goalInputBytes
			case "more work":
				j.work *= 2
			default:
				j.goal.TargetSeconds = math.Round(1.3 * j.seconds(float64(6+random.IntN(7))))
				stated.TargetSeconds = j.goal.GetTargetSeconds()
				j.produce(t, stated, 1, job)
				j.checkAnswers(t, "just after "+change)
			}
			after := nodesOfRuns(j.produce(t, stated, 15, job))
			j.checkAnswers(t, "after "+change)
			t.Logf("%.0f + %.0f/n s; %s within %g s and $%.2f at %g; the search found %d; production ran on %v and %v", j.serial, j.work,
				j.goal.GetObjective(), j.goal.GetTargetSeconds(), j.goal.GetBudgetUsd(), j.goal.GetConfidence(), j.result, before, after)
		})
	}
}
