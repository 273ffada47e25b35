package policy

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/rules"
)

// The engine only lowers cost. A job with another goal keeps the size that it has for that goal, unless
// that misses a target.

// The reasons for the size that a job's search has found. Those of a study have its minimum efficiency as a figure.
const (
	Searched  finding.Kind = "searched"
	Studied   finding.Kind = "studied"
	OpenStudy finding.Kind = "open-study"
	// OtherGoal is the reason for no advice if the goal is not the lowest cost, and no search has answered it.
	OtherGoal finding.Kind = "other-goal"
)

// holds reports whether the goal keeps the job on a size, whatever another one would save.
func (p *Planner) holds(c model.Configuration) bool {
	missesTarget := p.job.Deadline > 0 && p.rules.WithoutBudget().Inadequate(c) && !p.riskAccepted(c)
	return !p.job.Tunable() && !missesTarget
}

// holdsBaseline is [Planner.holds] for a baseline that was chosen for the goal.
func (t tuner) holdsBaseline() bool {
	isOnlyForTarget := t.guard.BaselineEnlarged && !t.prefersSpeed(t.job.Own())
	return t.holds(t.job.Own()) && !isOnlyForTarget
}

// searched returns the size on which the job's search has stopped, if that is still the answer.
func (p *Planner) searched(candidates []model.Configuration) (_ model.Configuration, applies bool) {
	result, applies := p.job.SearchResult()
	return result, applies && slices.Contains(candidates, result) && p.rules.Check(result, rules.Veto) == nil && !p.hasOutgrownLimits(result)
}

func (p *Planner) hasOutgrownLimits(c model.Configuration) bool {
	return p.usuallyLate(c) || p.hasOutgrownBudget(c)
}

// Supersedes reports whether production contradicts a size as the result of the job's search: the size no
// longer meets the limits, or the search had found another one before tuning began.
func (p *Planner) Supersedes(result model.Configuration) bool {
	j := p.job
	if !j.InProduction() || j.Latest.Trial {
		return false
	}
	return p.hasOutgrownLimits(result) || j.Tuned() && result != j.History.Search.Size
}

func (p *Planner) adviseSearched(result model.Configuration) Advice {
	reason := finding.New(Searched).With("It is the result of the job's search.")
	searched := p.job.History.Search
	endedByCluster := !searched.Stopped && len(searched.Unavailable) > 0
	if p.job.IsStudy() && !endedByCluster {
		if !searched.Stopped {
			return p.adviseHeld()
		}
		reason = finding.New(Studied, p.job.MinEfficiency)
	}
	return advise(actionTo(p.job.Current(), result), result, reason)
}

// adviseHeld is the advice for a held job whose search has no result for the request.
func (p *Planner) adviseHeld() Advice {
	reason := finding.New(OtherGoal).With("This advice only lowers cost, which is not the job's goal. karasu recommend ranks the sizes for that goal.")
	if p.job.IsStudy() && !p.job.History.Search.Stopped {
		reason = finding.New(OpenStudy, p.job.MinEfficiency)
	}
	if now := p.job.Current(); p.hasOutgrownBudget(now) {
		reason = p.whyHeldOverBudget(now)
	}
	return advise(None, p.job.Current(), reason)
}

// heldSizes returns those that a held job may run on. If tuning had moved it before it got its goal, it
// need not return to a baseline that is no better for that goal.
func (t tuner) heldSizes() []model.Configuration {
	j := t.job
	return calc.Filter(t.decision.Candidates, func(c model.Configuration) bool {
		wasChosen := slices.ContainsFunc(j.On(c), func(r *history.Run) bool { return r.Chosen })
		return c == j.Own() || wasChosen && !j.OnSearchResult()
	})
}

// prefersSpeed reports whether the goal is the lowest runtime, and a size is within its budget.
func (t tuner) prefersSpeed(c model.Configuration) bool {
	budget, usd := t.job.History.Goal.Searched.BudgetUSD, t.forecasts.CostUSD(c)
	isOverBudget := budget > 0 && usd != nil && *usd > budget
	return t.job.Objective() == search.Runtime && !isOverBudget
}

func (t tuner) whyHeld() string {
	const reason = "tuning only lowers cost, so it holds "
	switch result := t.job.History.Search.Size; {
	case result == t.decision.Incumbent:
		return reason + "the result of the job's search"
	case !t.holdsBaseline():
		return reason + "this size, to which a target has moved the job"
	case result == model.Configuration{}:
		return reason + "the job's size"
	default:
		return fmt.Sprintf("%sthe job's size, although its search found %s", reason, result)
	}
}
