package advisor_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
)

// hindcastErrors rates, beside other jobs of its program, a job whose sizes after the first take a factor of their time. That job
// has run earlier on another dataset, with the same factor.
func hindcastErrors(t *testing.T, seed uint64, otherJobs int, factor float64) (withPeers, withoutPeers float64) {
	t.Helper()
	f, random := newFixture(t), rand.New(rand.NewPCG(seed, 0))
	var runs []model.Run
	add := func(job, dataset string, month time.Month, factor float64) {
		serial, input := 20+200*random.Float64(), 1e9*float64(1+random.IntN(50))
		for day, nodes := range []int{4, 4, 8, 16, 32} {
			seconds := serial + 8000/float64(nodes)
			if nodes > 4 {
				seconds *= factor
			}
			runs = append(runs, model.Run{
				Workload:      model.Workload{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "kmeans", Job: job, Dataset: dataset, InputBytes: input},
				Configuration: model.Configuration{MachineType: "m5.xlarge", ScaleOut: nodes}, Outcome: model.OK, RuntimeSeconds: seconds,
				Start: time.Date(2025, month, 1+day, 0, 0, 0, 0, time.UTC),
			})
		}
	}
	add("mine", "new", time.June, factor)
	add("mine", "old", time.March, factor)
	for i := range otherJobs {
		add(fmt.Sprint("other", i), "", time.April, 1)
	}
	if _, _, err := f.runs.AddRuns(t.Context(), runs); err != nil {
		t.Fatal(err)
	}
	withPeers, withoutPeers, err := f.HindcastErrors(t.Context(), "mine")
	if err != nil || withPeers == 0 {
		t.Fatalf("seed %d has no hindcast: %v", seed, err)
	}
	return withPeers, withoutPeers
}

// If a job's later sizes are all faster than forecast, making them faster still adds exactly that to the error. So no
// forecast has learnt from them.
func TestAHindcastKnowsOnlyTheFirstSizeAndOtherJobs(t *testing.T) {
	const fast, faster = 0.6, 0.5
	const drift = 0.002 // the measured runtimes are adjusted for what the whole job shows of it
	for seed := range uint64(3) {
		withPeers, withoutPeers := hindcastErrors(t, seed, 4, fast)
		if withPeers != withoutPeers {
			t.Errorf("seed %d: without any peer, the errors are %g and %g", seed, withPeers, withoutPeers)
		}
		if larger, _ := hindcastErrors(t, seed, 4, faster); math.Abs(larger-withPeers-math.Log(fast/faster)) > drift {
			t.Errorf("seed %d: the error grows from %g to %g, so the forecasts have changed", seed, withPeers, larger)
		}
		if _, alone := hindcastErrors(t, seed, 0, fast); alone == withoutPeers {
			t.Errorf("seed %d: the home's other jobs do not change the error %g", seed, alone)
		}
	}
}
