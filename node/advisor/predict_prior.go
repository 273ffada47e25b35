package advisor

import (
	"context"
	"errors"
	"time"

	"github.com/karasu-project/karasu/model"
	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/node/peers/prediction"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
)

// foreseeLimit is how long a search waits for a runtime model to be fitted, which goes
// on in the background: the next question finds it.
const foreseeLimit = 10 * time.Second

// errUndescribed means that nothing tells the job from others of its algorithm.
var errUndescribed = errors.New("the job's input size and arguments are unknown")

// errKinds means that one prediction cannot be of all candidates.
var errKinds = errors.New("some candidates have GPUs and some have none")

// foresight is the part that a prediction of the job's runtimes has in a problem.
type foresight struct {
	// basis is what the prediction is based on, or "" if none is used. outlook has the models, or is nil.
	basis   string
	outlook *prediction.Outlook
	// obstacle is why there is none, although something is known of the algorithm.
	obstacle string
}

// foresee tells a problem what is predicted of the runtimes of its candidates, so that
// there is something to recommend before the first run. Runs of the searched job itself
// are left out of the prediction: the search has them. Nothing that is wrong with a
// prediction stops a search.
func (a *Advisor) foresee(ctx context.Context, e *evidence, p *search.Problem, observed []search.Observation) (foresight, error) {
	if !e.capabilities().RuntimePrior {
		return foresight{}, nil
	}
	wait, cancel := context.WithTimeout(ctx, foreseeLimit)
	defer cancel()
	outlook, predicted, err := a.predictCandidates(wait, e, p)
	switch {
	case ctx.Err() != nil:
		return foresight{}, ctx.Err()
	case errors.Is(err, ErrNoModel):
		return foresight{}, nil
	case errors.Is(err, context.DeadlineExceeded):
		return foresight{obstacle: "the model is still being fitted; try again"}, nil
	case err != nil:
		return withoutForesight(err), nil
	case e.job.Runs() == 0 && outlook.Gap() != prediction.NoGap:
		return foresight{outlook: outlook, obstacle: outlook.Gap().String()}, nil
	}
	used, err := search.Foresee(p, predicted, observed)
	switch {
	case err != nil:
		return withoutForesight(err), nil
	case !used:
		return foresight{obstacle: "the model of other jobs predicts longer runtimes on larger clusters, so it is ignored"}, nil
	}
	return foresight{basis: outlook.Basis().GetSummary(), outlook: outlook}, nil
}

func withoutForesight(cause error) foresight { return foresight{obstacle: cause.Error()} }

// otherJobsHelp reports whether a general model of the organisation's other jobs adds something to the job's
// own baseline and to their summaries. It does not if the job has stages, or if it has a run and most of
// them never changed their configuration.
func (a *Advisor) otherJobsHelp(ctx context.Context, w model.Workload, j *facts.Job, of prediction.Scope) (bool, error) {
	if j.Latest.Profiled() {
		return false, nil
	}
	if j.Runs() == 0 {
		return true, nil
	}
	program, err := a.modelledIn(ctx, of)
	others, scaled := 0, 0
	for i := range program.workloads {
		other := &program.workloads[i]
		if of.WithoutJobs.Has(other.Workload.Job) || other.Workload.Job == w.Job && other.Workload.Identity() == of.Without {
			continue
		}
		if others++; other.Configurations >= 2 {
			scaled++
		}
	}
	return 2*scaled >= max(others, 1), err
}

// predictCandidates returns one distribution a candidate and the models behind them.
func (a *Advisor) predictCandidates(ctx context.Context, t *evidence, p *search.Problem) (*prediction.Outlook, []predict.Distribution, error) {
	of := kindsOf(p.Candidates)
	if of.with && of.without {
		return nil, nil, errKinds
	}
	o, err := a.jobOutlook(ctx, t.workload, t.job.Job, t.ignoredJobs(), of.with)
	if err != nil {
		return nil, nil, err
	}
	out, err := o.Candidates(ctx, p.Candidates)
	return o, out, err
}

// jobOutlook gathers the general models of a job's algorithm, without the job's own runs.
func (a *Advisor) jobOutlook(ctx context.Context, w model.Workload, j *facts.Job, without ignoredJobs, accelerated bool) (*prediction.Outlook, error) {
	of := prediction.ScopeOf(ctx, w, accelerated)
	if w.Job != "" {
		of.Without = w.Identity()
		w.InputBytes = j.Input()
	}
	if without.heldOut != "" {
		of.Without, of.WithoutJobs = "", without.heldOut
	}
	if len(j.All) > 0 {
		// What the description of the search leaves open may be known of its runs.
		if full, err := a.completed(ctx, w); err == nil {
			w = full
		}
	}
	usesOwn, err := a.otherJobsHelp(ctx, w, j, of)
	if err != nil {
		return nil, err
	}
	gather := a.models.PeersOutlook
	if usesOwn && !without.ownJobs {
		gather = a.models.Outlook
	}
	o, err := gather(ctx, w, without.peers, of)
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
