package advisor

import (
	"context"

	"github.com/karasu-project/karasu/model"
	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/node/peers/prediction"
	"github.com/karasu-project/karasu/optimizer/sizing"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/forecast"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
)

// jobModels fits the runtime models that the engine may use for one job, within one request. They
// are optional: if one cannot be fitted in time, the engine does without it.
type jobModels struct {
	*Advisor
	ctx      context.Context
	workload model.Workload
	without  ignoredJobs
	// general is set once the engine has asked for that model, and knows what its predictions are based on.
	general *prediction.Outlook
}

// ModelsOf returns the runtime models for one assessment of a stored job, so that its forecasts are those
// of a recommendation.
func (a *Advisor) ModelsOf(ctx context.Context, w model.Workload, solo bool) sizing.Models {
	w.Arguments = nil // as in a request that names only the job
	return &jobModels{Advisor: a, ctx: ctx, workload: w, without: ignoredJobs{peers: solo}}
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
	itself := prediction.ScopeOf(m.ctx, w, accelerated)
	itself.Job = w.Job
	o, err := m.models.Outlook(m.ctx, w, true, itself)
	if err != nil {
		return nil
	}
	return modelOf(o, j)
}

// General returns the model of the algorithm's other jobs. The jobs of a class such as sql have too little in common for one.
func (m *jobModels) General(j *facts.Job) *forecast.General {
	if j.CoarselyLabelled() {
		return nil
	}
	wait, cancel := context.WithTimeout(m.ctx, foreseeLimit)
	defer cancel()
	prior, err := m.jobOutlook(wait, m.workload, j, m.without, j.Machine(j.Current()).Accelerated)
	if err != nil {
		return nil
	}
	m.general = prior.Given(forecast.GeneralRuns(j))
	return &forecast.General{Prior: modelOf(prior, j), Conditioned: modelOf(m.general, j)}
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

// modelOf predicts any machine type of the same kind as the job's current one.
func modelOf(o *prediction.Outlook, j *facts.Job) forecast.Model {
	predictors := map[string]predict.Predictor{}
	return func(c model.Configuration) (d predict.Distribution, err error) {
		if predictors[c.MachineType] == nil {
			resources := j.Machine(c).Resources
			if resources.Accelerated != j.Machine(j.Current()).Accelerated {
				return d, errKinds
			}
			if predictors[c.MachineType], err = o.Predictor(c.MachineType, resources); err != nil {
				return d, err
			}
		}
		return predictors[c.MachineType].Predict(c.ScaleOut)
	}
}
