package checkpoint_test

import (
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// netGain is the time in seconds that an average run gains if the user follows the verdict.
func netGain(m *karasuv1.AdviseCheckpointResponse) float64 {
	if !m.GetWorthwhile() {
		return 0
	}
	return shownGain(m)
}

// shownGain is the time in seconds that an average run gains with the plan, whatever its verdict.
func shownGain(m *karasuv1.AdviseCheckpointResponse) float64 {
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

// A user who expects more failures than the advice assumes takes the code despite the verdict.
func TestARejectedPlanKeepsItsCutsAndNamesABetterLimit(t *testing.T) {
	a, goal := over(t, chain(1, 1)), wide()
	goal.Objective, goal.Cuts = "restart", 2
	m := advise(t, a, app("app-1"), goal)
	if m.GetWorthwhile() || !slices.Equal(persisted(m), []uint32{1, 2}) || len(m.GetCode().GetSteps()) != 2 {
		t.Fatalf("persists %v in %d steps: %s", persisted(m), len(m.GetCode().GetSteps()), m.GetVerdict())
	}
	// The second cut writes 30 GB at 500 MB/s, and hardly any run fails.
	const want = ". Fewer cuts would lose less: pass --cuts 1 for a plan with which an average run is 1m0s shorter"
	if !strings.HasSuffix(m.GetVerdict(), want) {
		t.Errorf("the verdict %q does not end with %q", m.GetVerdict(), want)
	}
}

// namedLimit is the value of --cuts that a verdict points to, or 0.
func namedLimit(m *karasuv1.AdviseCheckpointResponse) int {
	match := regexp.MustCompile(`pass --cuts (\d+)`).FindStringSubmatch(m.GetVerdict())
	if match == nil {
		return 0
	}
	limit, _ := strconv.Atoi(match[1])
	return limit
}

// Allowing more cuts never lowers the net gain of the plan that a rejection shows or, if it names a limit, points to.
func TestARejectionLeadsToTheBestPlanOfAnyLowerLimit(t *testing.T) {
	const toleranceSeconds = 1e-3
	random := rand.New(rand.NewPCG(3, 1))
	var executions []model.Execution
	for n := range 30 {
		e := randomChain(random, n+1)
		if n%3 == 0 { // with tiny outputs, further cuts add no write time
			e = edited(e, e.ApplicationID, func(s *model.Stage) { s.ShuffleWriteBytes /= 200 })
		}
		executions = append(executions, e)
	}
	a, named, unnamed := over(t, executions...), 0, 0
	for _, e := range executions {
		goal := wide()
		goal.Objective, goal.FailuresPerHour = "restart", new(math.Pow(10, -1-3*random.Float64()))
		var gains []float64 // by limit, from 1
		for goal.Cuts = 1; goal.Cuts <= 5; goal.Cuts++ {
			m := advise(t, a, app(e.ApplicationID), goal)
			gains = append(gains, shownGain(m))
			limit, best := namedLimit(m), slices.Max(gains)
			wantsLimit := !m.GetWorthwhile() && shownGain(m) < best-toleranceSeconds
			switch {
			case wantsLimit != (limit > 0), limit >= len(gains):
				t.Errorf("%s gains %.3f s by limit, and the last verdict is: %s", e.ApplicationID, gains, m.GetVerdict())
			case limit > 0:
				if named++; gains[limit-1] < best-toleranceSeconds {
					t.Errorf("%s gains %.3f s by limit, but the verdict names %d", e.ApplicationID, gains, limit)
				}
			case !m.GetWorthwhile() && len(m.GetCuts()) > 1:
				unnamed++
			}
		}
	}
	if named == 0 || unnamed == 0 {
		t.Errorf("%d rejections of several cuts named a limit and %d did not; want some of each", named, unnamed)
	}
}
