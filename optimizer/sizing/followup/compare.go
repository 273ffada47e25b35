package followup

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// measure is a positive quantity of a completed run.
type measure func(*history.Run) float64

func seconds(r *history.Run) float64 { return r.RuntimeSeconds }

func spent(j *facts.Job, r *history.Run) *float64 { return j.Machine(r.Configuration).Spent(&r.Run) }

// costOf measures runs in USD if all have a price, and else in vCPU seconds, weighted by Slurm's bill.
func costOf(j *facts.Job, runs []*history.Run) (cost measure, priced bool) {
	costs := make(map[*history.Run]float64, len(runs))
	for _, r := range runs {
		usd := spent(j, r)
		if usd == nil {
			return func(r *history.Run) float64 {
				return j.BillingFactor(r.Configuration) * j.VCPUs(r.Configuration) / float64(r.Configuration.ScaleOut) * r.MeanScaleOut() * r.RuntimeSeconds
			}, false
		}
		costs[r] = *usd
	}
	return func(r *history.Run) float64 { return costs[r] }, true
}

// sideOf returns the medians of completed runs, of which there may be none.
func sideOf(j *facts.Job, runs []*history.Run) Side {
	if len(runs) == 0 {
		return Side{}
	}
	s := Side{Runs: len(runs), Seconds: calc.Median(runs, seconds), InputBytes: calc.Median(runs, (*history.Run).Input)}
	if cost, priced := costOf(j, runs); priced {
		s.USD = new(calc.Median(runs, cost))
	}
	return s
}

// comparison is the result of [compare].
type comparison struct {
	verdict       Verdict
	before, after Side
	// saved is the sum over the later runs that have a match, in the unit of [costOf].
	saved float64
}

// compare matches each later run with the earlier ones that had about its input. Both are completed and chronological.
func compare(j *facts.Job, before, after []*history.Run) comparison {
	before = calc.Last(before, params.SampledRuns)
	matched := calc.Filter(after, func(r *history.Run) bool { return len(matches(r, before)) > 0 })
	if len(matched) == 0 {
		return comparison{verdict: Incomparable, before: sideOf(j, before), after: sideOf(j, after)}
	}
	used := calc.Filter(before, func(r *history.Run) bool {
		return slices.ContainsFunc(matched, func(later *history.Run) bool { return similarInput(r, later) })
	})
	cost, priced := costOf(j, slices.Concat(before, after))
	costs, runtimes := fit(cost, before, after), fit(seconds, before, after)
	expected := calc.Map(matched, costs.expected)

	out := comparison{verdict: Unclear, after: sideOf(j, matched)}
	out.before = Side{Runs: len(used), Seconds: calc.Median(matched, runtimes.expected), InputBytes: out.after.InputBytes}
	out.before.Scaled = calc.LogDistance(calc.Median(used, (*history.Run).Input), out.after.InputBytes) > math.Log(params.NotableInputChange)
	if out.before.USD = new(stats.Median(expected)); !priced {
		out.before.USD, out.after.USD = nil, nil
	}
	effects := make([]float64, len(matched))
	for i, r := range matched {
		effects[i] = math.Log(cost(r) / expected[i])
		out.saved += expected[i] - cost(r)
	}
	needed := max(params.MinMeasuredSaving, params.EffectSDs*costs.standardError(used, matched))
	switch mean, median := stats.Mean(effects), stats.Median(effects); {
	case max(mean, median) < -needed:
		out.verdict = Cheaper
	case min(mean, median) > needed:
		out.verdict = Costlier
	}
	return out
}

// withinNoise reports whether the runtimes around a change point that was searched for may differ by chance.
func withinNoise(before, after []*history.Run) bool {
	before, after = calc.Last(before, params.SampledRuns), calc.First(after, params.SampledRuns)
	matched := calc.Filter(after, func(r *history.Run) bool { return len(matches(r, before)) > 0 })
	if len(matched) == 0 {
		return false
	}
	m := fit(seconds, before, after)
	effect := stats.Mean(calc.Map(matched, func(r *history.Run) float64 { return math.Log(seconds(r) / m.expected(r)) }))
	return math.Abs(effect) < params.DriftSDs*m.standardError(before, matched)
}

// similarInput compares the shuffled data of two runs if an input size is unknown. Without either, they count as similar.
func similarInput(a, b *history.Run) bool {
	first, second := a.Input(), b.Input()
	if min(first, second) == 0 && a.Logged() && b.Logged() {
		first, second = a.Log.Trail.ShuffledBytes, b.Log.Trail.ShuffledBytes
		if max(first, second) < params.MinShuffledBytes {
			return true
		}
	}
	return calc.LogDistance(first, second) <= math.Log(params.MaxInputGrowth)
}

func matches(r *history.Run, earlier []*history.Run) []*history.Run {
	return calc.Filter(earlier, func(other *history.Run) bool { return similarInput(r, other) })
}

// regression relates the logarithms of a measure and of the input, with a level for each side of a change.
type regression struct {
	of     measure
	before []*history.Run
	// noise is the standard deviation of the residuals, which have a number of degrees of freedom.
	slope, slopeSD, noise, freedom float64
}

func logInput(r *history.Run) float64 { return math.Log(max(r.Input(), 1)) }

// fit is a Bayesian linear regression with a normal prior on the slope and a prior on the noise.
func fit(of measure, before, after []*history.Run) regression {
	sized := calc.All(slices.Concat(before, after), func(r *history.Run) bool { return r.Input() > 0 })
	var xx, xy, yy, freedom float64
	for _, runs := range [][]*history.Run{before, after} {
		xs, ys := calc.Map(runs, logInput), calc.Map(runs, func(r *history.Run) float64 { return math.Log(of(r)) })
		meanX, meanY := stats.Mean(xs), stats.Mean(ys)
		for i := range runs {
			x, y := xs[i]-meanX, ys[i]-meanY
			if !sized {
				x = 0
			}
			xx, xy, yy = xx+x*x, xy+x*y, yy+y*y
		}
		freedom += float64(len(runs) - 1)
	}
	m := regression{of: of, before: before, slope: params.InputSlope, freedom: freedom + params.PriorNoiseRuns}
	for range 2 { // the slope and the noise each depend on the other
		residuals := max(0, yy-2*m.slope*xy+square(m.slope)*xx)
		m.noise = math.Sqrt((residuals + params.PriorNoiseRuns*square(params.PriorNoise)) / m.freedom)
		precision := xx/square(m.noise) + 1/square(params.InputSlopePriorSD)
		m.slope = (xy/square(m.noise) + params.InputSlope/square(params.InputSlopePriorSD)) / precision
		m.slopeSD = 1 / math.Sqrt(precision)
	}
	return m
}

// expected returns what a run with a match would have measured before the change.
func (m regression) expected(r *history.Run) float64 {
	return calc.Median(matches(r, m.before), func(earlier *history.Run) float64 {
		return m.of(earlier) * math.Pow(calc.Ratio(r.Input(), earlier.Input()), m.slope)
	})
}

// standardError is that of the difference between the mean logarithm of later runs and the median of earlier ones.
func (m regression) standardError(before, after []*history.Run) float64 {
	ofMedian := min(1, math.Pi/2/float64(len(before)))
	sampling := m.noise * math.Sqrt(ofMedian+1/float64(len(after)))
	inputShift := calc.LogDistance(calc.Median(before, (*history.Run).Input), calc.Median(after, (*history.Run).Input))
	heavyTails := 1 + 1/m.freedom // as of Student's t
	return heavyTails * math.Hypot(sampling, m.slopeSD*inputShift)
}

func square(x float64) float64 { return x * x }
