// Package goal holds what a user wants of a job as one value, and decides what a request inherits from the
// job's tuning and its search. It has no I/O and no messages: package jobs converts and loads goals, and
// package report words them. The deadline and the budget of a training plan are not goals in this sense.
//
// An efficiency replaces the objective and the limits. A limit, or an objective other than cost and core hours,
// replaces an efficiency. If no size meets both limits of a job in production, the deadline comes before the budget.
// If no trial has met the deadline, production still pursues it, unless the job was tuned before its search.
package goal

import (
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/search"
)

// maxBudgetUSD of one run. A larger one is a typing error.
const maxBudgetUSD = 1e9

// Goal is what a user wants of a job. A zero field is not stated, so the zero value is the lowest cost on
// any size. Its slices are never modified.
type Goal struct {
	// Objectives are minimised. Several ask for their Pareto front.
	Objectives []search.Objective
	// Region is the one whose grid carbon is counted for.
	Region string
	Limits
	// MinEfficiency makes the goal a study: it asks for the largest size with this parallel efficiency.
	MinEfficiency float64
	// Listed has only the sizes that the user typed, and no defaults.
	Listed Sizes
}

// Minimised returns the objectives, or the default one.
func (g Goal) Minimised() []search.Objective {
	if len(g.Objectives) == 0 {
		return []search.Objective{search.Cost}
	}
	return g.Objectives
}

// Objective returns the first objective, at which a search's result is best.
func (g Goal) Objective() search.Objective { return g.Minimised()[0] }

// ObjectiveNames returns the objectives in the form of [search.ParseObjectives].
func (g Goal) ObjectiveNames() string {
	var names []string
	for _, o := range g.Minimised() {
		names = append(names, string(o))
	}
	return strings.Join(names, ",")
}

// IsFront reports whether the goal is the Pareto front of several objectives.
func (g Goal) IsFront() bool { return len(g.Objectives) > 1 }

// IsStudy reports whether the goal is a parallel efficiency.
func (g Goal) IsStudy() bool { return g.MinEfficiency > 0 }

// Tunable reports whether the sizing engine can pursue the goal. It only lowers cost.
func (g Goal) Tunable() bool { return g.minimisesCost() && !g.IsStudy() }

// minimisesCost includes core hours, which replace cost if no price is known.
func (g Goal) minimisesCost() bool {
	return !g.IsFront() && (g.Objective() == search.Cost || g.Objective() == search.CoreHours)
}

// SameAim reports whether two goals choose alike among the same sizes.
func (g Goal) SameAim(other Goal) bool {
	return slices.Equal(g.Minimised(), other.Minimised()) && g.Limits == other.Limits && g.MinEfficiency == other.MinEfficiency
}

// WithoutPrices returns the goal with core hours in place of cost, and whether that changes it. A budget
// cannot be converted.
func (g Goal) WithoutPrices() (_ Goal, replaced bool) {
	objectives := slices.Clone(g.Minimised())
	i := slices.Index(objectives, search.Cost)
	switch {
	case i < 0 || g.BudgetUSD > 0:
		return g, false
	case slices.Contains(objectives, search.CoreHours):
		objectives = slices.Delete(objectives, i, i+1)
	default:
		objectives[i] = search.CoreHours
	}
	g.Objectives = objectives
	return g, true
}

// UnknownOn returns the first quantity that the goal needs and a candidate lacks, or "".
func (g Goal) UnknownOn(c *search.Candidate) search.Objective {
	needed := g.Minimised()
	if g.BudgetUSD > 0 {
		needed = append(slices.Clone(needed), search.Cost)
	}
	for _, o := range needed {
		if _, known := c.LogOffset(o); !known {
			return o
		}
	}
	return ""
}

// Validate rejects values that are out of range or that compete. The error is a [model.FieldError].
func (g Goal) Validate() error {
	if err := g.validateLimits(); err != nil {
		return err
	}
	switch e := g.MinEfficiency; {
	case e == 0:
	case !(e > 0 && e <= 1):
		return invalid("efficiency", "must be above 0 and at most 1: %g", e)
	case g.Limited() || !g.minimisesCost():
		return invalid("efficiency", "is a goal of its own; omit the target, the budget and the objective")
	}
	return nil
}

func (g Goal) validateLimits() error {
	switch b, c := g.BudgetUSD, g.Confidence; {
	case !(b >= 0 && b <= maxBudgetUSD):
		return invalid("budget", "must be above 0 and at most %g USD per run: %g", float64(maxBudgetUSD), b)
	case c != 0 && !(c >= .5 && c < 1):
		return invalid("confidence", "must be at least 0.5 and below 1: %g", c)
	case g.Deadline != 0:
		return model.ValidateSeconds("target", g.Deadline)
	case c != 0 && b == 0:
		return invalid("confidence", "needs a target or a budget")
	}
	return nil
}

func invalid(field, format string, args ...any) error {
	return &model.FieldError{Field: field, Problem: fmt.Sprintf(format, args...)}
}
