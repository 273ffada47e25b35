package checkpoint_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/checkpoint"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// follow returns the decisions at each end of a stage, before and after the next one is submitted.
// As under adaptive execution, the log shows no stage before its submission.
func follow(t *testing.T, a *checkpoint.Advisor, e model.Execution, goal *karasuv1.CheckpointGoal, expect float64) (out []*karasuv1.FollowCheckpointResponse) {
	t.Helper()
	var committed []*karasuv1.CheckpointCut
	for _, s := range e.Graph.Stages {
		for _, now := range []float64{s.EndSeconds, s.EndSeconds + 1} {
			m, err := a.Follow(t.Context(), &karasuv1.FollowCheckpointRequest{Execution: at(e, now), Goal: goal, Committed: committed, ExpectedSeconds: expect})
			if err != nil {
				t.Fatal(err)
			}
			if m.GetCommit() {
				committed = append(committed, m.GetPlanned())
			}
			out = append(out, m)
		}
	}
	return out
}

// otherJobs train the general predictor.
func otherJobs() (out []model.Execution) {
	for i, name := range []string{"alpha", "beta", "gamma", "delta", "omega", "kappa"} {
		e := chain(1+i, 1+float64(i)/10)
		e.Name = name
		out = append(out, e)
	}
	return out
}

// randomTree is a query in which each shuffle has one reader, or a sampling pass and then a reader.
func randomTree(random *rand.Rand) model.Execution {
	e := query(9, func(*model.Stage) {})
	like := e.Graph.Stages[0]
	e.Graph.Stages = nil
	add := func(parents []int, bytes float64) int {
		s := like
		s.ID, s.Parents, s.ShuffleWriteBytes, s.Operators = len(e.Graph.Stages), parents, bytes, []string{"Project", "Exchange"}
		s.StartSeconds, s.EndSeconds = 100*float64(s.ID), 100*float64(s.ID+1)
		e.Graph.Stages = append(e.Graph.Stages, s)
		return s.ID
	}
	var unread []int
	for range 6 {
		n := random.IntN(min(len(unread), 2) + 1)
		parents := slices.Clone(unread[len(unread)-n:])
		if n == 1 && random.IntN(3) == 0 {
			add(parents, 0)
		}
		unread = append(unread[:len(unread)-n], add(parents, 1e9*float64(1+random.IntN(99))))
	}
	e.Graph.Stages[add(unread, 0)].Operators = []string{"WriteFiles"}
	return e
}

func TestFollowKeepsEveryOutputUntilItsReaderHasRun(t *testing.T) {
	a := over(t, otherJobs()...)
	commits := 0
	for seed := range uint64(12) {
		e := randomTree(rand.New(rand.NewPCG(seed, 1)))
		goal := wide()
		goal.Objective, goal.Cuts = []string{checkpoint.Storage, checkpoint.Restart}[seed%2], 1+uint32(seed%3)
		for _, m := range follow(t, a, e, goal, 100*float64(len(e.Graph.Stages))) {
			if !m.GetCommit() {
				continue
			}
			commits++
			cut := m.GetPlanned()
			for _, reader := range e.Graph.Stages {
				if slices.Contains(cut.GetBefore(), uint32(reader.ID)) {
					continue
				}
				for _, id := range reader.Parents {
					if slices.Contains(cut.GetBefore(), uint32(id)) && !slices.Contains(cut.GetPersist(), uint32(id)) {
						t.Errorf("seed %d: %v drops the output of stage %d, which stage %d reads later", seed, cut, id, reader.ID)
					}
				}
			}
		}
	}
	if commits < 12 {
		t.Errorf("only %d cuts were checked", commits)
	}
}

func TestFollowDecidesBeforeTheReaderIsSubmitted(t *testing.T) {
	m, err := over(t, otherJobs()...).Follow(t.Context(), &karasuv1.FollowCheckpointRequest{Execution: at(chain(9, 1), 200), Goal: wide(), ExpectedSeconds: 400})
	if err != nil {
		t.Fatal(err)
	}
	if !m.GetCommit() || !slices.Equal(m.GetPlanned().GetPersist(), []uint32{1}) || m.GetWorth().GetFreedByteSeconds() != 40e9*200 {
		t.Errorf("commit %t to %v, worth %v; want stage 1 persisted, and only the 40 GB of stage 0 freed", m.GetCommit(), m.GetPlanned(), m.GetWorth())
	}
}

func TestFollowPlansToPersistTheOutputOfARunningExchange(t *testing.T) {
	e := query(9, func(s *model.Stage) { s.Operators = []string{"Project", "Exchange"} })
	m, err := over(t, otherJobs()...).Follow(t.Context(), &karasuv1.FollowCheckpointRequest{Execution: at(e, 150), Goal: wide(), ExpectedSeconds: 4000})
	if err != nil {
		t.Fatal(err)
	}
	if cut := m.GetPlanned(); !slices.Equal(cut.GetPersist(), []uint32{1}) || cut.GetDurableBytes() == 0 {
		t.Errorf("plans %v, want stage 1 persisted at a predicted size", cut)
	}
}
