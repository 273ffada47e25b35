package policy

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/optimizer/sizing/backtest"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
)

// Release is a change that frees idle workers: dynamic allocation, a lower minimum or shorter
// timeouts for it, or an end to idle sessions.
type Release struct {
	// Settings are Spark properties, and Change is an instruction for what they cannot set.
	Settings []finding.Setting
	Change   string
	// Typical is its effect on a typical run.
	Typical backtest.Effect
	effects map[*sparklog.Log]backtest.Effect
}

// on returns the effect on a run.
func (r *Release) on(run *history.Run) backtest.Effect { return cmp.Or(r.effects[run.Log], r.Typical) }

// preferRelease replaces advice by one that frees idle workers, if that saves clearly more over the stored runs.
func (p *Planner) preferRelease(other Advice) Advice {
	j, now := p.job, p.job.Current()
	runs := calc.Filter(p.tester.Sample(), func(r *history.Run) bool { return r.Configuration == now && r.Profiled() })
	if !slices.ContainsFunc(runs, j.Similar) || !j.Latest.Logged() || !p.forecasts.HasStages() {
		return other
	}
	var options []Advice
	if s := p.newAutoscaler(runs); s != nil {
		if run := s.unexplained(); run != nil {
			other.Doubt = s.doubt(run)
		} else if a, found := s.best(other); found {
			options = append(options, a)
		}
	}
	if a, found := p.endIdleSessions(runs); found {
		options = append(options, a)
	}
	for _, a := range options {
		if p.projected(a) >= min((1-scaling.MinSaving)*p.projected(Choice(now)), p.projected(other)-p.releaseLead()) {
			continue
		}
		if other.Configuration != now {
			a.Alternative = &other
		}
		return a
	}
	return other
}

// projected returns the cost of the stored runs under a piece of advice.
func (p *Planner) projected(a Advice) float64 { return p.Backtest(a).Projected }

// releaseLead returns what a release must save over the stored runs, beyond a simpler change.
func (p *Planner) releaseLead() float64 {
	return params.MinReleaseLead * p.projected(Choice(p.job.Current()))
}

// best returns autoscaling up to the current size, or up to that of other advice. A smaller
// maximum slows the job, so it must add a saving of its own.
func (s *autoscaler) best(other Advice) (a Advice, found bool) {
	a, found = s.upTo(s.job.Current())
	if !found || other.Action != Shrink {
		return a, found
	}
	if both, found := s.upTo(other.Size); found && s.projected(both) < s.projected(a)-s.releaseLead() {
		return both, true
	}
	return a, true
}

// typical returns the recent runs of the usual input.
func (p *Planner) typical(runs []*history.Run) []*history.Run {
	return calc.Last(calc.Filter(runs, p.job.Similar), params.RecentRuns)
}

// measure returns a release with its effect on each run.
func (p *Planner) measure(runs []*history.Run, effect func(*history.Run) backtest.Effect) *Release {
	r := &Release{effects: map[*sparklog.Log]backtest.Effect{}}
	for _, run := range runs {
		r.effects[run.Log] = effect(run)
	}
	typical := calc.Map(p.typical(runs), r.on)
	r.Typical.Held = stats.Mean(calc.Map(typical, func(e backtest.Effect) float64 { return e.Held }))
	r.Typical.Seconds = calc.Median(typical, func(e backtest.Effect) float64 { return e.Seconds })
	return r
}

// endIdleSessions returns a timeout for an interactive job, if it has a setting for one.
func (p *Planner) endIdleSessions(runs []*history.Run) (_ Advice, found bool) {
	v := p.job.Latest.Log
	setting := cmp.Or(v.SessionTimeout.Setting, p.job.Platform().IdleTimeout)
	if !v.Interactive || setting == "" {
		return Advice{}, false
	}
	limit := params.IdleTimeoutSeconds + v.SessionTimeout.LingerSeconds
	r := p.measure(runs, func(run *history.Run) backtest.Effect {
		idle := run.Log.PausesBeyond(limit)
		return backtest.Effect{Held: 1 - idle/run.Log.Profile.RuntimeSeconds, Seconds: -idle}
	})
	r.Change = fmt.Sprintf("Set %s to %d minutes.", setting, params.IdleTimeoutSeconds/60)
	a := advise(IdleTimeout, p.job.Current(), finding.New(finding.IdleTimeout, 1-r.Typical.Held, limit))
	a.Release = r
	return a, true
}
