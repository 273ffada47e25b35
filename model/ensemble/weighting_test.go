package ensemble

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestEachOrganisationHasOneVoteInAPool(t *testing.T) {
	related := partialJobs(8, rand.New(rand.NewPCG(1, 1)))
	for i, owner := range "aaaaabbc" {
		related[i].Owner = string(owner)
	}
	related = append(related, RelatedJob{Owner: "c"}) // An unusable job takes no part of the vote.
	votes := map[string]float64{}
	for _, j := range pooledJobs(related, &PoolOptions{Processor: anyProcessor}) {
		votes[related[j.index].Owner] += j.weight
	}
	if diff := cmp.Diff(map[string]float64{"a": 1, "b": 1, "c": 1}, votes, closeTo(1e-12)); diff != "" {
		t.Error(diff)
	}
}

// The mean of n independent processes with one distribution has an nth of their variance.
func TestRGPEVarianceIsThatOfAWeightedSum(t *testing.T) {
	target := process(t, []float64{0, 2, 5}, valley)
	twin := rankedSupport(target)
	r := RGPE{target: target, supports: []RankedSupport{twin, twin, twin}, weights: []float64{.25, .25, .25, .25}, offsets: make([]float64, 3)}
	_, single, err := target.Posterior(dense)
	if err != nil {
		t.Fatal(err)
	}
	_, combined, err := posteriorOf(&r, dense)
	if err != nil {
		t.Fatal(err)
	}
	for i, x := range dense {
		if ratio := combined[i] / single[i]; !(math.Abs(ratio-.25) < 1e-6) {
			t.Errorf("at %g, four processes have %g of the variance of one", x, ratio)
		}
	}
}

// A peer's job scales up to 8 nodes. With twice its input, that limit is at 16 nodes, and with half at 4.
func TestAPeersLimitOfScalingMovesWithTheInput(t *testing.T) {
	peer := powerLaw("a", -1)
	peer.Summary.InputSizeLog2 = 36
	for i := range peer.Summary.Points {
		p := &peer.Summary.Points[i]
		p.LogRuntime = max(p.LogRuntime, -math.Log(8))
	}
	speedUpOn16 := func(inputBytes float64) float64 {
		f, err := NewForecaster(Job{
			Own: nodesOf(8), Measurements: []Measurement{{nodesOf(8), 0, 0.02}},
			InputBytes: inputBytes, SameProgram: true, Processor: anyProcessor,
		}, []RelatedJob{peer})
		if err != nil {
			t.Fatal(err)
		}
		return math.Exp(-f.Runtime(nodesOf(8), nodesOf(16)).Mean)
	}
	if twice, half := speedUpOn16(1<<37), speedUpOn16(1<<35); twice < 1.1*half {
		t.Errorf("16 nodes are %.2f times as fast as 8 with twice the input, and %.2f times with half", twice, half)
	}
}
