package checkpoint_test

import (
	"errors"
	"math"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/checkpoint"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestFollow(t *testing.T) {
	a := over(t, chain(1, 1), chain(2, 1))
	now := chain(5, 2)
	var committed []*karasuv1.CheckpointCut
	for _, tt := range []struct {
		seconds          float64
		finished, stages uint32
		commit, planned  bool
	}{
		{50, 0, 5, false, true}, {250, 1, 5, false, true}, {401, 2, 5, true, true}, {650, 3, 5, false, false},
	} {
		res, err := a.Follow(t.Context(), &karasuv1.FollowCheckpointRequest{Execution: at(now, tt.seconds), Committed: committed})
		if err != nil {
			t.Fatal(err)
		}
		if res.GetFinished() != tt.finished || res.GetStages() != tt.stages || res.GetCommit() != tt.commit || (res.GetPlanned() != nil) != tt.planned {
			t.Errorf("at %g s: %d of %d stages, commit %t, planned %v; want %+v", tt.seconds, res.GetFinished(), res.GetStages(), res.GetCommit(), res.GetPlanned(), tt)
		}
		if res.GetCommit() {
			committed = append(committed, res.GetPlanned())
			if p := res.GetPersist(); len(p) != 1 || p[0].GetId() != 1 || p[0].GetBytes() != 4e9 {
				t.Errorf("persist %v, want stage 1 with its true size", p)
			}
		}
	}
	for name, req := range map[string]*karasuv1.FollowCheckpointRequest{
		"no execution":      {},
		"an unended cut":    {Execution: at(now, 50), Committed: []*karasuv1.CheckpointCut{{Before: []uint32{0}}}},
		"too many cuts":     {Execution: at(now, 450), Committed: []*karasuv1.CheckpointCut{{}, {}}},
		"negative size":     {Execution: at(now, 450), DataSize: -1},
		"amounts of a cut":  {Execution: at(now, 450), Committed: []*karasuv1.CheckpointCut{{DurableBytes: math.NaN()}}},
		"an endless cut":    {Execution: at(now, 450), Committed: []*karasuv1.CheckpointCut{{RestartSeconds: math.Inf(1)}}},
		"negative duration": {Execution: broken(now, func(s *karasuv1.Stage) { s.StartSeconds = s.EndSeconds + 1 })},
		"missing parent":    {Execution: broken(now, func(s *karasuv1.Stage) { s.Parents = []uint64{99} })},
		"cycle":             {Execution: broken(now, func(s *karasuv1.Stage) { s.Parents = []uint64{s.GetId()} })},
		"no number":         {Execution: broken(now, func(s *karasuv1.Stage) { s.ShuffleWriteBytes = math.NaN() })},
	} {
		if _, err := a.Follow(t.Context(), req); !errors.Is(err, model.ErrInvalid) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestFollowSeveralCuts says of each cut only what is not persisted yet, and no more than
// the goal has.
func TestFollowSeveralCuts(t *testing.T) {
	a := over(t, chain(1, 1), chain(2, 1))
	now := chain(5, 1)
	// Failures are frequent and writes fast, so that a second cut pays off.
	goal := &karasuv1.CheckpointGoal{Cuts: 2, MaxOverhead: new(10.0), FailuresPerHour: new(2.0), WriteBandwidth: 50e9}
	for _, objective := range []string{checkpoint.Storage, checkpoint.Restart} {
		goal.Objective = objective
		var committed []*karasuv1.CheckpointCut
		told := map[uint32]int{}
		for _, seconds := range []float64{101, 201, 301, 401, 500} {
			res, err := a.Follow(t.Context(), &karasuv1.FollowCheckpointRequest{Execution: at(now, seconds), Goal: goal, Committed: committed})
			if err != nil {
				t.Fatal(err)
			}
			if !res.GetCommit() {
				continue
			}
			committed = append(committed, res.GetPlanned())
			for _, s := range res.GetPersist() {
				told[s.GetId()]++
			}
		}
		if len(committed) != 2 || committed[0].GetRestartSeconds() >= committed[1].GetRestartSeconds() {
			t.Errorf("%s: committed to %v, want two cuts that follow each other", objective, committed)
		}
		for id, n := range told {
			if n > 1 {
				t.Errorf("%s: told %d times to persist stage %d", objective, n, id)
			}
		}
	}
}

// TestFollowWithoutHistory knows only what was submitted, and says so.
func TestFollowWithoutHistory(t *testing.T) {
	other := chain(1, 1)
	other.Name = "other"
	a := over(t, other)
	res, err := a.Follow(t.Context(), &karasuv1.FollowCheckpointRequest{Execution: at(chain(5, 1), 350)})
	if err != nil {
		t.Fatal(err)
	}
	if res.GetStages() != 4 || res.GetBasis().GetSource() != "own predictor" || !strings.Contains(strings.Join(res.GetNotes(), ""), "no earlier run") {
		t.Errorf("%d stages, basis %v, notes %q", res.GetStages(), res.GetBasis(), res.GetNotes())
	}
	_, err = over(t).Follow(t.Context(), &karasuv1.FollowCheckpointRequest{Execution: at(chain(5, 1), 350)})
	if !errors.Is(err, checkpoint.ErrNoPredictor) {
		t.Errorf("with an empty store: %v", err)
	}
}
