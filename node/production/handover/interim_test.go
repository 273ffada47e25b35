package handover

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func cores(n int) *karasuv1.Configuration {
	return &karasuv1.Configuration{MachineType: "core", ScaleOut: uint32(n)}
}

// runsOnCores returns a completed run for each pair of a size and its seconds.
func runsOnCores(pairs ...int) (runs []model.Run) {
	for i := 0; i < len(pairs); i += 2 {
		runs = append(runs, model.Run{Configuration: model.Configuration{MachineType: "core", ScaleOut: pairs[i]}, RuntimeSeconds: float64(pairs[i+1]), Outcome: model.OK})
	}
	return runs
}

func TestInterimSizes(t *testing.T) {
	for name, c := range map[string]struct {
		kind            string
		runs            []model.Run
		suggested, want int
		targetSeconds   float64
	}{
		"a serial job":                             {"flat", runsOnCores(1, 3610, 4, 3640), 1, 1, 0},
		"a forecast for a serial job":              {"flat", runsOnCores(2, 3610, 4, 3640), 1, 1, 0},
		"an early crash":                           {"rising", runsOnCores(1, 30, 2, 900, 4, 500), 1, 2, 0},
		"a forecast from an early crash":           {"superlinear", runsOnCores(1, 900, 2, 500, 4, 30), 6, 1, 0},
		"a doubt that suspects no crash":           {"weak-scaling", runsOnCores(1, 30, 2, 900), 1, 1, 0},
		"a curve that rises step by step":          {"rising", runsOnCores(4, 2200, 8, 2700, 16, 3750, 32, 6800), 4, 4, 0},
		"a slowest size that is late":              {"rising", runsOnCores(1, 30, 2, 900, 4, 500), 1, 4, 600},
		"a build whose first run filled its cache": {"flat", runsOnCores(1, 96, 2, 23, 4, 22, 1, 24), 1, 4, 60},
	} {
		move := rationale.Move{Named: cores(c.suggested), Goal: rationale.Study}
		if d := Interim([]*karasuv1.Doubt{{Kind: c.kind}}, move, CompletedAmong(c.runs), c.targetSeconds); int(d.Size.GetScaleOut()) != c.want {
			t.Errorf("%s gets %v, %s, want %d", name, d.Size, d.Origin, c.want)
		}
	}
}

func TestADoubtNeverLeavesAJobWithoutASize(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var runs []model.Run
		for range rapid.IntRange(1, 6).Draw(t, "runs") {
			runs = append(runs, runsOnCores(rapid.IntRange(1, 8).Draw(t, "size"), rapid.IntRange(1, 5000).Draw(t, "seconds"))...)
		}
		kind := rapid.SampledFrom([]string{"flat", "rising", "superlinear", "jump", "inverted", "stated"}).Draw(t, "kind")
		s := Standing{Doubts: []*karasuv1.Doubt{{Kind: kind}}, Completed: CompletedAmong(runs)}
		if rapid.Bool().Draw(t, "has a size") {
			s.Usual = cores(16)
		}
		p := rationale.Proposal{Size: cores(rapid.IntRange(1, 12).Draw(t, "suggested")), Goal: rationale.Study, TargetSeconds: float64(rapid.IntRange(0, 3000).Draw(t, "target"))}
		r := s.Rule(p)
		isKnown := r.Size.GetScaleOut() == p.Size.GetScaleOut() || on(s.Completed, r.Size).Seconds > 0
		if !r.IsInDoubt() || s.Usual != nil && r.Size != s.Usual || s.Usual == nil && !isKnown {
			t.Fatalf("the ruling is %+v", r)
		}
	})
}
