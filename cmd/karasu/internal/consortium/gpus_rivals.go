package consortium

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"gonum.org/v1/gonum/mat"
	"gonum.org/v1/gonum/stat"

	"github.com/karasu-project/karasu/model/stats"
)

// What the rivals assume before any run.
const (
	// The log runtime falls with the logs of one GPU's price and of the number of GPUs by these slopes.
	priceSlope, countSlope = -0.5, -0.8
	// modelSD and countSlopeSD are the prior standard deviations of a program's effect of a model, and of its slope.
	modelSD, countSlopeSD = 0.5, 0.3
	// jobSD is how much a job differs from its program in each of those, and measuredSD the error of a peer's log runtime.
	jobSD, measuredSD = 0.15, 0.1
	// medianSD is the error of a median of peers' ratios.
	medianSD = 0.2
	// unknownLevelVariance leaves a job's mean log runtime to its runs.
	unknownLevelVariance = 100
	// assumedPrice is that of a model without one.
	assumedPrice = 0.7
	// Before any run, a rival takes the fastest hopefulShare of the sizes to meet the deadline.
	hopefulShare = 0.3
)

// rivalAnswer is what a simple method does with a question.
type rivalAnswer struct {
	method string
	answer gpuAnswer
}

// rivalsOn returns the answers of two rules without trials, and of a greedy search under four models. Peers' runs reach
// those exactly, with agreed names.
func (t *GPUTable) rivalsOn(q *gpuQuestion) []rivalAnswer {
	only := func(s gpuSize) gpuAnswer { return gpuAnswer{first: s, result: s} }
	byPrice := func(a, b gpuSize) int { return cmp.Compare(q.hourlyPrice(a), q.hourlyPrice(b)) }
	out := []rivalAnswer{{"cheapest per hour", only(slices.MinFunc(q.offered, byPrice))}}
	if len(t.years) > 0 {
		byAge := func(a, b gpuSize) int { return cmp.Or(t.years[a.gpu]-t.years[b.gpu], b.count-a.count, byPrice(a, b)) }
		out = append(out, rivalAnswer{"newest GPU", only(slices.MaxFunc(q.offered, byAge))})
	}
	peers := t.jobsWhere(func(j *gpuJob) bool { return j.owner != q.owner && j.program() == q.program() })
	others := t.jobsWhere(func(j *gpuJob) bool { return j.owner != q.owner && j.program() != q.program() })
	return append(out,
		rivalAnswer{"prices alone", q.searchGreedily(q.regressOn(nil))},
		rivalAnswer{"median of peers' ratios", q.searchGreedily(q.medianOf(peers))},
		rivalAnswer{"regression on peers", q.searchGreedily(q.regressOn(peers))},
		rivalAnswer{"regression on other programs", q.searchGreedily(q.regressOn(others))},
	)
}

// belief is a normal distribution of the log runtimes on some sizes.
type belief struct {
	sizes      []gpuSize
	mean       *mat.VecDense
	covariance *mat.Dense
}

func newBelief(sizes []gpuSize, mean func(gpuSize) float64, covariance func(a, b gpuSize) float64) belief {
	b := belief{sizes, mat.NewVecDense(len(sizes), nil), mat.NewDense(len(sizes), len(sizes), nil)}
	for i, s := range sizes {
		b.mean.SetVec(i, mean(s))
		for k, other := range sizes {
			b.covariance.Set(i, k, covariance(s, other))
		}
	}
	return b
}

// observe conditions on a measurement of one size's log runtime.
func (b belief) observe(i int, logRuntime, sd float64) {
	column := mat.VecDenseCopyOf(b.covariance.ColView(i))
	variance := column.AtVec(i) + sd*sd
	b.mean.AddScaledVec(b.mean, (logRuntime-b.mean.AtVec(i))/variance, column)
	b.covariance.RankOne(b.covariance, -1/variance, column, column)
}

func (q *gpuQuestion) byPrices(s gpuSize) float64 {
	return priceSlope*math.Log(cmp.Or(q.usdPerHour[s.gpu], assumedPrice)) + countSlope*math.Log(float64(s.count))
}

func indicator(isTrue bool) float64 {
	if isTrue {
		return 1
	}
	return 0
}

// effectCovariance is that of an effect for each model plus a slope in the log of the count, given their standard deviations.
func effectCovariance(a, b gpuSize, ofModel, ofSlope float64) float64 {
	return ofModel*ofModel*indicator(a.gpu == b.gpu) + ofSlope*ofSlope*math.Log(float64(a.count))*math.Log(float64(b.count))
}

// regressOn returns the Bayesian regression of the log runtime on the model and the log of the count. Each of the
// given jobs has a level of its own and deviates from the common effects. The jobs of one owner share one vote.
func (q *gpuQuestion) regressOn(jobs []*gpuJob) belief {
	type row struct {
		gpuSize
		job *gpuJob
	}
	var rows []row
	jobsOf := map[string]float64{}
	for _, j := range jobs {
		jobsOf[j.owner]++
		for _, s := range j.sizes() {
			if j.seconds[s] > 0 {
				rows = append(rows, row{s, j})
			}
		}
	}
	common := func(a, b gpuSize) float64 { return effectCovariance(a, b, modelSD, countSlopeSD) }
	own := func(a, b gpuSize, sd float64) float64 {
		return effectCovariance(a, b, jobSD, jobSD) + unknownLevelVariance + sd*sd*indicator(a == b)
	}
	out := newBelief(q.offered, q.byPrices, func(a, b gpuSize) float64 { return common(a, b) + own(a, b, noiseSD) })
	if len(rows) == 0 {
		return out
	}
	among, between, residuals := mat.NewSymDense(len(rows), nil), mat.NewDense(len(rows), len(q.offered), nil), mat.NewVecDense(len(rows), nil)
	for i, r := range rows {
		residuals.SetVec(i, math.Log(r.job.seconds[r.gpuSize])-q.byPrices(r.gpuSize))
		for k, other := range rows[:i+1] {
			among.SetSym(i, k, common(r.gpuSize, other.gpuSize)+indicator(r.job == other.job)*jobsOf[r.job.owner]*own(r.gpuSize, other.gpuSize, measuredSD))
		}
		for k, s := range q.offered {
			between.Set(i, k, common(r.gpuSize, s))
		}
	}
	var factor mat.Cholesky
	var weights, explained mat.Dense
	var shift mat.VecDense
	if !factor.Factorize(among) || factor.SolveTo(&weights, between) != nil {
		return out // the noise on the diagonal rules this out
	}
	shift.MulVec(weights.T(), residuals)
	explained.Mul(weights.T(), between)
	out.mean.AddVec(out.mean, &shift)
	out.covariance.Sub(out.covariance, &explained)
	return out
}

// medianOf returns the median of some jobs' relative runtimes, by median polish. Sizes that none has measured follow their price.
func (q *gpuQuestion) medianOf(jobs []*gpuJob) belief {
	const sweeps = 5
	guess := map[gpuSize]float64{}
	for _, s := range q.offered {
		guess[s] = q.byPrices(s)
	}
	for range sweeps {
		votes := map[gpuSize][]float64{}
		for _, j := range jobs {
			offsets := map[gpuSize]float64{}
			for _, s := range q.offered {
				if j.seconds[s] > 0 {
					offsets[s] = math.Log(j.seconds[s]) - guess[s]
				}
			}
			if len(offsets) < 2 {
				continue
			}
			level := stats.Median(slices.Collect(maps.Values(offsets)))
			for s := range offsets {
				votes[s] = append(votes[s], math.Log(j.seconds[s])-level)
			}
		}
		for s, values := range votes {
			guess[s] = stats.Median(values)
		}
	}
	return newBelief(q.offered, func(s gpuSize) float64 { return guess[s] }, func(a, b gpuSize) float64 {
		return unknownLevelVariance + medianSD*medianSD*indicator(a == b)
	})
}

// searchGreedily tries the size that it expects to be cheapest and in time, until that size has already run.
func (q *gpuQuestion) searchGreedily(b belief) (a gpuAnswer) {
	measured := map[gpuSize]float64{}
	for {
		next := q.greedyChoice(b, a.trials, measured)
		if len(a.trials) == 0 {
			a.first = next
		}
		if slices.Contains(a.trials, next) || len(a.trials) == maxGPUTrials {
			a.result = next
			return a
		}
		if seconds := q.run(next, a.trials); seconds > 0 {
			measured[next] = math.Log(seconds)
			b.observe(slices.Index(b.sizes, next), measured[next], noiseSD)
		}
		a.trials = append(a.trials, next)
	}
}

// greedyChoice omits the sizes that have failed, and those with fewer GPUs of the same model. If it expects none to be
// in time, it takes the fastest untried one.
func (q *gpuQuestion) greedyChoice(b belief, trials []gpuSize, measured map[gpuSize]float64) gpuSize {
	logRuntime := func(s gpuSize) float64 { return cmp.Or(measured[s], b.mean.AtVec(slices.Index(b.sizes, s))) }
	without := func(sizes []gpuSize, isOmitted func(gpuSize) bool) []gpuSize {
		return slices.DeleteFunc(slices.Clone(sizes), isOmitted)
	}
	fitting := without(q.offered, func(s gpuSize) bool {
		return slices.ContainsFunc(trials, func(t gpuSize) bool { return q.seconds[t] == 0 && t.gpu == s.gpu && t.count >= s.count })
	})
	if len(fitting) == 0 {
		return trials[0]
	}
	limit := math.Inf(1)
	if q.deadline > 0 {
		limit = math.Log(q.deadline)
		if len(measured) == 0 {
			limit = stat.Quantile(hopefulShare, stat.Empirical, slices.Sorted(slices.Values(b.mean.RawVector().Data)), nil)
		}
	}
	if timely := without(fitting, func(s gpuSize) bool { return logRuntime(s) > limit }); len(timely) > 0 {
		logCost := func(s gpuSize) float64 { return logRuntime(s) + math.Log(q.hourlyPrice(s)) }
		return slices.MinFunc(timely, func(x, y gpuSize) int { return cmp.Compare(logCost(x), logCost(y)) })
	}
	if untried := without(fitting, func(s gpuSize) bool { return slices.Contains(trials, s) }); len(untried) > 0 {
		fitting = untried
	}
	return slices.MinFunc(fitting, func(x, y gpuSize) int { return cmp.Compare(logRuntime(x), logRuntime(y)) })
}
