package advisor

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/node/internal/sizing/facts"
	"github.com/karasu-project/karasu/node/internal/sizing/forecast"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
)

// jobModels fits the runtime models that the engine may use for one job, within one request. They
// are optional: if one cannot be fitted in time, the engine does without it.
type jobModels struct {
	*Advisor
	ctx      context.Context
	workload model.Workload
	solo     bool
	// general is set once the engine has asked for that model, and knows what its predictions are based on.
	general *outlook
}

// Parametric returns the general model fitted to the job's own runs, if the job is run with several
// settings of a numeric argument: it learns how arguments, input and memory interact. It has no
// notion of time, so it is nil for a job that changed. Tuning does not wait for it, so no command
// uses it for a tuned job.
func (m *jobModels) Parametric(j *facts.Job) forecast.Model {
	switch {
	case !j.Recurring, j.Tuned(), j.Effect.SD > 0, len(j.Changes()) > 0, !variesNumericArgument(j.Counted):
		return nil
	}
	w, accelerated := m.workload, j.Machine(j.Current()).Accelerated
	w.InputBytes, w.Arguments = j.Input(), j.Model.Arguments()
	own, err := m.ownFit(m.ctx, algorithm{framework: w.Framework, name: w.Algorithm, job: w.Job, accelerated: accelerated})
	if err != nil {
		return nil
	}
	o, err := m.outlookWith(m.ctx, w, true, own)
	if err != nil {
		return nil
	}
	return o.model(j)
}

// General returns the model of the algorithm's other jobs.
func (m *jobModels) General(j *facts.Job) *forecast.General {
	wait, cancel := context.WithTimeout(m.ctx, foreseeLimit)
	defer cancel()
	prior, err := m.jobOutlook(wait, m.workload, j, m.solo, j.Machine(j.Current()).Accelerated)
	if err != nil {
		return nil
	}
	m.general = prior.given(forecast.GeneralRuns(j))
	return &forecast.General{Prior: prior.model(j), Conditioned: m.general.model(j)}
}

// given returns the outlook for a job with runs, which are listed by machine type.
func (o *outlook) given(runs map[string][]predict.Observation) *outlook {
	out := *o
	out.jobRuns = runs
	out.tally = tally{peers: make([]float64, len(o.peers)), problems: slices.Clone(o.tally.problems), contexts: map[int]bool{}}
	return &out
}

// model predicts any machine type of the same kind as the job's current one.
func (o *outlook) model(j *facts.Job) forecast.Model {
	predictors := map[string]predict.Predictor{}
	return func(c model.Configuration) (d predict.Distribution, err error) {
		if predictors[c.MachineType] == nil {
			resources := j.Machine(c).Resources
			if resources.Accelerated != j.Machine(j.Current()).Accelerated {
				return d, errKinds
			}
			if predictors[c.MachineType], err = o.predictor(c.MachineType, resources); err != nil {
				return d, err
			}
		}
		return predictors[c.MachineType].Predict(c.ScaleOut)
	}
}

// variesNumericArgument reports whether an argument has two numeric values that both repeat.
func variesNumericArgument(runs []*history.Run) bool {
	const minUses = 3
	uses, repeated := map[model.Argument]int{}, map[string]int{}
	for _, r := range runs {
		for _, x := range r.Workload.Arguments {
			uses[x]++
			if x.Text == "" && uses[x] == minUses {
				repeated[x.Name]++
			}
			if repeated[x.Name] > 1 {
				return true
			}
		}
	}
	return false
}
