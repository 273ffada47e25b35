package advisor_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestALabelAloneGivesNoProbabilityOfMeetingATarget(t *testing.T) {
	for name, c := range map[string]struct {
		algorithm    string
		theirs, ours float64
		missing      string
	}{
		"a class":            {"sql", 30e9, 40e9, "a class of jobs"},
		"their inputs":       {"kmeans", 0, 50e12, "their input sizes are unknown"},
		"the job's input":    {"kmeans", 30e9, 0, "this job's input size is unknown"},
		"both inputs":        {"kmeans", 0, 0, "this job's input size is unknown"},
		"nothing is missing": {"kmeans", 30e9, 40e9, ""},
	} {
		for seed := range uint64(3) {
			random, f := rand.New(rand.NewPCG(seed, 127)), newFixture(t)
			for i := range 1 + random.IntN(3) {
				w, level := labelled("spark", c.algorithm, fmt.Sprint("job", i), c.theirs), math.Exp(.2*random.Float64())
				f.add(t, amdahlRuns(w, "m4.xlarge", func(nodes float64) float64 { return level * scalesWell(nodes) }, 4, 8, 16))
			}
			s := newJob(c.algorithm, c.ours, 600*math.Exp(5*random.Float64()))
			s.MachineTypes = []string{"m4.xlarge"}
			isDoubted := c.missing != ""

			target := &karasuv1.PredictionTarget{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: c.algorithm, InputBytes: c.ours}
			swept := succeeded(f.Sweep(t.Context(), &karasuv1.SweepRequest{Target: target, MachineTypes: s.GetMachineTypes(), DeadlineSeconds: s.GetTargetSeconds()}))
			for _, p := range swept.GetPredictions() {
				isWide := p.GetRuntimeHighSeconds() > 20*p.GetRuntimeLowSeconds()
				if isWide != isDoubted || (p.ProbabilityOfMeetingDeadline == nil) != isDoubted {
					t.Fatalf("%s, seed %d: a sweep has %v", name, seed, p)
				}
			}
			notes := strings.Join(swept.GetBasis().GetNotes(), "; ")
			if isDoubted && (strings.Count(notes, c.missing) != 1 || swept.GetAnswer().GetMet()) {
				t.Errorf("%s, seed %d: a sweep answers %v, with the notes %q", name, seed, swept.GetAnswer(), notes)
			}
			started := succeeded(f.Start(t.Context(), s)).GetNext().GetPrediction()
			for _, p := range append(f.recommend(t, s).GetPredictions(), started) {
				if (p.ProbabilityOfMeetingTarget == nil) != isDoubted {
					t.Fatalf("%s, seed %d: a recommendation or search has %v", name, seed, p)
				}
			}
		}
	}
}
