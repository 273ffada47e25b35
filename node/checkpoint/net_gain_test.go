package checkpoint_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// netGain is the time in seconds that an average run gains if the user follows the verdict.
func netGain(m *karasuv1.AdviseCheckpointResponse) float64 {
	if !m.GetWorthwhile() {
		return 0
	}
	w := m.GetWorth()
	return w.GetFailureProbability()*(w.GetLostWithoutSeconds()-w.GetLostSeconds()) - w.GetWriteSeconds()
}

// randomChain is a chain with outputs of 0.1 to 100 GB, some of which have two readers.
func randomChain(random *rand.Rand, n int) model.Execution {
	e := chain(n, float64(1+random.IntN(10)))
	for i := range e.Graph.Stages[:4] {
		e.Graph.Stages[i].ShuffleWriteBytes = math.Pow(10, 8+3*random.Float64())
		if skipsStage := i < 3 && random.IntN(4) == 0; skipsStage {
			e.Graph.Stages[i+2].Parents = []int{i, i + 1}
		}
	}
	return e
}

func TestAllowingMoreCutsNeverLowersTheNetGain(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	var executions []model.Execution
	for n := range 30 {
		executions = append(executions, randomChain(random, n+1))
	}
	a, rises := over(t, executions...), 0
	for _, e := range executions {
		goal, before := wide(), 0.0
		goal.Objective, goal.FailuresPerHour = "restart", new(math.Pow(10, -2*random.Float64()))
		for goal.Cuts = 1; goal.Cuts <= 4; goal.Cuts++ {
			gain := netGain(advise(t, a, app(e.ApplicationID), goal))
			if gain < before {
				t.Errorf("%s gains %.1f s with %d cuts, and %.1f s with one fewer", e.ApplicationID, gain, goal.GetCuts(), before)
			}
			if goal.GetCuts() > 1 && gain > before {
				rises++
			}
			before = gain
		}
	}
	if rises == 0 {
		t.Error("a further cut was never taken")
	}
}

func TestOneCutIsWorthItIfMoreAllowedCutsFindASingleOne(t *testing.T) {
	random := rand.New(rand.NewPCG(2, 1))
	var executions []model.Execution
	for n := range 40 {
		executions = append(executions, randomChain(random, n+1))
	}
	a, singles := over(t, executions...), 0
	for _, e := range executions {
		goal := wide()
		goal.Objective, goal.FailuresPerHour, goal.Cuts = "restart", new(math.Pow(10, -2*random.Float64())), 2
		if wider := advise(t, a, app(e.ApplicationID), goal); !wider.GetWorthwhile() || len(wider.GetCuts()) != 1 {
			continue
		}
		singles++
		goal.Cuts = 1
		if one := advise(t, a, app(e.ApplicationID), goal); !one.GetWorthwhile() {
			t.Errorf("%s has a single cut that is worth it, but with a limit of one: %s", e.ApplicationID, one.GetVerdict())
		}
	}
	if singles == 0 {
		t.Error("no job had a single worthwhile cut")
	}
}
