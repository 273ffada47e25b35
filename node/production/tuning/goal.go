package tuning

import (
	"context"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/advice"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/sizing"
	"github.com/karasu-project/karasu/optimizer/sizing/goal"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// setTarget stores the target that runs are judged by: the latest that a request has stated, or else that of
// the job's search. A job that is already tuned gets that only once a trial has met it.
func (l *ledger) setTarget(ctx context.Context, r *karasuv1.BeginRunRequest, beginsTuning bool) error {
	given := l.state.GetSettings()
	previousSeconds, wasFromSearch := given.GetTargetSeconds(), l.state.GetTargetFromSearch()
	if r.GetClearTarget() || r.GetTargetSeconds() > 0 {
		given.TargetSeconds, given.SearchTarget = r.GetTargetSeconds(), r.GetSearchTarget()
		l.state.TargetFromSearch = false
	}
	searched, err := l.jobs.Search(ctx, model.Workload{Job: l.status.GetJob()})
	if err != nil || searched == nil {
		return err
	}
	hasItsTarget := wasFromSearch && previousSeconds == searched.GetSettings().GetTargetSeconds()
	startedFromSearch := !searched.GetTargetOnRequest() && (beginsTuning || hasItsTarget)
	if foundSize := searched.GetResult().GetConfiguration() != nil; !foundSize && !startedFromSearch {
		return nil
	}
	if searched.GetTargetOnRequest() && !beginsTuning && !r.GetSearchTarget() {
		return nil
	}
	stored, err := jobs.StoredGoal(searched, l.state)
	if err != nil {
		return err
	}
	given.TargetSeconds = goal.Resolve(goal.Goal{}, stored).Deadline
	l.state.TargetFromSearch = stored.TunedDeadline == 0
	return nil
}

// goalOf returns a tuned job's goal. Its deadline is the one that [ledger.setTarget] last stored.
func goalOf(h history.History) goal.Resolved {
	stored := h.Goal
	if stored.Searched.Deadline != h.Deadline {
		stored.TunedDeadline, stored.DeadlineCleared = h.Deadline, true
	}
	return goal.Resolve(goal.Goal{}, stored)
}

// pursued returns the part of a goal that tuning acts on. The bound on harm needs at least the default
// confidence. A budget could only keep a job from growing to meet its target, so it is reported instead.
func pursued(g goal.Goal) goal.Goal {
	g.Confidence = max(g.Confidence, params.DefaultConfidence)
	g.BudgetUSD = 0
	return g
}

// goalClauses say what a job's goal is if its search has set a part, and where a run on a size departs from it.
func goalClauses(j *sizing.Assessment, c model.Configuration) []string {
	g := goalOf(j.History)
	var clauses []string
	if stored := j.History.Goal; g.Deadline == 0 && stored.Searched.Deadline > 0 && !stored.DeadlineCleared {
		clauses = append(clauses, "the search's target of "+report.Seconds(stored.Searched.Deadline)+" does not apply unless you state it")
	}
	if j.History.Goal.Searched.IsStudy() && !g.IsStudy() {
		clauses = append(clauses, "the target replaces the parallel efficiency that the job's search asked for")
	}
	if concernsSearch := g.From(goal.Search) || g.OverruledDeadline > 0; !concernsSearch || c == (model.Configuration{}) {
		return clauses
	}
	if unit := j.UnitOn(c); g.Unpriced || j.IsBilled() {
		g = g.In(unit)
	}
	clauses = append(clauses, "goal: "+advice.Goal(g).GetText())
	if !g.Listed.Admits(c) {
		clauses = append(clauses, c.String()+" is not among those sizes")
	}
	if clause := budgetClause(j, c, g.Limits); clause != "" {
		clauses = append(clauses, clause)
	}
	return clauses
}

// budgetClause warns of a size that typically exceeds the budget, or misses a stated confidence, or is "".
func budgetClause(j *sizing.Assessment, c model.Configuration, limits goal.Limits) string {
	if limits.BudgetUSD == 0 {
		return ""
	}
	switch o := j.Within(limits).Option(c); {
	case o.CostUSD == nil:
	case *o.CostUSD > limits.BudgetUSD:
		return "a run is expected to exceed the budget, at " + report.Dollars(*o.CostUSD)
	case o.WithinBudget() < limits.Confidence:
		return "a run is only " + report.Chance(o.WithinBudget()) + " likely to meet the budget"
	}
	return ""
}
