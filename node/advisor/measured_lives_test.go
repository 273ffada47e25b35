package advisor_test

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// Measured jobs have cliffs and plateaus that move with the input, which generated ones lack.

// measuredCurve has the seconds of one input on each size.
type measuredCurve map[model.Configuration]float64

// scoutCurves returns the curves of Scout's programs by their two inputs, of which the second is about twice the first.
func scoutCurves(t *testing.T) (programs [][2]measuredCurve) {
	t.Helper()
	runs, _ := measuredTable(t, "scout/scout.csv")
	byName := map[string][2]measuredCurve{}
	for _, r := range runs {
		input := slices.Index([]string{"huge", "bigdata"}, r.Workload.Dataset)
		if input < 0 || r.Outcome != model.OK {
			continue
		}
		name := r.Workload.Framework + r.Workload.Algorithm
		if byName[name][0] == nil {
			byName[name] = [2]measuredCurve{{}, {}}
		}
		byName[name][input][r.Configuration] = r.RuntimeSeconds
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		programs = append(programs, byName[name])
	}
	return programs
}

// measuredLife is a job of Scout with a target, from its search onwards.
type measuredLife struct {
	fixture
	random             *rand.Rand
	curve              measuredCurve
	listed             []model.Configuration
	inputBytes, target float64
	// runsOn counts the production runs with the present input.
	runsOn map[model.Configuration]int
	story  strings.Builder
}

func (l *measuredLife) run(_ int, m *karasuv1.Configuration) (float64, karasuv1.Outcome) {
	return l.curve[succeeded(wire.ToConfiguration(m))] * math.Exp(0.02*l.random.NormFloat64()), ok
}

func newMeasuredLife(t *testing.T, random *rand.Rand, curves [2]measuredCurve) *measuredLife {
	t.Helper()
	l := &measuredLife{fixture: newSlowFixture(t), random: random, curve: curves[0], inputBytes: goalInputBytes, runsOn: map[model.Configuration]int{}}
	s := newJob("solver", l.inputBytes, 0)
	size := oneOf(random, ".large", ".xlarge", ".2xlarge")
	for _, family := range oneOf(random, []string{"m4"}, []string{"r4"}, []string{"c4", "m4", "r4"}) {
		for nodes := range 49 {
			if c := (model.Configuration{MachineType: family + size, ScaleOut: nodes}); curves[0][c] > 0 && curves[1][c] > 0 {
				l.listed, s.Configurations = append(l.listed, c), append(s.Configurations, wire.FromConfiguration(c))
			}
		}
	}
	l.drawTarget()
	s.Objective, s.Confidence, s.TargetSeconds, s.Solo = oneOf(random, "cost", "cost", "runtime", "energy"), oneOf(random, 0, 0, 0.95), l.target, true
	_, tried := l.follow(t, s, 10, l.run)
	succeeded(l.Suggest(t.Context(), &karasuv1.NextConfigurationRequest{Job: "new", AtLimit: true}))
	fmt.Fprintf(&l.story, "%s at %g; search: %v", s.GetObjective(), s.GetConfidence(), tried)
	return l
}

func (l *measuredLife) drawTarget() {
	l.target = math.Round(1.25 * l.curve[oneOf(l.random, l.listed...)])
}

func (l *measuredLife) fastest(among []model.Configuration) float64 {
	seconds := math.Inf(1)
	for _, c := range among {
		seconds = min(seconds, l.curve[c])
	}
	return seconds
}

// checkNights runs the job 15 times, and judges the size that it ends on.
func (l *measuredLife) checkNights(t *testing.T) {
	t.Helper()
	fmt.Fprintf(&l.story, "\n%g GB, at best %.2f of the target:", l.inputBytes/1e9, l.fastest(l.listed)/l.target)
	answers := l.produceWith(t, &karasuv1.BeginRunRequest{InputBytes: l.inputBytes, TargetSeconds: l.target, VaryMachineType: true}, 15, l.run)
	var sizes []model.Configuration
	for night, a := range answers {
		c := succeeded(wire.ToConfiguration(a.GetConfiguration()))
		if night == 0 || c != sizes[night-1] {
			fmt.Fprintf(&l.story, " %s(%.2f)", c, l.curve[c]/l.target)
		}
		l.story.WriteByte('.')
		sizes = append(sizes, c)
		l.runsOn[c]++
	}
	reason, _, _ := strings.Cut(answers[len(answers)-1].GetReason(), "; goal")
	fmt.Fprintf(&l.story, " %s", reason)
	final, measured := l.fastest(sizes[len(sizes)-3:]), l.fastest(slices.Collect(maps.Keys(l.runsOn)))
	switch {
	case final <= 1.03*l.target:
	case measured < 0.95*l.target || 1.15*measured < final:
		t.Error("stays late, although it has measured a less late size")
	case l.fastest(l.listed) < 0.85*l.target && len(l.runsOn) == 1:
		t.Error("stays late without a trial, although a listed size is in time")
	}
	if strings.Contains(reason, "runs within 60") {
		t.Error("is suspended")
	}
	l.checkAnswers(t, measured)
}

func (l *measuredLife) checkAnswers(t *testing.T, measuredSeconds float64) {
	t.Helper()
	named := succeeded(wire.ToConfiguration(firstOf(l.recommend(t, storedJob())).GetConfiguration()))
	if l.runsOn[named] > 0 && l.curve[named] > 1.15*max(l.target, measuredSeconds) {
		t.Errorf("recommends a size that it has measured as late: %s", named)
	}
	for _, p := range succeeded(l.Sweep(t.Context(), &karasuv1.SweepRequest{Target: &karasuv1.PredictionTarget{Job: "new"}})).GetPredictions() {
		c := model.Configuration{MachineType: p.GetMachineType(), ScaleOut: int(p.GetNodes())}
		if ratio := p.GetRuntimeSeconds() / l.curve[c]; l.runsOn[c] > 0 && math.Abs(math.Log(ratio)) > 0.1 {
			t.Errorf("contradicts a measurement: %s is forecast at %.2f times its runtime", c, ratio)
		}
	}
}

func TestAMeasuredJobFollowsItsTargetThroughChanges(t *testing.T) {
	programs := scoutCurves(t)
	for seed := range *lives {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			curves := programs[int(seed)%len(programs)]
			l := newMeasuredLife(t, rand.New(rand.NewPCG(seed, 8)), curves)
			if found, _ := l.Searched(t.Context(), "new"); found.Size == nil {
				return // the search has said that it found no size
			}
			l.checkNights(t)
			l.curve, l.inputBytes = curves[1], 2*l.inputBytes
			clear(l.runsOn)
			l.checkNights(t)
			l.drawTarget()
			l.checkNights(t)
			t.Log(l.story.String())
		})
	}
}
