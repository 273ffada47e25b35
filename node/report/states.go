package report

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// TuningStates returns the state of a job's next run, and then a pin or a pause that it would hide.
func TuningStates(t *karasuv1.TuningStatus) []string {
	states := []string{t.GetState()}
	if t.GetPin() != nil && t.GetState() != "pinned" {
		states = append(states, "pinned")
	}
	if t.GetPaused() && t.GetState() != "paused" {
		states = append(states, "paused")
	}
	return states
}

// DescribeStopped returns a sentence if a job no longer runs, and otherwise "".
func DescribeStopped(j *karasuv1.JobAnalysis) string {
	days := warning(j, FindingInactive).GetFigures()
	if len(days) == 0 {
		return ""
	}
	return fmt.Sprintf("%s no longer runs: its latest run was %s before that of another job.", Clean(j.GetJob()), Counted(int(days[0]), "day"))
}

// IgnoresInput reports whether an analysis was asked for an input size that it could not use.
func IgnoresInput(j *karasuv1.JobAnalysis) bool { return warning(j, FindingInputIgnored) != nil }

// SearchPhase is how far a search has come.
type SearchPhase string

// The phases. Only a finished search has a result.
const (
	SearchFinished SearchPhase = "finished"
	// SearchRunning has a trial in progress.
	SearchRunning SearchPhase = "running"
	// SearchInterrupted has only trials whose command has gone.
	SearchInterrupted SearchPhase = "interrupted"
	// SearchUnfinished advises a further trial, and has none in progress.
	SearchUnfinished SearchPhase = "unfinished"
)

// PhaseOfSearch returns that of a search, given the claimed trials whose command has gone.
func PhaseOfSearch(s *karasuv1.SearchState, abandoned []*karasuv1.LoggedTrial) SearchPhase {
	switch {
	case s.GetStopReason() != "":
		return SearchFinished
	case len(RunningTrials(s, abandoned)) > 0:
		return SearchRunning
	case len(abandoned) > 0:
		return SearchInterrupted
	}
	return SearchUnfinished
}

// RunningTrials returns a search's claims without those of abandoned trials.
func RunningTrials(s *karasuv1.SearchState, abandoned []*karasuv1.LoggedTrial) []*karasuv1.Configuration {
	return slices.DeleteFunc(slices.Clone(s.GetClaims()), func(c *karasuv1.Configuration) bool {
		return slices.ContainsFunc(abandoned, func(t *karasuv1.LoggedTrial) bool { return proto.Equal(t.GetConfiguration(), c) })
	})
}

// DescribeUnfinished returns a remark for a list of searches. It is "" if the search has finished, or has not begun.
func DescribeUnfinished(s *karasuv1.SearchState, abandoned []*karasuv1.LoggedTrial, hadTrial bool) string {
	const provisional = ", so it has only a best size so far"
	switch phase := PhaseOfSearch(s, abandoned); {
	case phase == SearchRunning:
		return "the search is waiting for " + Counted(len(RunningTrials(s, abandoned)), "trial") + provisional
	case phase == SearchInterrupted:
		return "the command of its trial on " + Configuration(abandoned[0].GetConfiguration()) + " has gone; to continue, repeat karasu search run"
	case phase == SearchUnfinished && len(s.GetSteps()) > 0:
		return "the search is unfinished" + provisional
	case phase == SearchUnfinished && hadTrial:
		return "the search is unfinished, and no trial has added a run"
	}
	return ""
}
