package search

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/stat/distuv"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/ensemble"
	"github.com/karasu-project/karasu/model/failure"
	predict "github.com/karasu-project/karasu/model/runtime"
)

// FirstRunConfidence is the probability of meeting the limits that the first run needs, unless
// the problem states one.
const FirstRunConfidence = 0.8

const (
	// extrapolatingSD is the error of log runtime above which a runtime model has seen nothing like
	// the job on a candidate.
	extrapolatingSD = 0.2
	// A machine type with unmeasuredTypeFactor times the best one's error is unknown to the model.
	unmeasuredTypeFactor = 2
	// tieBreak moves a candidate just above or below another in the ranking by excess.
	tieBreak = 1e-9
)

func (p *Problem) firstRunConfidence() float64 { return cmp.Or(p.Confidence, FirstRunConfidence) }

// firstRanks are what the candidates for a first run are ranked by, one entry each.
type firstRanks struct {
	// excess is the expected relative excess over the best objective.
	excess []float64
	// logTargets are the tightest targets, in ln seconds, that are met with the required confidence.
	logTargets []float64
}

// firstRun evaluates a problem without observations. The forecast is based on the input size and on the
// pool of the jobs with the same label, unless a runtime model's prediction replaces it. Candidates that
// are confident to meet the limits are ranked by their expected excess, and the others by that probability.
func (m *Evidence) firstRun(p *Problem) (*Evaluation, error) {
	s, err := newState(p, nil)
	if err != nil {
		return nil, err
	}
	pool, err := m.poolOf(p)
	if err != nil {
		return nil, fmt.Errorf("first run: %w", err)
	}
	e, ranks, err := s.forecastFirstRun(&m.params, pool, m.failuresOf(p, nil))
	if err == nil && p.Predicted != nil {
		err = s.applyPrediction(e, ranks)
	}
	if err != nil {
		return nil, fmt.Errorf("first run: %w", err)
	}
	if p.LevelSD > 0 && p.Target > 0 {
		s.demoteDominated(e.Predictions, ranks)
	}
	for i := range e.Predictions {
		q := &e.Predictions[i]
		if !s.open[i] {
			continue
		}
		q.Acquisition = 1 + 1/(1+ranks.excess[i])
		if unsure := p.LevelSD > 0 && q.MeetsTarget < p.firstRunConfidence(); unsure && s.limited(i) {
			q.Acquisition = nearness(q, s.limit[i])
		}
		if e.Next < 0 || q.Acquisition > e.Predictions[e.Next].Acquisition {
			e.Next = i
		}
	}
	decideStop(e, s)
	return e, nil
}

// demoteDominated ranks a candidate below every other that meets a tighter target with a lower
// predicted objective. Otherwise, a looser target could make the choice more expensive.
func (s *state) demoteDominated(predictions []Prediction, r *firstRanks) {
	order, values := make([]int, len(predictions)), make([]float64, len(predictions))
	for i := range order {
		order[i], values[i] = i, s.logValue(i, predictions[i].LogMean)
	}
	slices.SortStableFunc(order, func(i, k int) int { return cmp.Compare(r.logTargets[i], r.logTargets[k]) })
	for n, i := range order {
		for _, faster := range order[:n] {
			if values[faster] < values[i] {
				r.excess[i] = max(r.excess[i], r.excess[faster]+tieBreak)
			}
		}
	}
}

// logValue is the log objective of a run on a candidate; see [state.logRate].
func (s *state) logValue(candidate int, logRuntime float64) float64 {
	return s.logRate(candidate) + s.problem.Candidates[candidate].BilledLogRuntime(s.problem.objectives()[0], logRuntime)
}

// nearness ranks a candidate that may miss its log limit by its probability. Below hopelessChance, a
// wider interval would only seem more promising, so the median's distance from the limit decides.
func nearness(q *Prediction, logLimit float64) float64 {
	const hopelessChance = 0.05
	if q.MeetsTarget >= hopelessChance {
		return q.MeetsTarget
	}
	return hopelessChance / (1 + max(0, q.LogMean-logLimit))
}

func (s *state) limited(candidate int) bool { return !math.IsInf(s.limit[candidate], 1) }

// applyPrediction replaces the forecast by a runtime model's, and each candidate's excess
// by that according to it. A model knows of no memory cliff where it extrapolates. If its own choice is such a
// candidate, the forecast's excess is kept, and so are the weights of the jobs behind it. Machine types that the
// model has measured rank before those that are unknown to it.
func (s *state) applyPrediction(e *Evaluation, ranks *firstRanks) error {
	p := s.problem
	if len(p.Predicted) != len(p.Candidates) {
		return fmt.Errorf("%d predictions of %d candidates: %w", len(p.Predicted), len(p.Candidates), model.ErrInvalid)
	}
	values, typeSD := make([]float64, len(p.Candidates)), map[string]float64{}
	for i, d := range p.Predicted {
		c := &p.Candidates[i]
		e.Predictions[i] = predictionOf(d, s.limit[i])
		values[i], ranks.logTargets[i] = s.logValue(i, d.LogMedian), math.Log(d.Quantile(p.firstRunConfidence()))
		name, sd := c.Configuration.MachineType, e.Predictions[i].LogSD
		typeSD[name] = min(cmp.Or(typeSD[name], sd), sd)
	}
	source := max(slices.IndexFunc(p.Supports, func(s Support) bool { return s.Author == PredictionAuthor }), OwnPrior)
	best, bestSD := slices.Min(values), slices.Min(slices.Collect(maps.Values(typeSD)))
	predicted := make([]float64, len(values))
	for i, v := range values {
		predicted[i] = math.Expm1(v - best)
		if unmeasured := typeSD[p.Candidates[i].Configuration.MachineType] > unmeasuredTypeFactor*bestSD; unmeasured {
			predicted[i] += ensemble.MaxExcess
		}
	}
	if choice := floats.MinIdx(predicted); e.Predictions[choice].LogSD <= extrapolatingSD {
		e.Weights, e.Sources, e.NeededGiB, ranks.excess = []Weight{{Support: source, Share: 1}}, nil, 0, predicted
		return nil
	}
	for i, w := range e.Weights {
		if w.Support == OwnPrior || w.Support == OthersLevel {
			e.Weights[i].Support = source
		}
	}
	return nil
}

func predictionOf(d predict.Distribution, logLimit float64) Prediction {
	q := Prediction{LogMean: d.LogMedian, LogSD: math.Sqrt(d.Variance()), RuntimeSeconds: d.Median(), MeetsTarget: 1}
	q.LowSeconds, q.HighSeconds = d.Interval(1 - 2*tail)
	if !math.IsInf(logLimit, 1) {
		q.MeetsTarget = d.Within(math.Exp(logLimit))
	}
	return q
}

// logRate is the log of the objective per second; +Inf is unknown. Several objectives count by their
// geometric mean, so that the first run is near the middle of the Pareto front.
func (s *state) logRate(candidate int) (mean float64) {
	if !s.known[candidate] {
		return math.Inf(1)
	}
	for _, offsets := range s.offsets {
		mean += offsets[candidate] / float64(len(s.offsets))
	}
	return mean
}

// forecastFirstRun returns the predictions and weights, and what the candidates are ranked by.
func (s *state) forecastFirstRun(params *ensemble.Params, pool *Pool, failures *failure.Model) (e *Evaluation, ranks *firstRanks, err error) {
	p := s.problem
	// Nothing tells the scale of a compute-bound job, and a small size reveals it for the price of about one run.
	startsSmall := p.FirstIsTrial && p.Style == model.ComputeBound
	job := ensemble.NewJob{InputBytes: p.InputBytes, Candidates: p.clusters(), UncheckedTarget: p.Target > 0 && p.LevelSD == 0 && !startsSmall}
	for i := range p.Candidates {
		job.LogRates = append(job.LogRates, s.logRate(i))
	}
	level, levelSD := s.firstRunLevel(params)
	// The start-up time is that of data frameworks. A simulation's short benchmarks scale as their pool shows.
	followsPool := p.Style == model.ComputeBound && len(pool.sources.Jobs) > 0
	if p.InputBytes == 0 && !followsPool { // a known input already shows whether the job is small
		job.StartupOdds = params.StartupOdds(level)
	}
	forecast, err := pool.model.Forecast(job)
	if err != nil {
		return nil, nil, err
	}
	e, ranks = &Evaluation{Incumbent: -1, Next: -1, Sources: &pool.sources, NeededGiB: forecast.NeededGiB}, &firstRanks{excess: forecast.Excess}
	ranks.excess[forecast.Choice] = floats.Min(ranks.excess) - tieBreak
	p.addFailureRisks(forecast, failures)
	runSD := p.runSD(params.NoiseSD)
	for i := range p.Candidates {
		sd := math.Sqrt(levelSD*levelSD + forecast.Variance[i] + runSD*runSD)
		y := distuv.Normal{Mu: level + forecast.TypicalLogRuntime[i], Sigma: sd}
		ranks.logTargets = append(ranks.logTargets, y.Quantile(min(p.firstRunConfidence()/(1-forecast.Risk[i]), 1)))
		e.Predictions = append(e.Predictions, Prediction{
			LogMean: y.Mu, LogSD: sd, MeetsTarget: (1 - forecast.Risk[i]) * y.CDF(s.limit[i]),
			RuntimeSeconds: seconds(y.Mu), LowSeconds: seconds(y.Quantile(tail)), HighSeconds: seconds(y.Quantile(1 - tail)),
		})
	}
	e.Weights = []Weight{{Support: OwnPrior, Share: 1}}
	for _, w := range pool.weights(forecast.Credits, p.Supports) {
		e.Weights[0].Share = max(0, e.Weights[0].Share-w.Share)
		e.Weights = append(e.Weights, w)
	}
	if borrowed := p.LevelSD > 0 && p.LevelDoubt > 0; borrowed {
		e.OthersLevel, e.Weights[0].Support = 1, OthersLevel
	}
	slices.SortStableFunc(e.Weights, func(a, b Weight) int { return cmp.Compare(b.Share, a.Share) })
	return e, ranks, nil
}

// firstRunLevel returns the mean log runtime over the candidates and its standard deviation. Unless
// the problem states them, they are a guess that takes no part in the choice.
func (s *state) firstRunLevel(params *ensemble.Params) (mean, sd float64) {
	switch p := s.problem; {
	case p.LevelSD > 0:
		return p.LevelMean, p.LevelSD
	case p.Target > 0:
		return s.logTarget, params.LevelSD
	}
	return defaultLogRuntime, freeLevelSD
}
