package goal

import (
	"cmp"
	"slices"
)

// Source is where a part of a goal was stated. The values are part of the API.
type Source string

// The sources, of which each overrules the following ones.
const (
	Request Source = "request"
	Tuning  Source = "tuning"
	Search  Source = "search"
)

// Stored is what a job has been told of its goal. The zero value is nothing.
type Stored struct {
	// Searched is the goal of the job's search.
	Searched Goal
	// SearchedInputBytes is the input of that search; 0 is unknown.
	SearchedInputBytes float64
	// Unpriced is true if that search minimises core hours in place of cost, because its sizes have no price.
	Unpriced bool
	// Bill is the job's table of rates, whether or not it has a search.
	Bill Bill
	// TunedDeadline is the target that the job's production runs have stated, in seconds, or 0.
	TunedDeadline float64
	// DeadlineCleared is true if they have asked for none, so that the search's does not apply either.
	DeadlineCleared bool
}

// Resolved is the goal that a command follows.
type Resolved struct {
	Goal
	// Sources are those that it has a part from, in the order of their constants.
	Sources []Source
	// StudiedInputBytes is the input for which an inherited efficiency was measured; 0 is unknown or none.
	StudiedInputBytes float64
	// OverruledDeadline is the search's target if a longer one of production replaces it, and else 0.
	OverruledDeadline float64
	// Unpriced is true if core hours are known to stand in for cost.
	Unpriced bool
	// Unit is that of the answer's costs, or "" if that is unknown.
	Unit Unit
}

// From reports whether a part of the goal comes from a source.
func (r Resolved) From(s Source) bool { return slices.Contains(r.Sources, s) }

// In returns the goal of an answer that states its costs in a unit. A job without a search has not stored
// whether its sizes have prices.
func (r Resolved) In(unit Unit) Resolved {
	r.Unpriced, r.Unit = r.Unpriced || unit != USD, unit
	return r
}

// Inherited reports whether the goal has a part that the request did not state.
func (r Resolved) Inherited() bool { return r.From(Tuning) || r.From(Search) }

// Resolve is the only place where one goal inherits from another. Each part holds until the user states
// it again, or states something that it cannot be combined with.
func Resolve(stated Goal, job Stored) Resolved {
	searched := job.Searched
	if job.DeadlineCleared {
		searched.Deadline = 0
	}
	own := stated.over(Goal{Limits: Limits{Deadline: job.TunedDeadline}})
	namesMachines := len(stated.Listed.Types()) > 0 // they may have prices
	out := Resolved{Goal: own.over(searched), Unpriced: job.Unpriced && !namesMachines}
	replacesObjective := !out.IsStudy() && !slices.Equal(out.Minimised(), searched.Minimised())
	if stated.differs(Goal{}) || replacesObjective {
		out.Sources = append(out.Sources, Request)
	}
	if own.differs(stated) {
		out.Sources = append(out.Sources, Tuning)
	}
	if out.differs(own) {
		out.Sources = append(out.Sources, Search)
	}
	if out.From(Tuning) && job.Searched.Deadline < out.Deadline {
		out.OverruledDeadline = job.Searched.Deadline
	}
	if out.IsStudy() && !stated.IsStudy() {
		out.StudiedInputBytes = job.SearchedInputBytes
	}
	return out
}

func (g Goal) differs(other Goal) bool { return !g.SameAim(other) || !g.Listed.equal(other.Listed) }

// over returns the goal, completed by those parts of an earlier one that fit it.
func (g Goal) over(earlier Goal) Goal {
	g.Region = cmp.Or(g.Region, earlier.Region)
	if g.allowsStudy() {
		g.MinEfficiency = cmp.Or(g.MinEfficiency, earlier.MinEfficiency)
	}
	if g.IsStudy() {
		if len(earlier.Listed.Types()) > 1 { // a study compares sizes of one machine type
			earlier.Listed = Sizes{Nodes: earlier.Listed.Nodes}
		}
		g.Listed = g.Listed.over(earlier.Listed)
		return g
	}
	g.Listed = g.Listed.over(earlier.Listed)
	if len(g.Objectives) == 0 {
		g.Objectives = earlier.Objectives
	}
	g.Deadline = cmp.Or(g.Deadline, earlier.Deadline)
	g.BudgetUSD = cmp.Or(g.BudgetUSD, earlier.BudgetUSD)
	if g.Limited() {
		g.Confidence = cmp.Or(g.Confidence, earlier.Confidence)
	}
	return g
}

// allowsStudy reports whether a goal can take over the efficiency of an earlier study. One that states the objective cost can.
func (g Goal) allowsStudy() bool {
	return g.Limits == Limits{} && g.minimisesCost() && len(g.Listed.Types()) <= 1
}
