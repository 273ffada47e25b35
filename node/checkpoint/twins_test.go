package checkpoint_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/checkpoint"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// selfJoin is a query of five stages of 100 s. Stages 1 and 2 shuffle the same 2 GB, which they
// compute from stage 0, and stage 3 joins them. edit changes stage 2.
func selfJoin(n int, edit func(s *model.Stage)) model.Execution {
	e := query(n, func(*model.Stage) {})
	stages := e.Graph.Stages
	for _, id := range []int{1, 2} {
		s := &stages[id]
		s.Parents, s.ShuffleKeys, s.ShuffleColumns = []int{0}, "visitor", []string{"visitor", "page"}
		s.ShuffleWriteBytes, s.ShuffleWriteRecords = 2e9, 1e6
	}
	stages[3].Parents, stages[3].ShuffleWriteBytes = []int{1, 2}, 900e9
	edit(&stages[2])
	return e
}

// sameData are ways in which two shuffles of one DataFrame differ.
var sameData = map[string]func(s *model.Stage){
	"equal":                func(*model.Stage) {},
	"another order":        func(s *model.Stage) { s.ShuffleWriteBytes *= 1.002 },
	"another key":          func(s *model.Stage) { s.ShuffleKeys, s.ShuffleWriteBytes = "page", 2.2e9 },
	"run at the same time": func(s *model.Stage) { s.StartSeconds = 100 },
}

func TestASelfJoinGetsOneStep(t *testing.T) {
	a := over(t, selfJoin(1, func(*model.Stage) {}), selfJoin(2, func(*model.Stage) {}))
	for _, objective := range []string{checkpoint.Storage, checkpoint.Restart} {
		for _, target := range []*karasuv1.CheckpointTarget{app("app-1"), job("nightly")} {
			m := advise(t, a, target, &karasuv1.CheckpointGoal{Objective: objective})
			steps := stepsOf(m, "persist")
			if len(steps) != 1 || !strings.Contains(steps[0].GetHow(), "Stage 2 shuffles the same data") {
				t.Errorf("%s of %v: steps %v, want one for stages 1 and 2", objective, target, steps)
			}
			if cut := m.GetCuts()[0]; !slices.Equal(cut.GetBefore(), []uint32{0, 1, 2}) || !slices.Equal(cut.GetPersist(), []uint32{1, 2}) {
				t.Errorf("%s of %v: cut %v, want both outputs to cross it", objective, target, cut)
			}
			const bytes = 0.57 * 2e9
			w := m.GetWorth()
			if math.Abs(w.GetDurableBytes()/bytes-1) > 0.1 || math.Abs(w.GetWriteSeconds()/(bytes/500e6)-1) > 0.1 {
				t.Errorf("%s of %v: writes %g bytes in %g s, want one checkpoint", objective, target, w.GetDurableBytes(), w.GetWriteSeconds())
			}
		}
	}
	m := advise(t, a, app("app-1"), &karasuv1.CheckpointGoal{})
	if twin := m.GetStages()[2]; twin.GetBytes() != 2e9 || twin.GetStartSeconds() != 200 || twin.GetCut() != 1 || m.GetOutputBytes() != 944e9 {
		t.Errorf("stage 2 is %v, of %g bytes in all; want both as measured", twin, m.GetOutputBytes())
	}
}

func TestDifferentDataGetsAStepEach(t *testing.T) {
	for name, edit := range map[string]func(s *model.Stage){
		"table":     func(s *model.Stage) { s.Reads = []string{"mart.pages"} },
		"filter":    func(s *model.Stage) { s.ShuffleWriteRecords-- },
		"values":    func(s *model.Stage) { s.ShuffleWriteBytes *= 1.1 },
		"columns":   func(s *model.Stage) { s.ShuffleColumns = []string{"visitor", "day"} },
		"operators": func(s *model.Stage) { s.Operators = []string{"Window"} },
	} {
		if steps := stepsOf(advise(t, over(t, selfJoin(1, edit)), app("app-1"), restart()), "persist"); len(steps) != 2 {
			t.Errorf("other %s: steps %v, want two", name, steps)
		}
	}
}

// TestNoDataIsPersistedTwice checks advice, comparisons and live decisions, with random sizes and goals.
func TestNoDataIsPersistedTwice(t *testing.T) {
	for name, edit := range sameData {
		random := rand.New(rand.NewPCG(1, uint64(len(name))))
		runs := make([]model.Execution, 4)
		for i := range runs {
			runs[i] = selfJoin(i+1, edit)
			runs[i].Graph.Stages[0].ShuffleWriteBytes = math.Round(100e9 * random.Float64())
			runs[i].Graph.Stages[3].ShuffleWriteBytes = math.Round(100e9 * random.Float64())
		}
		a := over(t, runs...)
		for _, run := range runs[1:] {
			objective := []string{checkpoint.Storage, checkpoint.Restart}[random.IntN(2)]
			goal := &karasuv1.CheckpointGoal{Objective: objective, Cuts: 1 + random.Uint32N(3), MaxOverhead: new(10.0)}
			advised := persisted(advise(t, a, app(run.ApplicationID), goal))
			var followed []uint32
			for _, m := range follow(t, a, run, goal, 0) {
				for _, s := range m.GetPersist() {
					if m.GetCommit() {
						followed = append(followed, s.GetId())
					}
				}
			}
			for _, ids := range [][]uint32{advised, followed} {
				if slices.Contains(ids, 1) && slices.Contains(ids, 2) {
					t.Errorf("%s, %v: persists %v", name, goal, ids)
				}
			}
			if _, err := a.Compare(t.Context(), &karasuv1.CompareCheckpointsRequest{Target: app(run.ApplicationID), Goal: goal}); err != nil {
				t.Errorf("%s, %v: %v", name, goal, err)
			}
		}
	}
}
