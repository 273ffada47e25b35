package advisor_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// The law: if no size meets the target, advice names none that is worse than a size on which the job has run.

// hopelessJob is a generated job that is fastest on 8 to 32 nodes.
type hopelessJob struct {
	fixture
	serial, work, perNode float64
	// ran are the sizes of its latest production runs.
	ran []uint32
}

func (j *hopelessJob) seconds(nodes float64) float64 {
	return j.serial + j.work/nodes + j.perNode*nodes
}

func (j *hopelessJob) fastest() float64 { return j.seconds(math.Sqrt(j.work / j.perNode)) }

func (j *hopelessJob) checkAdvice(t *testing.T) {
	t.Helper()
	first, current := firstOf(j.recommend(t, storedJob())), j.ran[len(j.ran)-1]
	named := first.GetConfiguration().GetScaleOut()
	asked := &karasuv1.SweepRequest{Target: &karasuv1.PredictionTarget{Job: "new"}}
	sweep := succeeded(j.Sweep(t.Context(), asked))
	if swept := sweep.GetAnswer().GetChoice().GetNodes(); swept != named {
		t.Errorf("predict sweep names %d nodes, and recommend %d", swept, named)
	}
	for _, p := range sweep.GetPredictions() {
		isAsFast := p.GetRuntimeSeconds() < 1.02*first.GetRuntimeSeconds()
		if isAsFast && p.GetNodes() < named && slices.Contains(j.ran, p.GetNodes()) && p.GetCostUsd() < first.GetCostUsd()/1.2 {
			t.Errorf("recommend names %d nodes at %.0f s, although %d take %.0f s", named, first.GetRuntimeSeconds(), p.GetNodes(), p.GetRuntimeSeconds())
		}
	}
	if j.seconds(float64(named)) > 1.15*j.seconds(float64(current)) {
		t.Errorf("recommend names %d nodes at %.0f s, which are slower than the current %d", named, first.GetRuntimeSeconds(), current)
	}
}

func TestAnUnreachableTargetGetsNoWorseSize(t *testing.T) {
	for seed := range *lives {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewPCG(seed, 22))
			j := &hopelessJob{fixture: newSlowFixture(t), serial: oneOf(r, 100.0, 600), work: 4000, perNode: oneOf(r, 4.0, 15, 60)}
			noisy := secondsOn(func(nodes float64) float64 { return j.seconds(nodes) * math.Exp(0.03*r.NormFloat64()) })
			s := smoothSearch(math.Round(1.2 * j.fastest()))
			s.Objective, s.ScaleOuts = oneOf(r, "cost", "core-hours"), oneOf(r, nil, []uint32{1, 2, 4, 8, 16, 32, 64})
			s.Workload.InputBytes = goalInputBytes
			_, tried := j.follow(t, s, 10, noisy.run)
			stated := &karasuv1.BeginRunRequest{InputBytes: goalInputBytes}
			j.produce(t, stated, 5, noisy)
			if seed%2 == 0 {
				stated.TargetSeconds = math.Round(oneOf(r, 0.5, 0.9) * j.fastest())
			} else {
				j.serial, j.work, stated.InputBytes = 2*j.serial, 2*j.work, 2*goalInputBytes
			}
			for range 2 {
				j.ran = append(j.ran, nodesOfRuns(j.produce(t, stated, 6, noisy))...)
				j.checkAdvice(t)
			}
			if largest := float64(slices.Max(j.ran)); j.seconds(largest) > 1.6*j.fastest() {
				t.Errorf("production tries %g nodes, which take %.1f times as long as the fastest size", largest, j.seconds(largest)/j.fastest())
			}
			t.Logf("%g + %g/n + %gn s; trials on %v, and production on %v", j.serial, j.work, j.perNode, tried, j.ran)
		})
	}
}
