package policy

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/node/internal/sizing/backtest"
	"github.com/karasu-project/karasu/node/internal/sizing/cluster"
	"github.com/karasu-project/karasu/node/internal/sizing/finding"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/calc"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/seq"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
	"github.com/karasu-project/karasu/node/internal/sizing/rules"
	"github.com/karasu-project/karasu/node/internal/sizing/sparklog"
)

// Release is a change that frees idle workers: dynamic allocation, a lower
// minimum for it, or an idle timeout.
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
	now := p.job.Current()
	options := p.releases(now)
	if len(options) == 0 {
		return other
	}
	cost := func(a Advice) float64 { return p.Backtest(a).Projected }
	unchanged := cost(Choice(now))
	lead := params.MinReleaseLead * unchanged
	if other.Action == Shrink { // a smaller maximum slows the job, so it must add a saving of its own
		if both := p.releases(other.Size); len(both) > 0 && cost(both[0]) < cost(options[0])-lead {
			options[0] = both[0]
		}
	}
	for _, a := range options {
		if cost(a) >= min((1-scaling.MinSaving)*unchanged, cost(other)-lead) {
			continue
		}
		if other.Configuration != now {
			a.Alternative = &other
		}
		return a
	}
	return other
}

// releases returns the ways to free idle workers of a size that keep the job in time, the preferred one first.
func (p *Planner) releases(c model.Configuration) (out []Advice) {
	j := p.job
	runs := seq.Filter(p.tester.Sample(), func(r *history.Run) bool { return r.Configuration == j.Current() && r.Profiled() && r.Log.HasDemand() })
	if !slices.ContainsFunc(runs, j.Similar) || !j.Latest.Logged() || !p.forecasts.HasStages() {
		return nil
	}
	if a, found := p.autoscale(runs, c); found {
		out = append(out, a)
	}
	setting := cmp.Or(j.Latest.Log.TimeoutSetting, j.Platform().IdleTimeout)
	if j.Latest.Log.Interactive && setting != "" && c == j.Current() {
		out = append(out, p.endIdleSessions(runs, setting))
	}
	return out
}

// measure returns a release with its effect on each run.
func (p *Planner) measure(runs []*history.Run, effect func(*history.Run) backtest.Effect) *Release {
	r := &Release{effects: map[*sparklog.Log]backtest.Effect{}}
	for _, run := range runs {
		r.effects[run.Log] = effect(run)
	}
	typical := seq.Map(seq.Last(seq.Filter(runs, p.job.Similar), params.RecentRuns), r.on)
	r.Typical.Held = stats.Mean(seq.Map(typical, func(e backtest.Effect) float64 { return e.Held }))
	r.Typical.Seconds = seq.Median(typical, func(e backtest.Effect) float64 { return e.Seconds })
	return r
}

func (p *Planner) endIdleSessions(runs []*history.Run, setting string) Advice {
	r := p.measure(runs, func(run *history.Run) backtest.Effect {
		idle := run.Log.PausesBeyond(params.IdleTimeoutSeconds)
		return backtest.Effect{Held: 1 - idle/run.Log.Profile.RuntimeSeconds, Seconds: -idle}
	})
	r.Change = fmt.Sprintf("Set %s to %d minutes.", setting, params.IdleTimeoutSeconds/60)
	a := advise(IdleTimeout, p.job.Current(), finding.New(finding.IdleTimeout, 1-r.Typical.Held, params.IdleTimeoutSeconds))
	a.Release = r
	return a
}

// autoscale returns dynamic allocation up to a size, with the lowest minimum that keeps the job in time.
func (p *Planner) autoscale(runs []*history.Run, c model.Configuration) (_ Advice, found bool) {
	j, platform := p.job, p.job.Platform()
	present, proposed := p.allocators(runs, c)
	peak := slices.Max(seq.Map(runs, func(r *history.Run) int { return r.Log.PeakWorkers(!j.OnNodes()) }))
	used := cluster.Resized(c, min(c.ScaleOut, peak))
	// A job that never fills its workers needs fewer. Autoscaling must not get there without the guards on size.
	objection := p.rules.Check(used, rules.Veto, rules.Caution)
	unguardedShrink := used != c && objection != nil && objection.Rule != rules.Evidence
	if !p.canAutoscale(runs, proposed) || unguardedShrink {
		return Advice{}, false
	}
	minimumIsFixed := platform.Managed() && platform.Minimum == ""
	for _, minimum := range []int{1, c.ScaleOut / 4, c.ScaleOut / 2} {
		proposed.Minimum = float64(max(minimum, platform.MinWorkers(j.Current())))
		if proposed.Minimum >= present.Minimum || minimum > 1 && minimumIsFixed {
			continue
		}
		r := p.measure(runs, func(run *history.Run) backtest.Effect { return p.reallocate(run, c, present, proposed) })
		if r.Typical.Held*p.forecasts.Held(c) > (1-scaling.MinSaving)*float64(used.ScaleOut) {
			break // a higher minimum saves even less
		}
		if !p.waitsTooLong(r, c) {
			return p.describeAutoscaling(r, proposed, c), true
		}
	}
	return Advice{}, false
}

// canAutoscale is false for barrier stages, which Spark rejects under dynamic allocation, and on a
// busy queue, which may not return executors. Shuffle tracking needs Spark 3.
func (p *Planner) canAutoscale(runs []*history.Run, a sparklog.Allocator) bool {
	v := p.job.Latest.Log
	keepsShuffleFiles := a.ShuffleTimeout == 0 || v.Version >= 3
	elastic := seq.All(runs, func(r *history.Run) bool { return r.Log.BarrierTasks == 0 && !r.Log.GrantedLess() })
	return keepsShuffleFiles && elastic && !v.MixedExecutors
}

// reallocate returns the effect on a run of replacing one allocator by another, on at most a size.
func (p *Planner) reallocate(run *history.Run, c model.Configuration, present, proposed sparklog.Allocator) backtest.Effect {
	logged := float64(run.Log.Workers(!p.job.OnNodes()))
	workers := min(logged, float64(c.ScaleOut))
	heldBefore, waitedBefore := run.Log.Allocate(present, workers, logged)
	heldAfter, waitedAfter := run.Log.Allocate(proposed, workers, logged)
	slowdown, _ := p.forecasts.Slowdown(run, c)
	heldLonger := workers * run.Log.Profile.RuntimeSeconds * max(0, slowdown-1) // the extra time on fewer workers keeps them all busy
	return backtest.Effect{Held: 1 - (heldBefore-heldAfter)/(heldBefore+heldLonger), Seconds: max(0, waitedAfter-waitedBefore)}
}

// waitsTooLong reports whether waiting for workers makes a stored run late, or a session's queries too slow.
func (p *Planner) waitsTooLong(r *Release, c model.Configuration) bool {
	return slices.ContainsFunc(p.tester.Replay(c), func(x backtest.Replayed) bool {
		wait := r.on(x.Run).Seconds
		if wait > 0 && x.High+params.WaitMargin*wait > x.Limit {
			return true
		}
		session := p.job.Latest.Log.Interactive && x.Run.Profiled()
		return session && x.Seconds-x.Unchanged+wait > (scaling.MaxSlowdown-1)*x.Run.Log.BusySeconds()
	})
}

// allocators returns the job's present policy, and the same with dynamic allocation but no minimum.
func (p *Planner) allocators(runs []*history.Run, c model.Configuration) (present, dynamic sparklog.Allocator) {
	j, v, perWorker := p.job, p.job.Latest.Log, p.executorsPerWorker()
	dynamic = sparklog.Allocator{Initial: float64(max(v.Instances, v.InitialExecutors)) / perWorker, StartSeconds: max(v.StartSeconds, params.ExecutorStartSeconds)}
	if j.OnNodes() || j.Platform().Managed() {
		dynamic.StartSeconds = params.MachineStartSeconds
	}
	if j.Platform().Managed() {
		dynamic.Initial = 0
	}
	if !p.hasShuffleService() || j.OnNodes() {
		longestWait := slices.Max(seq.Map(runs, func(r *history.Run) float64 { return r.Log.ShuffleWait }))
		dynamic.ShuffleTimeout = sparklog.ExecutorIdleSeconds * math.Ceil(max(1, params.WaitMargin*longestWait)/sparklog.ExecutorIdleSeconds)
	}
	present = dynamic
	present.Minimum = float64(c.ScaleOut)
	if v.Cluster.DynamicAllocation {
		present.Minimum = max(1, math.Ceil(float64(v.MinExecutors)/perWorker))
	}
	return present, dynamic
}

func (p *Planner) hasShuffleService() bool {
	if set := p.job.Latest.Log.ShuffleService; set != nil {
		return *set
	}
	return p.job.Platform().ShuffleService
}

func (p *Planner) executorsPerWorker() float64 {
	v := p.job.Latest.Log
	return calc.Ratio(float64(v.Cluster.MaxExecutors), float64(v.Workers(!p.job.OnNodes())))
}
