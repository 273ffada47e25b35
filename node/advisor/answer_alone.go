package advisor

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/advice"
	"github.com/karasu-project/karasu/node/internal/sizing/policy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// methodAlone returns the option that the method ranks first without other workloads, or nil.
func (a *Advisor) methodAlone(ev *evaluation) (*option, error) {
	solo, err := a.withoutOthers(ev)
	if err != nil {
		return nil, fmt.Errorf("recommend alone: %w", err)
	}
	if solo == nil {
		return nil, nil
	}
	allowed := slices.DeleteFunc(solo.order(), ev.isRuledOut)
	if len(allowed) == 0 {
		return nil, nil
	}
	return new(ev.option(allowed[0])), nil
}

// peerEffect compares a ranking with that of the same question without other workloads.
func (a *Advisor) peerEffect(ctx context.Context, q question, ev *evaluation, joined ranking) (*karasuv1.PeerEffect, error) {
	if ev.job.Organisations() == 0 {
		return nil, nil
	}
	q.settings = proto.CloneOf(q.settings)
	q.settings.Solo = true
	alone, err := a.answer(ctx, q)
	if err != nil || len(alone.ranking.options) == 0 || len(joined.options) == 0 {
		return nil, err
	}
	return advice.PeerEffect(ev.job, ev.job.Current(), policy.Choice(alone.ranking.options[0].Configuration), policy.Choice(joined.options[0].Configuration)), nil
}

// aloneAfterRuns returns the first option without other workloads, for a job that has runs.
func (a *Advisor) aloneAfterRuns(ev *evaluation, joined ranking, peers *karasuv1.PeerEffect) (*option, error) {
	byMethod, err := a.methodAlone(ev)
	onlyOwnProfiling := !ev.job.InProduction() && ev.job.Organisations() == 0
	if byMethod == nil || len(joined.options) == 0 || !ev.forecastByEngine() || onlyOwnProfiling {
		return byMethod, err
	}
	if c, err := model.ParseConfiguration(peers.GetAlone()); err == nil {
		return new(a.proposed(ev.task, c, c.MachineType)), nil
	}
	if ev.job.Organisations() > 0 {
		return &joined.options[0], nil
	}
	return nil, nil
}
