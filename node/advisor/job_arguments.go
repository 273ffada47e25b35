package advisor

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/peers/prediction"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
)

// unknownArgumentSD is the uncertainty of log runtime under an untried argument value.
const unknownArgumentSD = 0.3

// argumentEffect is the effect on runtime of changing arguments that a job never varied.
type argumentEffect struct {
	facts.ArgumentEffect
	notes []string
}

// argumentEffect estimates the effect from other jobs of the same algorithm.
func (a *Advisor) argumentEffect(ctx context.Context, r request, runs []model.Run, latest *history.Run) (argumentEffect, error) {
	var e argumentEffect
	if !latest.Completed() {
		return e, nil
	}
	before, c := runs[len(runs)-1].Workload, latest.Configuration
	after := before
	after.Arguments = slices.Clone(before.Arguments)
	var changed []string
	for _, want := range r.workload.Arguments {
		values := map[model.Argument]bool{}
		for i := range runs {
			if value, ok := runs[i].Workload.Arguments.Get(want.Name); ok {
				values[value] = true
			}
		}
		i := slices.IndexFunc(after.Arguments, func(x model.Argument) bool { return x.Name == want.Name })
		if len(values) == 0 {
			e.notes = append(e.notes, fmt.Sprintf("argument %s is ignored: no run of this job has it", want.Name))
		} else if len(values) == 1 && !values[want] && i >= 0 {
			after.Arguments[i], changed = want, append(changed, want.String())
		}
	}
	if len(changed) == 0 {
		return e, nil
	}
	from, fromErr := a.generalLogRuntime(ctx, r, before, c)
	to, toErr := a.generalLogRuntime(ctx, r, after, c)
	effect := "the effect is unknown"
	switch err := errors.Join(fromErr, toErr); {
	case err == nil:
		e.LogFactor = to - from
		effect = fmt.Sprintf("related jobs suggest %.2f times the runtime", math.Exp(e.LogFactor))
	case !errors.Is(err, ErrNoModel) && !errors.Is(err, model.ErrInvalid):
		return e, err
	}
	e.SD, e.notes = unknownArgumentSD, append(e.notes, fmt.Sprintf("this job never ran with %s; %s", strings.Join(changed, ", "), effect))
	return e, nil
}

// generalLogRuntime predicts a workload from the other jobs of its algorithm.
func (a *Advisor) generalLogRuntime(ctx context.Context, r request, w model.Workload, c model.Configuration) (float64, error) {
	resources, _, _ := a.Lookup(w.Infrastructure, c.MachineType)
	others := prediction.ScopeOf(ctx, w, resources.Accelerated)
	others.Without = w.Identity()
	o, err := a.models.Outlook(ctx, w, r.settings.GetSolo(), others)
	if err != nil {
		return 0, err
	}
	p, err := o.Predictor(c.MachineType, resources)
	if err != nil {
		return 0, err
	}
	d, err := p.Predict(c.ScaleOut)
	return d.LogMedian, err
}
