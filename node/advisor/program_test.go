package advisor_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestThePooledCurveFollowsTheProgram(t *testing.T) {
	pooled := succeeded(partialMeasurements(100, "kmeans").open(t).DescribeProgram(t.Context(), "spark", "kmeans")).Pooled
	curve := pooled.GetCurve()
	if len(curve) < 10 || curve[0].GetNodes() != worldNodes[0] || curve[len(curve)-1].GetNodes() != worldNodes[len(worldNodes)-1] {
		t.Fatalf("the curve does not span the measured sizes: %v", curve)
	}
	residuals, mean := make([]float64, len(curve)), 0.0
	for i, p := range curve {
		truth := hungrySeconds(model.Configuration{MachineType: pooled.GetMachineType(), ScaleOut: int(p.GetNodes())}, 350)
		residuals[i] = math.Log(truth / p.GetRelativeRuntime())
		mean += residuals[i] / float64(len(curve))
	}
	covered := 0
	for i, p := range curve {
		if truth := p.GetRelativeRuntime() * math.Exp(residuals[i]-mean); p.GetLow() <= truth && truth <= p.GetHigh() {
			covered++
		}
		if p.GetHigh() > 3*p.GetLow() {
			t.Errorf("the interval says little: %v", p)
		}
	}
	if 3*covered < 2*len(curve) {
		t.Errorf("the interval covers %d of %d sizes: %v", covered, len(curve), curve)
	}
}

func TestVerdictsMatchWhatARecommendationSays(t *testing.T) {
	seen := map[karasuv1.Verdict]bool{}
	for seed := range uint64(12) {
		c, random := newCommunity(), rand.New(rand.NewPCG(seed, 48))
		organisations := 2 + random.IntN(4)
		for i := range organisations {
			runs := c.measure(0, 0, 1, "m5.xlarge", worldNodes...)
			if isWrong := random.IntN(3) == 0; isWrong {
				for k := range runs {
					runs[k].RuntimeSeconds = 500 * math.Sqrt(float64(runs[k].Configuration.ScaleOut))
				}
			}
			c.publish(fmt.Sprint("org", i), runs)
		}
		f := c.open(t)
		counts := map[karasuv1.Verdict]int{}
		for _, v := range succeeded(f.DescribeProgram(t.Context(), "spark", "kmeans")).Verdicts {
			counts[v]++
			seen[v] = true
		}
		want := fmt.Sprintf("%d of %d organisations agree", organisations-counts[karasuv1.Verdict_VERDICT_DISAGREES], organisations)
		switch organisations {
		case counts[karasuv1.Verdict_VERDICT_AGREES]:
			want = "They agree with each other."
		case counts[karasuv1.Verdict_VERDICT_DISPUTED]:
			want = "They disagree"
		}
		if got := f.recommend(t, newJob("kmeans", communityInput, 0)).GetPeers().GetText(); !strings.Contains(got, want) {
			t.Errorf("seed %d: the verdicts are %v, but the answer says %q", seed, counts, got)
		}
	}
	if len(seen) != 3 {
		t.Errorf("the communities cover only %v", seen)
	}
}
