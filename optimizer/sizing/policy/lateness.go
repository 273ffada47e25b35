package policy

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/rules"
)

// LessLate is the reason for a tried size that usually meets the deadline, but not with the required confidence.
const LessLate finding.Kind = "less-late"

// Punctual is the reason for the job's own size if only its record, and not its forecast, has that confidence.
const Punctual finding.Kind = "punctual"

// usuallyLate reports whether a typical run on a size misses the requested deadline.
func (p *Planner) usuallyLate(c model.Configuration) bool {
	return p.forecasts.Of(c).Seconds > p.job.ApplicationSeconds()
}

// SearchForTimelySize returns a clause that names the search which would find a size that meets the deadline.
// It is "" unless the job has had a search, and a typical run on each of its measured sizes is now late.
func (p *Planner) SearchForTimelySize() string {
	j := p.job
	wasSearched := j.History.Search.Size != model.Configuration{}
	if !wasSearched || j.Deadline == 0 || j.Runs() == 0 || !calc.All(j.TriedSizes, p.usuallyLate) {
		return ""
	}
	flags := "--restart --target " + time.Duration(j.Deadline*float64(time.Second)).String()
	if input := cmp.Or(j.InputBytes, j.Latest.Input()); input > 0 {
		flags += fmt.Sprintf(" --input %.0fMB", math.Ceil(input/1e6))
	}
	return "no measured size is in time any more; to look for one, repeat the job's karasu search run with " + flags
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
	limit := p.forecasts.Cost(own) * (1 + params.AcceptedMissPenalty*(1-p.rules.InTime(own)))
	return calc.Filter(candidates, func(c model.Configuration) bool { return p.forecasts.Cost(c) <= limit })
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
	b := p.weigh(candidates, 0)
	size := calc.MinBy(b.contenders(candidates, j.Current()), b.loss)
	return size, size != best && slices.Contains(candidates, size)
}
