package facts

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/seq"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
)

// SearchResult returns the size on which the job's search has stopped, if that answers the goal. An unfinished
// study also has one, its best size so far, since advice for a lower cost would contradict its goal.
func (j *Job) SearchResult() (_ model.Configuration, applies bool) {
	s := j.History.Search
	sameInput := j.InputBytes == 0 || j.InputBytes == s.InputBytes
	sameLimits := s.Deadline == j.Deadline && s.BudgetUSD == j.BudgetUSD && sameInput
	hasResult := s.Stopped || s.Goal == history.LargestEfficient
	return s.Size, hasResult && sameLimits && j.searchGoalHolds() && j.Reliable(s.Size)
}

// searchGoalHolds reports whether the goal of the job's search still decides its size.
func (j *Job) searchGoalHolds() bool {
	switch s := j.History.Search; s.Goal {
	case history.LowestCost:
		return !j.HasOutgrownSearch()
	case history.LargestEfficient:
		// A study's size is not meant to be the cheapest, so production runs on it are no reason to leave it.
		return j.Own() == s.Size
	default:
		return false
	}
}

// HasStudiedSize reports whether the job runs on the result of its study of efficiency, and has no other goal.
func (j *Job) HasStudiedSize() bool {
	_, applies := j.SearchResult()
	return applies && j.History.Search.Goal == history.LargestEfficient
}

// HasOutgrownSearch reports whether production says more than the job's search: since the last trial, the
// job has recurred on the search's size, or tuning has moved it.
func (j *Job) HasOutgrownSearch() bool {
	if j.History.Search.Size == (model.Configuration{}) {
		return false
	}
	since := j.Counted
	for i, r := range j.Counted {
		if r.Trial {
			since = j.Counted[i+1:]
		}
	}
	wasMoved := slices.ContainsFunc(since, func(r *history.Run) bool { return r.Chosen && !r.OnSearchedSize })
	return wasMoved || seq.Count(since, func(r *history.Run) bool { return r.OnSearchedSize }) > params.MinRepeats
}

// Disturbed returns the trials that a repeat has contradicted.
func (j *Job) Disturbed() []*history.Run {
	return seq.Filter(j.History.Runs, func(r *history.Run) bool { return r.Disturbed })
}
