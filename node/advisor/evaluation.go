package advisor

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// evaluation is a task with the forecast for each of its candidates. It is read-only.
type evaluation struct {
	*task
	problem *search.Problem
	// result has the forecasts that are stated, and the incumbent. Its choice is superseded by trial.
	result *search.Evaluation
	trial  trial
}

// evaluate assesses a task's job, assembles its search problem and asks its method.
func (a *Advisor) evaluate(ctx context.Context, t *task) (*evaluation, error) {
	if err := a.fitJob(ctx, t); err != nil {
		return nil, err
	}
	observed, err := a.observations(t)
	if err != nil {
		return nil, err
	}
	p, err := a.problem(ctx, t, observed)
	if err != nil {
		return nil, err
	}
	byEngine := t.byEngine(p)
	if byEngine != nil && byEngine.Incumbent >= 0 {
		p.Best, _ = p.Candidates[byEngine.Incumbent].Value(t.objective(), byEngine.Predictions[byEngine.Incumbent].RuntimeSeconds)
	}
	byMethod, err := search.EvaluatePending(t.method, p, observed, t.claims)
	if err != nil {
		return nil, explained(err)
	}
	e := t.stated(p, byMethod, byEngine)
	return &evaluation{t, p, e, t.nextTrial(p, byMethod, e)}, ctx.Err()
}

// requiring returns the evaluation with the probability that an answer needs to meet the limits.
func (ev *evaluation) requiring(confidence float64) *evaluation {
	p := *ev.problem
	p.Confidence = confidence
	return &evaluation{ev.task, &p, ev.result, ev.trial}
}

// limited reports whether there is a target or a budget.
func (ev *evaluation) limited() bool { return isLimited(ev.settings) }

// lacksEvidence reports whether the evaluation is based on no runs at all, the job's or others'.
func (ev *evaluation) lacksEvidence() bool {
	borrowed := func(w search.Weight) bool { return w.Support != search.OwnPrior }
	return len(ev.runs) == 0 && !slices.ContainsFunc(ev.result.Weights, borrowed)
}

// levelKnown reports whether anything says how long the job takes: a run of its own, a
// prediction, or runs of the same framework and algorithm.
func (ev *evaluation) levelKnown() bool {
	_, sd := level(ev.problem)
	return ev.measured || ev.foreseen != "" || sd > 0
}

func (ev *evaluation) configuration(candidate int) model.Configuration {
	return ev.problem.Candidates[candidate].Configuration
}

// option is a configuration with its forecast.
type option struct {
	search.Candidate
	// forecast is nil if there is none.
	forecast *search.Prediction
	// checked is true if there are limits, and the forecast can be compared with them.
	checked bool
}

// option describes a candidate. While nothing says how long the job takes, its runtime is
// guessed from the target, so it cannot be checked against that.
func (ev *evaluation) option(candidate int) option {
	return option{ev.problem.Candidates[candidate], &ev.result.Predictions[candidate], ev.limited() && ev.levelKnown()}
}

func (ev *evaluation) options(candidates []int) []option {
	out := make([]option, len(candidates))
	for k, i := range candidates {
		out[k] = ev.option(i)
	}
	return out
}

// prediction describes a configuration, or returns nil if it is not a candidate.
func (ev *evaluation) prediction(c model.Configuration) *karasuv1.Prediction {
	i := candidateIndex(ev.problem, c)
	if i < 0 {
		return nil
	}
	return ev.option(i).message()
}
