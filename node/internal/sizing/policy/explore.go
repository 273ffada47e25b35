package policy

import (
	"cmp"
	"fmt"
	"math"

	"gonum.org/v1/gonum/stat/distuv"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/calc"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
	"github.com/karasu-project/karasu/optimizer/search"
)

// Prediction returns a forecast in the terms of a search.
func (p *Planner) Prediction(c model.Configuration) search.Prediction {
	f := p.forecasts.Of(c)
	return search.Prediction{
		RuntimeSeconds: f.Seconds, LowSeconds: f.Low, HighSeconds: f.High, MeetsTarget: p.rules.Chance(c),
		LogMean: math.Log(f.Seconds), LogSD: math.Log(f.High/f.Low) / (2 * calc.Z90),
	}
}

// Explore chooses a search's next trial again, among the open candidates. With revalue, the forecast
// of a job with stages gives the expected improvement.
func (p *Planner) Explore(problem *search.Problem, e *search.Evaluation, revalue bool, open func(model.Configuration) bool) {
	if e.Next < 0 {
		return
	}
	improving := len(problem.Objectives) == 0 && e.Reason != search.InitialDesign
	revalue = revalue && improving && p.forecasts.HasStages()
	if !revalue && open(problem.Candidates[e.Next].Configuration) {
		return
	}
	toBeat := valueToBeat(problem, e)
	e.Next = -1
	for i := range problem.Candidates {
		c, q := &problem.Candidates[i], &e.Predictions[i]
		if !open(c.Configuration) {
			q.Acquisition = 0
			continue
		}
		if revalue {
			q.Acquisition = p.expectedImprovement(problem, c, toBeat)
		}
		if e.Next < 0 || q.Acquisition > e.Predictions[e.Next].Acquisition {
			e.Next = i
		}
	}
	if e.Next < 0 || e.Incumbent < 0 || !improving {
		return
	}
	gain := -math.Expm1(-e.Predictions[e.Next].Acquisition)
	e.Stop = e.Stop && !revalue || gain < params.MinTrialGain
	e.Reason = fmt.Sprintf("one more run is expected to save %.0f%%", 100*gain)
	if e.Stop {
		e.Reason = fmt.Sprintf("one more run is expected to save only %.1f%%", 100*gain)
	}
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
