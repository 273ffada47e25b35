package search

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/cmd/karasu/internal/trials"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// noisySearch has one run on each size. All sizes after the first really save the same share of its cost.
func noisySearch(random *rand.Rand, sizes uint32, saving float64) trials.Result {
	const noise = 0.06
	r := trials.Result{State: &karasuv1.SearchState{JobModel: &karasuv1.JobModel{Noise: noise}}}
	for n := range sizes {
		cost := math.Exp(noise * random.NormFloat64())
		if n > 0 {
			cost *= 1 - saving
		}
		run := &karasuv1.Run{Configuration: &karasuv1.Configuration{MachineType: "m", ScaleOut: n + 1}, RuntimeSeconds: 1, Outcome: karasuv1.Outcome_OUTCOME_OK}
		step := &karasuv1.SearchStep{Run: run, Valid: true, CoreHours: &cost}
		r.State.Steps = append(r.State.Steps, step)
		if n == 0 || cost < r.Best.GetCoreHours() {
			r.Best = step
		}
	}
	return r
}

func TestAPredictedBaselineMayHaveHadAStoppedTrial(t *testing.T) {
	out := conclusion{Best: "1xdear", bestInUnit: 2, Baseline: &baseline{Configuration: "1xcheap", inUnit: 1}}
	if got := describePayoff(out, func(float64) string { return "" }); !strings.Contains(got, "No trial has completed") {
		t.Errorf("got %q", got)
	}
}

func TestAStatedSavingIsSupportedByTheRuns(t *testing.T) {
	const searches = 2000
	random := rand.New(rand.NewPCG(1, 2))
	for _, sizes := range []uint32{2, 4, 10} {
		for _, saving := range []float64{0, 0.1, 0.3} {
			var stated, overstated float64
			for range searches {
				r := noisySearch(random, sizes, saving)
				minimum := minSaving(r, searchRunCmd{}.baseline(nil, &wrapper.Launcher{}, r))
				if minimum >= smallestStatedSaving {
					stated++
				}
				if minimum > saving {
					overstated++
				}
			}
			hidesLargeSaving := saving >= 0.3 && stated < 0.95*searches
			if hidesLargeSaving || overstated > 0.035*searches {
				t.Errorf("%d sizes that save %g: %g of %d searches state a saving, and %g too much", sizes, saving, stated, searches, overstated)
			}
		}
	}
}
