package tuning

import (
	"cmp"
	"context"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/advice"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const maxMachineTypes = 32

// ListTunings implements the TuneService.
func (s *Service) ListTunings(ctx context.Context, _ *connect.Request[karasuv1.ListTuningsRequest]) (*connect.Response[karasuv1.ListTuningsResponse], error) {
	own := slices.DeleteFunc(s.Statuses(), func(t *karasuv1.TuningStatus) bool { return !users.From(ctx).Owns(t.GetJob()) })
	out := &karasuv1.ListTuningsResponse{Tunings: own, Total: &karasuv1.RealisedSavings{}}
	for i, t := range out.GetTunings() {
		out.Tunings[i] = s.anticipated(ctx, t)
		out.Total = report.AddSavings(out.GetTotal(), t.GetSavings())
	}
	return connect.NewResponse(out), nil
}

// GetTuning implements the TuneService.
func (s *Service) GetTuning(ctx context.Context, req *connect.Request[karasuv1.GetTuningRequest]) (*connect.Response[karasuv1.GetTuningResponse], error) {
	job := model.NormalizeName(req.Msg.GetJob())
	unlock, err := s.locks.Lock(ctx, job)
	if err != nil {
		return nil, err
	}
	defer unlock()
	if err := s.requireTuned(job); err != nil {
		return nil, err
	}
	l, err := s.open(ctx, job)
	if err != nil {
		return nil, err
	}
	if err := l.anticipate(ctx); err != nil {
		return nil, err
	}
	v, err := l.review(ctx, false)
	if err != nil {
		return nil, err
	}
	l.account(v)
	l.publishPeaks(v)
	if len(v.decision.Candidates) > 0 {
		next := v.decision.Configuration
		l.status.PeerWeight, l.status.Backtest = v.decision.PeerWeight, advice.Backtest(v.job, policy.Choice(next))
		l.status.Peers = advice.PeersInDecision(v.job, v.guard, v.decision)
		l.status.RuledOut = advice.RuledOut(v.job, v.job.ExplainDecision(v.guard, v.decision))
	}
	return connect.NewResponse(&karasuv1.GetTuningResponse{Tuning: l.status}), nil
}

// UpdateTuning implements the TuneService.
func (s *Service) UpdateTuning(ctx context.Context, req *connect.Request[karasuv1.UpdateTuningRequest]) (*connect.Response[karasuv1.UpdateTuningResponse], error) {
	job := model.NormalizeName(req.Msg.GetJob())
	unlock, err := s.locks.Lock(ctx, job)
	if err != nil {
		return nil, err
	}
	defer unlock()
	err = s.requireTuned(job)
	switch {
	case err != nil:
	case req.Msg.GetForget():
		err = s.forget(ctx, job)
	default:
		err = s.control(ctx, job, req.Msg)
	}
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(&karasuv1.UpdateTuningResponse{Tuning: s.jobs.Summary(job).GetStatus()}), nil
}

func (s *Service) forget(ctx context.Context, job string) error {
	if err := s.db.DeleteTuning(ctx, job); err != nil {
		return err
	}
	s.jobs.Forget(job)
	return nil
}

func (s *Service) control(ctx context.Context, job string, r *karasuv1.UpdateTuningRequest) error {
	l, err := s.open(ctx, job)
	if err != nil {
		return err
	}
	t := l.status
	if r.Paused != nil {
		v, err := l.review(ctx, false)
		if err != nil {
			return err
		}
		// Ending a pause or a pin must not also bring back sizes that failed.
		if !r.GetPaused() && (v.decision.State == policy.Suspended || !t.GetPaused() && t.GetPin() == nil) {
			l.state.Suspension, l.state.RefusedMachineTypes = "", nil
			for _, e := range t.GetHistory() {
				e.Forgiven = true
			}
			if err := l.reopenProbation(ctx); err != nil {
				return err
			}
		}
		if !r.GetPaused() {
			l.endObservation()
		}
		t.Paused = r.GetPaused()
	}
	switch pin, good := r.GetPin(), t.GetLastGood(); {
	case pin != nil && r.GetUnpin():
		return invalid("pin", "cannot be combined with unpin")
	case r.GetUnpin():
		t.Pin = nil
	case pin != nil:
		machineType := t.GetBaseline().GetMachineType() // a pin has the job's own executor memory
		if l.state.GetSettings().GetVaryMachineType() {
			machineType = good.GetMachineType()
		}
		if t.Pin, err = l.applicable(cmp.Or(pin.GetMachineType(), machineType), cmp.Or(pin.GetScaleOut(), good.GetScaleOut())); err != nil {
			return err
		}
	}
	if b := r.GetBounds(); b != nil {
		if t.Bounds, err = l.checkBounds(b); err != nil {
			return err
		}
	}
	return l.update(ctx)
}

// applicable returns a configuration if the job's client can apply it.
func (l *ledger) applicable(machineType string, nodes uint32) (*karasuv1.Configuration, error) {
	own := l.status.GetBaseline().GetMachineType()
	if own == "" {
		return nil, invalid("job", "has no known baseline yet; run it once first")
	}
	c, err := l.spelled(&karasuv1.Configuration{MachineType: machineType, ScaleOut: nodes})
	if err == nil && c.GetMachineType() != own && !l.state.GetSettings().GetVaryMachineType() {
		err = invalid("machine type", "must be %s: the job's command sets only the size", own)
	}
	return c, err
}

func (l *ledger) checkBounds(b *karasuv1.TuningBounds) (*karasuv1.TuningBounds, error) {
	switch upper := cmp.Or(b.GetMaxNodes(), model.MaxScaleOut); {
	case b.GetMinNodes() > upper || upper > model.MaxScaleOut:
		return nil, invalid("bounds", "must be a range within 1 to %d nodes: %d to %d", model.MaxScaleOut, b.GetMinNodes(), upper)
	case !(b.GetMaxMemoryBytes() >= 0 && b.GetMaxMemoryBytes() <= model.MaxInputBytes):
		return nil, invalid("bounds", "must have a positive maximum of memory: %g", b.GetMaxMemoryBytes())
	case len(b.GetMachineTypes()) > maxMachineTypes:
		return nil, invalid("bounds", "may list at most %d machine types", maxMachineTypes)
	}
	out := &karasuv1.TuningBounds{MinNodes: b.GetMinNodes(), MaxNodes: b.GetMaxNodes(), MaxMemoryBytes: b.GetMaxMemoryBytes()}
	for _, name := range b.GetMachineTypes() {
		c, err := l.applicable(name, 1)
		if err != nil {
			return nil, err
		}
		out.MachineTypes = append(out.MachineTypes, c.GetMachineType())
	}
	return out, nil
}
