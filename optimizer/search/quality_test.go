package search

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/gp"
)

// TestSearchFindsTheOptimum: on a smooth job, the model methods come within 10% of the
// cheapest valid configuration in ten of 60 runs, on average.
func TestSearchFindsTheOptimum(t *testing.T) {
	c := space(60)
	p := &Problem{Topic: spark, Candidates: c, Objective: Cost, Target: 5 * time.Minute}
	cost := func(i int) float64 {
		s := runtime(c[i], 500)
		if s > p.Target.Seconds() {
			return math.Inf(1)
		}
		return s * c[i].USDPerHour * float64(c[i].Configuration.ScaleOut)
	}
	optimum := math.Inf(1)
	for i := range c {
		optimum = min(optimum, cost(i))
	}
	for i := range 3 {
		p.Supports = append(p.Supports, supportOf(c, spark, i, 6, 1))
	}
	for _, m := range surrogateMethods() {
		var excess float64
		for seed := range uint64(10) {
			p.Seed = seed
			tried, last := search(t, m, p, 11)
			best := math.Inf(1)
			for _, i := range tried[:10] {
				best = min(best, cost(i))
			}
			excess += (best/optimum - 1) / 10
			if last.Incumbent < 0 || cost(last.Incumbent) != best {
				t.Errorf("%s, seed %d: incumbent %d is not the best one tried", m.Name(), seed, last.Incumbent)
			}
		}
		if excess > 0.1 {
			t.Errorf("%s: %.0f%% above the optimum after 10 runs, on average", m.Name(), 100*excess)
		}
	}
}

func TestFailuresLowerTheOdds(t *testing.T) {
	c := grid()
	p := &Problem{Topic: spark, Candidates: c, Objective: Cost, Target: time.Hour, Seed: 1}
	for _, m := range surrogateMethods() {
		observed := []Observation{ran(c[5], 100, model.OK)}
		before, err := m.Evaluate(p, observed)
		if err != nil {
			t.Fatal(err)
		}
		after, err := m.Evaluate(p, append(observed, ran(c[1], 0, model.Failed))) // 2 x small
		if err != nil {
			t.Fatal(err)
		}
		if after.Predictions[0].Acquisition >= before.Predictions[0].Acquisition {
			t.Errorf("%s: 1 x small is as attractive after 2 x small failed", m.Name())
		}
		kept := func(i int) float64 { return after.Predictions[i].Acquisition / before.Predictions[i].Acquisition }
		if kept(4) < 0.7 || kept(4) < 2*kept(0) {
			t.Errorf("%s: after 2 x small failed, 2 x large keeps %.2f of its value, and 1 x small %.2f", m.Name(), kept(4), kept(0))
		}
	}
}

// TestNothingValidGoesOn: a hopeless search says so, and still suggests what is left.
func TestNothingValidGoesOn(t *testing.T) {
	c := space(20)
	p := &Problem{Topic: spark, Candidates: c, Objective: Cost, Target: time.Millisecond}
	for _, m := range surrogateMethods() {
		tried, e := search(t, m, p, 10)
		if e.Incumbent != -1 || e.Next < 0 || !e.Stop || !strings.HasPrefix(e.Reason, "probably no candidate") || len(tried) != 10 {
			t.Errorf("%s: incumbent %d, next %d, stop %v (%s) after %d runs over the target", m.Name(), e.Incumbent, e.Next, e.Stop, e.Reason, len(tried))
		}
	}
}

func TestRuntimeOutsideCandidatesCounts(t *testing.T) {
	c := space(30)
	gone := Candidate{Configuration: model.Configuration{MachineType: "gone", ScaleOut: 4}, Resources: model.Resources{VCPUs: 4, MemoryGiB: 16}}
	p := &Problem{Topic: spark, Candidates: c, Objective: Cost, Target: time.Hour}
	without := []Observation{ran(c[3], 400, model.OK), ran(c[20], 300, model.OK)}
	for _, m := range surrogateMethods() {
		a, err := m.Evaluate(p, without)
		if err != nil {
			t.Fatal(err)
		}
		b, err := m.Evaluate(p, append(without, ran(gone, 50, model.OK)))
		if err != nil {
			t.Fatal(err)
		}
		if b.Incumbent != a.Incumbent {
			t.Errorf("%s: the incumbent is no candidate", m.Name())
		}
		if b.Predictions[9].LogMean >= a.Predictions[9].LogMean {
			t.Errorf("%s: a fast run elsewhere changes no prediction", m.Name())
		}
	}
}

// TestKarasuTreesAloneIsArrow: without usable supports the two agree exactly.
func TestKarasuTreesAloneIsArrow(t *testing.T) {
	c := space(40)
	broken := supportOf(c, spark, 1, 4, 1)
	broken.Summary.Points[2].LogRuntime = math.NaN()
	p := &Problem{Topic: spark, Candidates: c, Objective: Cost, Target: 10 * time.Minute, Seed: 7}
	want, wantLast := search(t, NewArrow(), p, 9)
	p.Supports = []Support{broken, supportOf(c[:4], spark, 2, 2, 1), {}}
	got, gotLast := search(t, NewKarasuTrees(), p, 9)
	if diff := cmp.Diff(want, got) + cmp.Diff(wantLast, gotLast); diff != "" {
		t.Error(diff)
	}
}

// TestKarasuTreesTellGoodFromBad: a support that is upside down loses its weight.
func TestKarasuTreesTellGoodFromBad(t *testing.T) {
	c := space(40)
	p := &Problem{Topic: spark, Candidates: c, Objective: Cost, Target: 10 * time.Minute, Seed: 7}
	p.Supports = []Support{supportOf(c, spark, 1, 4, -1), supportOf(c, spark, 2, 4, 1)}
	_, e := search(t, NewKarasuTrees(), p, 8)
	share := map[int]float64{}
	for _, w := range e.Weights {
		share[w.Support] = w.Share
	}
	if share[0] > .05 || share[1] < .3 {
		t.Errorf("shares %v: want none for the first support, some for the second", share)
	}
}

// TestKarasuAloneIsCherryPick: without usable supports the two agree exactly.
func TestKarasuAloneIsCherryPick(t *testing.T) {
	c := space(40)
	unrelated := model.Topic{Infrastructure: "aws", Framework: "flink", Algorithm: "grep"}
	broken := supportOf(c, spark, 1, 4, 1)
	broken.Summary.Points[2].LogRuntime = math.NaN()
	broken.Model = &gp.Weights{Dimensions: 3, SignalSD: math.NaN()}
	thin := supportOf(c[:4], spark, 2, 2, 1)
	for name, supports := range map[string][]Support{
		"none":      nil,
		"unrelated": {supportOf(c, unrelated, 1, 4, 1)},
		"unusable":  {broken, thin, {}},
	} {
		p := &Problem{Topic: spark, Candidates: c, Objective: Cost, Target: 10 * time.Minute, Seed: 7, Supports: supports}
		want, wantLast := search(t, NewCherryPick(), p, 9)
		got, gotLast := search(t, NewKarasu(), p, 9)
		if diff := cmp.Diff(want, got) + cmp.Diff(wantLast, gotLast); diff != "" {
			t.Errorf("%s:\n%s", name, diff)
		}
	}
}
