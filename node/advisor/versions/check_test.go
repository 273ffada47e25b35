package versions_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/versions"
)

// checkOnce draws a job's older runs, and makes the trials that a check asks for. slowdown applies to the nth of them.
func checkOnce(t *testing.T, random *rand.Rand, noise float64, slowdown func(nth int) float64) versions.Outcome {
	measure := func(nodes int, factor float64) model.Run {
		seconds := (100 + 6000/float64(nodes)) * factor * math.Exp(noise*random.NormFloat64())
		return model.Run{Configuration: model.Configuration{MachineType: "node", ScaleOut: nodes}, RuntimeSeconds: seconds, Outcome: model.OK}
	}
	check := versions.Check{Suspicion: versions.Input, IsStudy: random.IntN(2) == 0}
	pasts := [][]int{{1, 2, 4, 8, 16}, {4, 8}, {8, 8, 8, 4, 4, 4, 4, 4}, {4, 4, 4, 4, 4, 4}, {4}}
	for _, nodes := range pasts[random.IntN(len(pasts))] {
		check.Older = append(check.Older, measure(nodes, 1))
	}
	for nth := range 3 {
		if outcome, _ := check.Decide(); outcome != versions.Pending {
			return outcome
		}
		size, _ := check.Next(model.Configuration{MachineType: "node", ScaleOut: 4}, func(model.Configuration) bool { return true })
		check.Trials = append(check.Trials, measure(size.ScaleOut, slowdown(nth)))
	}
	t.Fatalf("the check needs over two trials: %+v", check)
	return ""
}

func TestShareOfJobsThatGetAVersion(t *testing.T) {
	const jobs = 5000
	for name, c := range map[string]struct{ noise, first, later, atLeast, atMost float64 }{
		"unchanged":          {0.1, 1, 1, 0, 0.02},
		"one slow day":       {0.03, 3, 1, 0, 0},
		"one slow noisy day": {0.1, 3, 1, 0, 0.06},
		"twice as slow":      {0.1, 2, 2, 0.95, 1},
		"twice as fast":      {0.1, 0.5, 0.5, 0.95, 1},
		"half as slow again": {0.03, 1.5, 1.5, 0.9, 1},
	} {
		random, changed := rand.New(rand.NewPCG(103, 1)), 0.0
		for range jobs {
			if checkOnce(t, random, c.noise, func(nth int) float64 { return []float64{c.first, c.later}[min(nth, 1)] }) == versions.Changed {
				changed++
			}
		}
		share := changed / jobs
		t.Logf("%s: %.1f%%", name, 100*share)
		if share < c.atLeast || share > c.atMost {
			t.Errorf("%s: want %g to %g", name, c.atLeast, c.atMost)
		}
	}
}
