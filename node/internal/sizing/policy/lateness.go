package policy

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing/cluster"
	"github.com/karasu-project/karasu/node/internal/sizing/facts"
	"github.com/karasu-project/karasu/node/internal/sizing/finding"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/calc"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/seq"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
	"github.com/karasu-project/karasu/node/internal/sizing/rules"
)

// LessLate is the reason for a tried size that usually meets the deadline, but not with the required confidence.
const LessLate finding.Kind = "less-late"

// Punctual is the reason for the job's own size if only its record, and not its forecast, has that confidence.
const Punctual finding.Kind = "punctual"

// usuallyLate reports whether a typical run on a size misses the requested deadline.
func (p *Planner) usuallyLate(c model.Configuration) bool {
	return p.forecasts.Of(c).Seconds > p.job.ApplicationSeconds()
}

// riskAccepted reports whether a size is the job's own because its search chose it for this deadline, and
// still satisfies what the search required. That is less than production does, unless the user stated a confidence.
func (p *Planner) riskAccepted(c model.Configuration) bool {
	j, searched := p.job, p.job.History.Goal.Searched
	isResult := c == j.Own() && j.OnSearchResult() && p.rules.Check(c, rules.Veto) == nil
	noStricter := searched.Deadline > 0 && j.Deadline >= searched.Deadline && j.Confidence <= params.DefaultConfidence
	return isResult && noStricter && !j.HasGrownSinceSearch() && p.rules.InTime(c) >= max(searched.Confidence, params.AcceptedChance)
}

// worthTheirPrice removes the candidates that cost more than the risk that the job's search accepted.
func (p *Planner) worthTheirPrice(candidates []model.Configuration) []model.Configuration {
	own := p.job.Own()
	if !slices.Contains(candidates, own) || !p.riskAccepted(own) || !p.rules.Inadequate(own) {
		return candidates
	}
	limit := p.costWithMisses(own)
	return seq.Filter(candidates, func(c model.Configuration) bool { return p.forecasts.Cost(c) <= limit })
}

// costWithMisses returns the cost of a run, plus the price that a search puts on its risk of being late.
func (p *Planner) costWithMisses(c model.Configuration) float64 {
	return p.forecasts.Cost(c) * (1 + params.AcceptedMissPenalty*(1-p.rules.InTime(c)))
}

// lessLate replaces a size that is usually late by a measured one that is not or, failing that, by one that is
// clearly faster or likelier to be in time. No size is ruled out for its lateness in favour of a later one.
func (p *Planner) lessLate(from model.Configuration, candidates []model.Configuration) model.Configuration {
	if !p.usuallyLate(from) {
		return from
	}
	measured := seq.Filter(candidates, p.isMeasuredAlternative)
	if timely := seq.Filter(measured, func(c model.Configuration) bool { return !p.usuallyLate(c) }); len(timely) > 0 {
		return seq.MinBy(timely, p.score)
	}
	if p.job.Stance != facts.Experimental { // advice says that the deadline cannot be met
		return from
	}
	asFast := p.fastest(append(measured, from))
	if own := p.job.Own(); slices.Contains(asFast, own) { // a miss on any other would count as harm
		return own
	}
	return seq.MinBy(p.likeliest(asFast), p.forecasts.Cost)
}

func (p *Planner) isMeasuredAlternative(c model.Configuration) bool {
	return p.job.Reliable(c) && p.rules.AllowedButForLateness(c)
}

// fastest returns the sizes that no other clearly beats in runtime.
func (p *Planner) fastest(sizes []model.Configuration) []model.Configuration {
	seconds := func(c model.Configuration) float64 { return p.forecasts.Of(c).Seconds }
	best := seq.MinBy(sizes, seconds)
	return seq.Filter(sizes, func(c model.Configuration) bool { return seconds(c) <= params.ClearlySlower*seconds(best) })
}

// likeliest returns the sizes that are about as likely to be in time as any.
func (p *Planner) likeliest(sizes []model.Configuration) []model.Configuration {
	minChance := slices.Max(seq.Map(sizes, p.punctuality)) - params.ClearlyLikelier
	return seq.Filter(sizes, func(c model.Configuration) bool { return p.punctuality(c) >= minChance })
}

// punctuality returns a measured size's chance of being in time or, if that is higher, the share of its recent runs
// that would be. One very slow run lowers the former far more.
func (p *Planner) punctuality(c model.Configuration) float64 {
	j := p.job
	runs := seq.Last(history.Completed(j.On(c)), params.UsualRuns)
	inTime := seq.Count(runs, func(r *history.Run) bool { return r.Adjusted <= j.ApplicationSeconds() })
	return max(p.rules.InTime(c), float64(inTime)/float64(max(len(runs), 1)))
}

// LaterThanNow reports whether a size is usually late, and clearly slower than the one that tuning has moved
// the job to. No advice names such a size, whatever it would save.
func (p *Planner) LaterThanNow(c model.Configuration) bool {
	j, now := p.job, p.job.Current()
	if !j.Tuned() || now == j.Own() || !j.Reliable(now) {
		return false
	}
	return p.usuallyLate(c) && p.forecasts.Of(c).Seconds > params.ClearlySlower*p.forecasts.Of(now).Seconds
}

// InsteadOfLate returns the size to name in place of one that is best for the rest of the goal, but usually late,
// or too small to complete at all.
func (p *Planner) InsteadOfLate(best model.Configuration, candidates []model.Configuration) (_ model.Configuration, found bool) {
	j := p.job
	if r, found := p.replaceOutgrown(candidates); found && cluster.Smaller(best, r.size) {
		return r.size, true
	}
	if j.Runs() == 0 || !p.usuallyLate(best) {
		return best, false
	}
	if j.BudgetUSD > 0 {
		if timely := p.resize(candidates).Size; !p.usuallyLate(timely) && slices.Contains(candidates, timely) {
			return timely, true
		}
	}
	if p.LaterThanNow(best) && j.Listed.Admits(j.Current()) {
		return j.Current(), true
	}
	if !j.Tunable() || j.BudgetUSD > 0 {
		return best, false
	}
	size := p.bestOfLate(candidates)
	return size, size != best && slices.Contains(candidates, size)
}

// bestOfLate chooses among sizes that all miss the target. A change must make the job clearly less late.
func (p *Planner) bestOfLate(candidates []model.Configuration) model.Configuration {
	now := p.job.Current()
	measured := seq.Filter(candidates, func(c model.Configuration) bool { return c == now || p.isMeasuredAlternative(c) })
	best := p.likeliest(p.fastest(append(measured, p.closest(candidates))))
	if slices.Contains(best, now) {
		return now
	}
	return seq.MinBy(best, p.forecasts.Cost)
}

// nextSizeUp replaces a size that has been late by a larger one that has not had the job's present input.
// More input usually scales further, or needs more memory, and only a run can show that.
func (p *Planner) nextSizeUp(from model.Configuration, candidates []model.Configuration) model.Configuration {
	j := p.job
	if !p.usuallyLate(from) || !j.Proven(from) {
		return from
	}
	hadInput := func(c model.Configuration) bool {
		return slices.ContainsFunc(j.On(c), func(r *history.Run) bool { return r.Covers(j.Input()) })
	}
	measured := seq.Filter(j.TriedSizes, func(c model.Configuration) bool { return cluster.Smaller(from, c) && hadInput(c) })
	isConclusive := func(c model.Configuration) bool { return j.Cores(c) >= params.ConclusiveGrowth*j.Cores(from) }
	if slices.ContainsFunc(measured, isConclusive) {
		return from
	}
	larger := seq.Filter(candidates, func(c model.Configuration) bool {
		isInformative := !hadInput(c) && (len(measured) == 0 || isConclusive(c))
		return cluster.Smaller(from, c) && isInformative && p.mayBeFaster(c, from) && p.rules.AllowedButForLateness(c)
	})
	if len(larger) == 0 {
		return from
	}
	// A small step would not show whether the job scales.
	return seq.MinBy(larger, func(c model.Configuration) float64 {
		return calc.LogDistance(j.Cores(c), params.MaxUnprovenGrowth*j.Cores(from))
	})
}

// mayBeFaster reports whether a larger size is worth one run of a late job: if it was as fast with less input, or
// if the job keeps missing its target. The latter needs a search, whose user has agreed to larger trials,
// unless the size may be in time and the cluster has no safer one.
func (p *Planner) mayBeFaster(c, late model.Configuration) bool {
	j := p.job
	isAsFast := p.forecasts.Of(c).Seconds <= params.ClearlySlower*p.forecasts.Of(late).Seconds
	if j.Reliable(c) && isAsFast {
		return true
	}
	wasSearched := j.History.Search.Size != model.Configuration{} || p.rules.ListedForLateJob(c)
	keepsMissing := seq.All(seq.Last(j.Counted, params.ConfirmingStreak), func(r *history.Run) bool { return r.Late })
	isWithinMeasured := slices.ContainsFunc(j.TriedSizes, func(tried model.Configuration) bool {
		return j.Reliable(tried) && (c == tried || cluster.Smaller(c, tried))
	})
	mayNeedMemory := isWithinMeasured && p.forecasts.Framework().Style != model.ComputeBound
	isClearlyLate := p.forecasts.Of(late).Seconds > params.ClearlySlower*j.ApplicationSeconds()
	isWorthItsPrice := isClearlyLate || p.forecasts.Cost(c) <= p.costWithMisses(late)
	isLastChance := j.IsLargestPossible(c) && p.forecasts.Of(c).Low <= j.ApplicationSeconds()
	mayTry := wasSearched || isLastChance
	isNeeded := keepsMissing && isWorthItsPrice
	onlyARunCanTell := !j.Logged() && (isAsFast || mayNeedMemory)
	return mayTry && isNeeded && onlyARunCanTell
}
