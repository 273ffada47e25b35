package advisor

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/node/internal/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/store/private"
)

// foreseeLimit is how long a search waits for a runtime model to be fitted, which goes
// on in the background: the next question finds it.
const foreseeLimit = 10 * time.Second

// errUndescribed means that nothing tells the job from others of its algorithm.
var errUndescribed = errors.New("the job's input size and arguments are unknown")

// errKinds means that one prediction cannot be of all candidates.
var errKinds = errors.New("some candidates have GPUs and some have none")

// foresee tells a problem what is predicted of the runtimes of its candidates, so that
// there is something to recommend before the first run. Runs of the searched job itself
// are left out of the prediction: the search has them. Nothing that is wrong with a
// prediction stops a search.
func (a *Advisor) foresee(ctx context.Context, t *task, p *search.Problem, observed []search.Observation) error {
	if !t.capabilities().RuntimePrior {
		return nil
	}
	t.foreseen, t.unforeseen = "", ""
	wait, cancel := context.WithTimeout(ctx, foreseeLimit)
	defer cancel()
	summary, predicted, err := a.predictCandidates(wait, t, p)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, ErrNoModel):
		return nil
	case errors.Is(err, context.DeadlineExceeded):
		t.unforeseen = "the model is still being fitted; try again"
		return nil
	case err != nil:
		t.unforeseen = err.Error()
		return nil
	}
	used, err := search.Foresee(p, predicted, observed)
	switch {
	case err != nil:
		t.unforeseen = err.Error()
	case !used:
		t.unforeseen = "the model of other jobs predicts longer runtimes on larger clusters, so it is ignored"
	default:
		t.foreseen = summary
	}
	return nil
}

// otherJobsFit returns the general model of the organisation's other jobs. It is empty if
// they add nothing to the job's own baseline and to their summaries: if the job has stages,
// or if it has a run and most of them never changed their configuration.
func (a *Advisor) otherJobsFit(ctx context.Context, w model.Workload, j *facts.Job, of algorithm) (*ownFit, error) {
	if j.Latest.Profiled() {
		return &ownFit{algorithm: of}, nil
	}
	if j.Runs() > 0 {
		others, err := a.workloadsOfProgram(ctx, w)
		others = slices.DeleteFunc(others, func(other private.WorkloadCount) bool {
			return other.Workload.Job == w.Job && other.Workload.Identity() == of.without
		})
		all := len(others)
		scaled := slices.DeleteFunc(others, func(w private.WorkloadCount) bool { return w.Configurations < 2 })
		if err != nil || 2*len(scaled) < max(all, 1) {
			return &ownFit{algorithm: of}, err
		}
	}
	return a.ownFit(ctx, of)
}

// predictCandidates returns one distribution a candidate and what they rest on.
func (a *Advisor) predictCandidates(ctx context.Context, t *task, p *search.Problem) (string, []predict.Distribution, error) {
	of := kindsOf(p.Candidates)
	if of.with && of.without {
		return "", nil, errKinds
	}
	o, err := a.jobOutlook(ctx, t.workload, t.job.Job, t.settings.GetSolo(), of.with)
	if err != nil {
		return "", nil, err
	}
	t.foresight = o
	out, err := o.candidates(ctx, p.Candidates)
	return o.basis(a.Organisation).GetSummary(), out, err
}

// jobOutlook gathers the general models of a job's algorithm, without the job's own runs.
func (a *Advisor) jobOutlook(ctx context.Context, w model.Workload, j *facts.Job, solo, accelerated bool) (*outlook, error) {
	without := ""
	if w.Job != "" {
		without = w.Identity()
		w.InputBytes = j.Input()
	}
	if len(j.All) > 0 {
		// What the description of the search leaves open may be known of its runs.
		if full, err := a.completed(ctx, w); err == nil {
			w = full
		}
	}
	own, err := a.otherJobsFit(ctx, w, j, algorithm{framework: w.Framework, name: w.Algorithm, without: without, accelerated: accelerated})
	if err != nil {
		return nil, err
	}
	o, err := a.outlookWith(ctx, w, solo, own)
	switch {
	case err != nil && !errors.Is(err, model.ErrInvalid):
		return nil, err
	case w.InputBytes == 0 && len(w.Arguments) == 0:
		// Jobs that differ in their data only would be taken for one and the same.
		return nil, errUndescribed
	case err != nil:
		return nil, err
	}
	return o, nil
}

// candidates returns one distribution per candidate.
func (o *outlook) candidates(ctx context.Context, candidates []search.Candidate) (out []predict.Distribution, err error) {
	predictors := map[string]predict.Predictor{}
	out = make([]predict.Distribution, 0, len(candidates))
	for i := range candidates {
		c := &candidates[i]
		name := c.Configuration.MachineType
		if predictors[name] == nil {
			if err := ctx.Err(); err != nil {
				return nil, err
			}
			if predictors[name], err = o.predictor(name, c.Resources); err != nil {
				return nil, err
			}
		}
		d, err := predictors[name].Predict(c.Configuration.ScaleOut)
		if err != nil {
			return nil, err
		}
		out = append(out, d)
	}
	return out, nil
}
