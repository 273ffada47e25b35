package replay

import (
	"math"
	"testing"

	stagereplay "github.com/karasu-project/karasu/model/stage/replay"
	optimizer "github.com/karasu-project/karasu/optimizer/checkpoint"
	optimizerreplay "github.com/karasu-project/karasu/optimizer/checkpoint/replay"
)

const stages, stageSeconds = 8, 100

// twoChains are equal runs whose stages each write 1 MB.
func twoChains(t *testing.T) []stagereplay.Query {
	t.Helper()
	var chain []optimizer.Stage
	for id := range stages {
		s := optimizer.Stage{ID: id, Start: float64(id * stageSeconds), End: float64((id + 1) * stageSeconds), Bytes: 1e6}
		if id > 0 {
			s.Parents = []int{id - 1}
		}
		chain = append(chain, s)
	}
	graph, err := optimizer.NewGraph(chain)
	if err != nil {
		t.Fatal(err)
	}
	return FromGraphs([]optimizerreplay.Job{{Name: "first", Graph: graph}, {Name: "second", Graph: graph}})
}

// k evenly spaced cuts of a chain leave 1/(k+1) of the work that a uniformly distributed failure loses.
func TestRestartAdviceOnAChain(t *testing.T) {
	runs := twoChains(t)
	rows, err := Restart(t.Context(), "chains", runs, 1, 3)
	if err != nil || len(rows) != 2 {
		t.Fatalf("got %+v, %v", rows, err)
	}
	for _, r := range rows {
		want := 1 - 1/float64(r.Cuts+1)
		const minimumWrite = 1.0 / (stages * stageSeconds)
		if r.Runs != 2 || math.Abs(r.Saved-want) > 0.01 || math.Abs(r.Overhead-minimumWrite) > 1e-9 {
			t.Errorf("got %+v, want %.2f saved and an overhead of one second", r, want)
		}
	}
}

func TestRestartAdviceAfterAFailureInTheLastStage(t *testing.T) {
	const factor = 1000
	runs := twoChains(t)
	rows, err := RestartAfterFailure(t.Context(), "chains", runs, factor, 1)
	if err != nil || len(rows) != 1 {
		t.Fatalf("got %+v, %v", rows, err)
	}
	// The cut precedes the last stage. In units of stages, it saves 7 of the 8 that the observed failure loses.
	// A uniform failure, with a quarter of that weight, loses 4 on average and follows the cut in 1 of 8 cases.
	const wantSaved = (7 + .25*7/8) / (8 + .25*4)
	// Sizes and times grow alike, so the write keeps its share of the runtime.
	const wantOverhead = 1e6 / optimizer.DefaultBandwidth / (stages * stageSeconds)
	if r := rows[0]; r.Runs != 2 || r.Worthwhile != 2 || math.Abs(r.Saved-wantSaved) > 1e-3 || math.Abs(r.Overhead/wantOverhead-1) > 1e-3 {
		t.Errorf("got %+v, want both worth it, %.3f saved and an overhead of %g", r, wantSaved, wantOverhead)
	}
	if last := runs[0].Graph.Stages[stages-1]; last.EndSeconds != stages*stageSeconds || last.FailedTasks > 0 {
		t.Errorf("the caller's run was changed: %+v", last)
	}
}
