package policy

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/forecast"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// One rule chooses for a job whose own size misses its target, whether it is late now or has been enlarged:
//
//	loss  = the expected cost of a run + the price of a late run × its expected lateness
//	gain  = the expected fall of the lowest loss, if one run revealed the size's runtime
//	value = loss - the runs for which a gain lasts × gain
//
// The measured size with the lowest loss is the incumbent, and the size with the lowest value runs next.
// Sizes that satisfy the job's confidence come before all others.

// balance weighs sizes against each other.
type balance struct {
	*Planner
	// price is that of a late run, in the unit of [forecast.Forecaster.Cost].
	price float64
	// misses counts the recent runs that the bound on harm applies to.
	misses int
}

// missesTarget reports whether the rule applies to the job.
func (p *Planner) missesTarget() bool {
	return p.job.Deadline > 0 && p.rules.WithoutBudget().Inadequate(p.job.Own())
}

// weigh prices a late run by the cheapest of the candidates that are usually in time, or else least late.
func (p *Planner) weigh(candidates []model.Configuration, misses int) balance {
	lateness := func(c model.Configuration) float64 {
		f := p.forecasts.Of(c)
		return p.lateness(f, f.Seconds)
	}
	sizes := append(slices.Clone(candidates), p.job.Own())
	maxLateness := max(0.5, slices.Min(calc.Map(sizes, lateness))+params.SimilarLateness)
	punctual := calc.Filter(sizes, func(c model.Configuration) bool { return lateness(c) <= maxLateness })
	return balance{p, params.MissPenalty * slices.Min(calc.Map(punctual, p.forecasts.Cost)), misses}
}

// lateness is the probability that a run misses the target, given its size's typical runtime. How far that
// is beyond the target counts too, or a job that is late on every size would get the cheapest.
func (p *Planner) lateness(f forecast.Forecast, seconds float64) float64 {
	limit := p.job.ApplicationSeconds()
	return f.Exceeds(seconds, limit) + params.OvershootWeight*max(0, math.Log(seconds/limit))
}

// lossAt returns the loss of a size as a function of its typical runtime. A miss is dearer if it counts
// towards the bound on harm, which it does unless the run is clearly faster than the baseline.
func (b balance) lossAt(c model.Configuration, f forecast.Forecast) func(seconds float64) float64 {
	j, costAt := b.job, b.forecasts.CostAt(c)
	harmlessSeconds := max(j.ApplicationSeconds(), b.forecasts.Of(j.Own()).Seconds/params.ClearlySlower)
	harmWeight := params.HarmWeight * math.Pow(float64(1+b.misses), 2)
	if c == j.Own() {
		harmWeight = 0
	}
	return func(seconds float64) float64 {
		harm := f.Risk + f.Exceeds(seconds, harmlessSeconds)
		return costAt(seconds) + b.price*(f.Risk+b.lateness(f, seconds)+harmWeight*harm)
	}
}

// loss gives the present size a small advantage, so that noise does not move the job.
func (b balance) loss(c model.Configuration) float64 {
	f := b.forecasts.Of(c)
	loss := f.Mean(b.lossAt(c, f))
	if c == b.job.Current() {
		return (1 - params.MinTunedSaving) * loss
	}
	return loss
}

// gain counts only the outcomes after which the job would move to the size.
// A job that is in time does not grow for a saving that it does not expect.
func (b balance) gain(c, incumbent model.Configuration) float64 {
	isInTime := !b.rules.Inadequate(incumbent)
	if isInTime && cluster.Smaller(incumbent, c) {
		return 0
	}
	f := b.forecasts.Of(c).Revealed()
	lossAt, toBeat := b.lossAt(c, f), (1-params.MinTunedSaving)*b.loss(incumbent)
	return f.Mean(func(seconds float64) float64 {
		if isInTime && f.Exceeds(seconds, b.job.ApplicationSeconds()) > 1-b.job.Confidence {
			return 0
		}
		return max(0, toBeat-lossAt(seconds))
	})
}

// contenders returns the sizes that satisfy every rule. If there are none, or if measurements contradict all of them,
// it returns the fallback and the sizes whose only fault is their lateness, unless a measured one is clearly safer.
func (b balance) contenders(sizes []model.Configuration, fallback model.Configuration) []model.Configuration {
	confident := calc.Filter(sizes, b.rules.Allowed)
	if !calc.All(confident, b.isContradicted) {
		return confident
	}
	others := calc.Filter(sizes, func(c model.Configuration) bool {
		mayBeFarLater := cluster.Smaller(c, b.job.Current()) && b.usuallyLate(c) && b.forecasts.MayBeOutdated(c)
		return c != fallback && !mayBeFarLater && b.rules.AllowedButForLateness(c)
	})
	measured := append(calc.Filter(others, b.job.Proven), fallback)
	minChance := slices.Max(calc.Map(measured, b.punctuality)) - params.ClearlyLikelier
	others = calc.Filter(others, func(c model.Configuration) bool { return b.punctuality(c) >= minChance })
	return append([]model.Configuration{fallback}, others...)
}

// punctuality returns a size's chance of being in time or, if that is higher, the share of its recent runs
// that were and still would be. One very slow run lowers the former far more.
func (b balance) punctuality(c model.Configuration) float64 {
	runs := calc.Last(history.Completed(b.job.On(c)), params.UsualRuns)
	inTime := calc.Count(runs, func(r *history.Run) bool { return max(r.RuntimeSeconds, r.Adjusted) <= b.job.ApplicationSeconds() })
	return max(b.rules.InTime(c), float64(inTime)/float64(max(len(runs), 1)))
}

// isContradicted reports whether a size is only forecast to be in time, although a larger one has shown that it is not.
func (b balance) isContradicted(c model.Configuration) bool {
	isLargerButLate := func(tried model.Configuration) bool {
		return cluster.Smaller(c, tried) && b.job.Proven(tried) && b.rules.InTime(tried) < b.job.Confidence
	}
	return !b.job.Proven(c) && slices.ContainsFunc(b.job.TriedSizes, isLargerButLate)
}

// best returns the contender with the lowest loss among the sizes on which the job has run.
func (b balance) best(measured []model.Configuration, fallback model.Configuration) model.Configuration {
	return calc.MinBy(b.contenders(calc.Filter(measured, b.job.Reliable), fallback), b.loss)
}

// rank orders the contenders by their value over some runs, best first.
func (b balance) rank(sizes []model.Configuration, incumbent model.Configuration, lastingRuns float64) []model.Configuration {
	sizes, values := b.contenders(sizes, incumbent), map[model.Configuration]float64{}
	for _, c := range sizes {
		values[c] = b.loss(c)
		if !b.job.Proven(c) {
			values[c] -= lastingRuns * b.gain(c, incumbent)
		}
	}
	slices.SortStableFunc(sizes, func(x, y model.Configuration) int { return cmp.Compare(values[x], values[y]) })
	return sizes
}

// compare returns a clause for users on the second best size.
func (b balance) compare(best, second model.Configuration) string {
	cost := func(c model.Configuration) string {
		if usd := b.forecasts.CostUSD(c); usd != nil {
			return units.Dollars(*usd)
		}
		switch billingHours, gpuHours := b.job.MeterOn(c).Hours(b.forecasts.Of(c).Seconds); {
		case billingHours != nil:
			return fmt.Sprintf("%.1f billing hours", *billingHours)
		case gpuHours != nil:
			return fmt.Sprintf("%.1f GPU hours", *gpuHours)
		}
		return fmt.Sprintf("%.1f core hours", b.job.VCPUs(c)*b.forecasts.Of(c).Seconds/3600)
	}
	return fmt.Sprintf("%s costs %s a run and is %.0f%% likely to be in time, against %s and %.0f%% on %s",
		best, cost(best), b.percentInTime(best), cost(second), b.percentInTime(second), second)
}

func (p *Planner) percentInTime(c model.Configuration) float64 {
	chance := p.rules.InTime(c)
	if p.job.Deadline > 0 {
		chance = p.rules.Chance(c)
	}
	return min(99, math.Floor(100*chance))
}
