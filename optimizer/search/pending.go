package search

import (
	"slices"

	"github.com/karasu-project/karasu/model"
)

// EvaluatePending is m.Evaluate for a search of which some runs are under way
// elsewhere: the suggestion takes them as done with their expected runtimes (the
// kriging believer of Ginsbourger, Le Riche and Carraro 2010), so that runs side
// by side do not repeat or crowd each other. All else in the evaluation rests on
// what was observed. Pending configurations that are not candidates have no effect.
//
// Before any run, a believed success would hide every known failure. A method with a rule for the
// first run then suggests its candidates in the order of that rule.
func EvaluatePending(m Method, p *Problem, observed []Observation, pending []model.Configuration) (*Evaluation, error) {
	e, err := m.Evaluate(p, observed)
	if err != nil {
		return nil, err
	}
	if len(observed) == 0 && CapabilitiesOf(m).FirstRun {
		return e.without(p, pending), nil
	}
	believed, told := e, slices.Clone(observed)
	for _, c := range pending {
		i := slices.IndexFunc(p.Candidates, func(x Candidate) bool { return x.Configuration == c })
		if i < 0 || slices.ContainsFunc(told, func(o Observation) bool { return o.Configuration == c }) {
			continue
		}
		seconds := min(max(believed.Predictions[i].RuntimeSeconds, model.MinRuntime.Seconds()), model.MaxRuntime.Seconds())
		told = append(told, Observation{
			Configuration: c, Resources: p.Candidates[i].Resources,
			Outcome: model.OK, RuntimeSeconds: seconds,
		})
		if believed, err = m.Evaluate(p, told); err != nil {
			return nil, err
		}
	}
	if believed == e {
		return e, nil
	}
	out := *e
	out.Next, out.Predictions = believed.Next, slices.Clone(e.Predictions)
	for i := range out.Predictions {
		out.Predictions[i].Acquisition = believed.Predictions[i].Acquisition
	}
	return &out, nil
}

// without returns an evaluation before the first run with the best choice that is not pending.
func (e *Evaluation) without(p *Problem, pending []model.Configuration) *Evaluation {
	out := *e
	out.Next = -1
	for i := range p.Candidates {
		score := e.Predictions[i].Acquisition
		open := score > 0 && !slices.Contains(pending, p.Candidates[i].Configuration)
		if open && (out.Next < 0 || score > e.Predictions[out.Next].Acquisition) {
			out.Next = i
		}
	}
	return &out
}
