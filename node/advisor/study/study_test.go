package study_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/study"
)

// Whatever other jobs forecast, a study stays near what it has measured, and one bad size hides no larger one.
func TestAStudyTakesLimitedStepsToTheRightSize(t *testing.T) {
	ladder := []int{1, 2, 3, 4, 6, 8, 12, 16, 24, 32, 64, 128}
	for seed := range uint64(500) {
		random := rand.New(rand.NewPCG(seed, 1))
		serial, believed := math.Exp(-7*random.Float64()), math.Exp(-7*random.Float64())
		seconds := func(share float64, nodes int) float64 { return share + (1-share)/float64(nodes) }
		crashesOn, want := ladder[1+random.IntN(len(ladder)-1)], 1
		for _, nodes := range ladder {
			if nodes != crashesOn && 1/seconds(serial, nodes) >= 0.7*float64(nodes) {
				want = nodes
			}
		}
		var tried []int
		var s study.Study
		for range ladder {
			var curve study.Curve
			var unfinished study.Curve
			var open []model.Configuration
			for _, nodes := range ladder {
				switch {
				case !slices.Contains(tried, nodes):
					curve = append(curve, study.Size{Nodes: nodes, Seconds: seconds(believed, nodes)})
					open = append(open, model.Configuration{MachineType: "box", ScaleOut: nodes})
				case nodes == crashesOn:
					unfinished = append(unfinished, study.Size{Nodes: nodes})
				default:
					curve = append(curve, study.Size{Nodes: nodes, Seconds: seconds(serial, nodes), Runs: 1})
				}
			}
			s = study.New("box", curve, unfinished, 0.7)
			next := s.Next(open, nil)
			if next.Stop {
				break
			}
			tried = append(tried, next.Size.ScaleOut)
			if next.Size.ScaleOut > study.MaxGrowth*max(s.Result().ScaleOut, 1) {
				t.Fatalf("seed %d: the last of the trials %v is too far from %s", seed, tried, s.Result())
			}
		}
		if s.Result().ScaleOut != want {
			t.Errorf("seed %d: with a crash on %d nodes, %v end on %s, want %d nodes", seed, crashesOn, tried, s.Result(), want)
		}
	}
}

func TestOnlyAGapInTheListAllowsALargerStep(t *testing.T) {
	on := func(nodes int) model.Configuration { return model.Configuration{MachineType: "box", ScaleOut: nodes} }
	s := study.New("box", study.Curve{{Nodes: 1, Seconds: 64, Runs: 1}, {Nodes: 8, Seconds: 8}, {Nodes: 64, Seconds: 1}}, nil, 0.7)
	if next := s.Next([]model.Configuration{on(8), on(64)}, nil); next.Stop || next.Size != on(8) {
		t.Errorf("the second trial is %+v, want the nearest size", next)
	}
	if next := s.Next([]model.Configuration{on(64)}, []model.Configuration{on(8)}); !next.Stop {
		t.Errorf("a parallel trial is %+v, want none", next)
	}
}
