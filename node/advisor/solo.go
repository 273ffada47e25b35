package advisor

import (
	"cmp"
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/advice"
	"github.com/karasu-project/karasu/node/peers/prediction"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// An answer or a suggestion "without other jobs" is computed by repeating the request with solo, so
// the stated effect of other jobs is their real one.

// ignoredJobs says whose other jobs are kept out of a job's runtime model.
type ignoredJobs struct {
	peers, ownJobs bool
	// heldOut, unless it is empty, has the job itself, and keeps out all workloads of its jobs.
	heldOut prediction.JobSet
}

// ignoredJobs interprets solo. It means "without any other job", except that in a prediction it means "without peers".
func (t *evidence) ignoredJobs() ignoredJobs {
	return ignoredJobs{peers: t.ownRunsOnly, ownJobs: t.ownRunsOnly && !t.isPrediction}
}

func asSolo(settings *karasuv1.SearchSettings) *karasuv1.SearchSettings {
	solo := proto.CloneOf(settings)
	solo.Solo = true
	return solo
}

// knowsOthers reports whether any other job's runs or model could have affected the evaluation.
func (ev *evaluation) knowsOthers() bool {
	usesModel := ev.foresight.basis != "" || ev.models.general != nil || ev.effect.LogFactor != 0
	return !ev.ownRunsOnly && (len(ev.problem.Supports) > 0 || ev.job.Organisations() > 0 || usesModel)
}

// soloAnswer returns the first option of the same question with solo, or nil if no other job is known.
func (a *Advisor) soloAnswer(ctx context.Context, q question, ev *evaluation) (*option, error) {
	if q.firstOnly || !ev.knowsOthers() {
		return nil, nil
	}
	q.settings, q.firstOnly = asSolo(q.settings), true
	solo, err := a.answer(ctx, q)
	if err != nil {
		return nil, fmt.Errorf("recommend alone: %w", err)
	}
	if len(solo.ranking.options) == 0 {
		return nil, nil
	}
	return new(ev.describe(solo.ranking.options[0].Configuration)), nil
}

// soloSettings returns what a search with solo would store: its default candidates lack the machine
// types of peers. It returns nil for a search that is solo itself.
func (a *Advisor) soloSettings(ctx context.Context, asked *karasuv1.SearchSettings, baseline *karasuv1.Configuration) (*karasuv1.SearchSettings, error) {
	if asked.GetSolo() {
		return nil, nil
	}
	r, err := a.normalize(ctx, asSolo(asked), true)
	if err != nil {
		return nil, err
	}
	r, err = a.freezeAround(ctx, r, baseline)
	return r.settings, err
}

// soloSuggestion returns the next trial of the same search with solo, or nil if no other job is known.
func (a *Advisor) soloSuggestion(ctx context.Context, s *session, ev *evaluation) (*option, error) {
	if !ev.knowsOthers() {
		return nil, nil
	}
	r, err := a.newRequest(ctx, cmp.Or(s.SoloSettings, asSolo(ev.settings)), nil)
	if err != nil {
		return nil, err
	}
	r.purpose = ev.purpose
	solo, err := a.evaluate(ctx, r, ev.jobRuns)
	if err != nil {
		return nil, fmt.Errorf("search alone: %w", err)
	}
	if solo.trial.Next < 0 {
		return nil, nil
	}
	next := solo.configuration(solo.trial.Next)
	if i := candidateIndex(ev.problem, next); i >= 0 {
		return new(ev.trialOption(i)), nil
	}
	return &option{Candidate: search.Candidate{Configuration: next}}, nil
}

// describe returns a configuration with an evaluation's forecast, if it can make one.
func (ev *evaluation) describe(c model.Configuration) option {
	switch i := candidateIndex(ev.problem, c); {
	case i >= 0:
		return ev.option(i)
	case ev.forecastByEngine():
		return ev.proposed(c, c.MachineType)
	}
	return option{Candidate: search.Candidate{Configuration: c}}
}

// peerEffect says how peers' jobs changed the answer for a job with runs; nil if they did not.
func (ev *evaluation) peerEffect(joined ranking, alone *option) *karasuv1.PeerEffect {
	if alone == nil || len(joined.options) == 0 || ev.job.Organisations() == 0 {
		return nil
	}
	return advice.PeerEffect(ev.job, policy.Choice(alone.Configuration), policy.Choice(joined.options[0].Configuration))
}
