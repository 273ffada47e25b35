package policy

import (
	"cmp"
	"math"
	"slices"

	"gonum.org/v1/gonum/stat/distuv"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
)

// Prediction returns a forecast in the terms of a search.
func (p *Planner) Prediction(c model.Configuration) search.Prediction {
	f := p.forecasts.Of(c)
	return search.Prediction{
		RuntimeSeconds: f.Seconds, LowSeconds: f.Low, HighSeconds: f.High, MeetsTarget: p.rules.Chance(c),
		LogMean: math.Log(f.Seconds), LogSD: math.Log(f.High/f.Low) / (2 * calc.Z90),
	}
}

// Trial is the next run of a search, and whether it pays.
type Trial struct {
	// Next and RunnerUp are indices of candidates, or -1 if there is none.
	Next, RunnerUp int
	// Improvement is expected of Next, in log units of the objective.
	Improvement float64
	Stop        bool
	Reason      string
	// IsCheck is true if the trial tests related jobs, and is not expected to improve on the best size.
	IsCheck bool
}

// OrAnyRepaid replaces a stop by the most promising open trial that would pay, if there is one. The size with the
// highest expected saving may be too expensive to try, while a cheaper one is not.
func (t Trial) OrAnyRepaid(problem *search.Problem, forecasts []search.Prediction, incumbent int, open []int) Trial {
	if !t.Stop || incumbent < 0 {
		return t
	}
	for _, i := range byScore(open, func(i int) float64 { return forecasts[i].Acquisition }) {
		if repays, reason := problem.Repays(forecasts, i, incumbent, forecasts[i].Acquisition); repays {
			return Trial{Next: i, RunnerUp: -1, Improvement: forecasts[i].Improvement, Reason: reason}
		}
	}
	return t
}

// Follow returns the trial that a search method chooses among the open candidates. Its improvement
// and the decision to stop are the method's too.
func Follow(problem *search.Problem, e *search.Evaluation, open []int) Trial {
	t := firstOf(open, e, func(i int) float64 {
		if i == e.Next {
			return math.Inf(1)
		}
		return e.Predictions[i].Acquisition
	})
	if t.Next < 0 {
		return t
	}
	q := &e.Predictions[t.Next]
	t.Improvement = q.Improvement
	improvesIncumbent := e.Incumbent >= 0 && len(e.Front) == 0 && e.Reason != search.InitialDesign
	if t.Next != e.Next && improvesIncumbent { // the method decided about a candidate that is not open
		if repays, reason := problem.Repays(e.Predictions, t.Next, e.Incumbent, q.Acquisition); !t.Stop {
			t.Stop, t.Reason = !repays, reason
		}
	}
	return t
}

// Explore returns the open candidate with the highest expected improvement by the job's own forecasts,
// for a search with one objective.
func (p *Planner) Explore(problem *search.Problem, e *search.Evaluation, open []int) Trial {
	toBeat, forecasts := valueToBeat(problem, e), slices.Clone(e.Predictions)
	for _, i := range open {
		improvement := p.expectedImprovement(problem, &problem.Candidates[i], toBeat)
		forecasts[i].Improvement, forecasts[i].Acquisition = improvement, improvement
	}
	t := firstOf(open, e, func(i int) float64 { return forecasts[i].Improvement })
	if t.Next < 0 {
		return t
	}
	t.Improvement = forecasts[t.Next].Improvement
	if e.Incumbent >= 0 {
		repays, reason := problem.Repays(forecasts, t.Next, e.Incumbent, t.Improvement)
		t.Stop, t.Reason = !repays, reason
	}
	return t.OrAnyRepaid(problem, forecasts, e.Incumbent, open)
}

// byScore returns candidates from the highest score to the lowest.
func byScore(candidates []int, score func(int) float64) []int {
	return slices.SortedStableFunc(slices.Values(candidates), func(i, k int) int { return cmp.Compare(score(k), score(i)) })
}

// firstOf returns the two candidates with the highest scores, and the method's decision to stop.
func firstOf(candidates []int, e *search.Evaluation, score func(int) float64) Trial {
	ranked := append(byScore(candidates, score), -1, -1)
	return Trial{Next: ranked[0], RunnerUp: ranked[1], Stop: e.Stop, Reason: e.Reason}
}

// valueToBeat is the incumbent's objective. Without one, anything within the limits is an improvement.
func valueToBeat(problem *search.Problem, e *search.Evaluation) float64 {
	value := func(i int) float64 {
		v, _ := problem.Candidates[i].Value(problem.Objective, e.Predictions[i].RuntimeSeconds)
		return v
	}
	if e.Incumbent >= 0 {
		return value(e.Incumbent)
	}
	worst := 0.0
	for i := range problem.Candidates {
		worst = max(worst, value(i))
	}
	return 2 * worst
}

// expectedImprovement is in log units of the objective.
func (p *Planner) expectedImprovement(problem *search.Problem, c *search.Candidate, toBeat float64) float64 {
	headroom := math.Exp(distuv.UnitNormal.Quantile(cmp.Or(problem.Confidence, 0.5)) * math.Hypot(problem.NoiseSD, problem.InputSD))
	return p.forecasts.Of(c.Configuration).Gain(p.rules.RequestedSeconds(c.Configuration)/headroom, func(seconds float64) float64 {
		value, _ := c.Value(problem.Objective, seconds)
		return math.Log(calc.Ratio(toBeat, value))
	})
}
