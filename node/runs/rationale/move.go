package rationale

import (
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Goal is what a question seeks, as far as that decides which doubts concern it.
type Goal int

// The goals.
const (
	// LowestCost is the least money or the fewest core hours, within any limits.
	LowestCost Goal = iota
	// Study is the largest size with a parallel efficiency.
	Study
	// OtherGoal is any other objective, or several.
	OtherGoal
)

// GoalOf classifies an objective, as the API spells it, and a minimum efficiency. Either may be zero.
func GoalOf(objective string, minEfficiency float64) Goal {
	switch {
	case minEfficiency > 0:
		return Study
	case objective == "", objective == "cost", objective == "core-hours":
		return LowestCost
	}
	return OtherGoal
}

// GoalOfSearch is [GoalOf] for the settings of a search, which may be nil.
func GoalOfSearch(s *karasuv1.SearchSettings) Goal {
	return GoalOf(s.GetObjective(), s.GetMinEfficiency())
}

// Move is a change of size that an answer would advise.
type Move struct {
	// Own is the job's size in production, or nil if it has none.
	Own *karasuv1.Configuration
	// Named is the size that the answer would name, or nil if that is not known yet.
	Named *karasuv1.Configuration
	Goal  Goal
}
