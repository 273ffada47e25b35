package share

import (
	"fmt"
	"testing"
)

func TestUsersTakeTurnsOnTheRunsOfAStageModel(t *testing.T) {
	var s stageRuns
	for i := range maxStageJobs + 20 {
		r := stageRun{ID: fmt.Sprint(i), StartMicros: int64(i), user: "ada"}
		if i < 5 {
			r.user = "bob"
		}
		s.Runs = append(s.Runs, r)
	}
	s.trim()
	if len(s.Runs) != maxStageJobs || s.Runs[4].user != "bob" || s.Runs[5].StartMicros != 25 {
		t.Errorf("%d runs are kept, beginning with %v; want all five of the other user, and then the newest", len(s.Runs), s.Runs[:6])
	}
}
