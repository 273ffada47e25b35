package policy

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/sizing/backtest"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/rules"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
)

// shuffleKeeper is what keeps shuffle files when their executors are idle.
type shuffleKeeper int

const (
	// byTracking keeps the executors themselves.
	byTracking shuffleKeeper = iota
	byService
	// byRemoteService is Celeborn or Uniffle.
	byRemoteService
	// byPlatform keeps the workers by rules of its own, which have no settings.
	byPlatform
	// byOwnMeans is whatever lets the job run under dynamic allocation without tracking, such as migration.
	byOwnMeans
)

// autoscaler predicts changes to a job's allocation policy. It first replays the job's runs under their own.
type autoscaler struct {
	*Planner
	latest *sparklog.Log
	// runs are those of the current size and policy whose tasks can be replayed.
	runs   []*history.Run
	keeper shuffleKeeper
}

// newAutoscaler returns nil if the job cannot autoscale, or nothing shows what that would do. Spark rejects
// barrier stages under dynamic allocation, and a busy queue may not return executors.
func (p *Planner) newAutoscaler(runs []*history.Run) *autoscaler {
	s := &autoscaler{Planner: p, latest: p.job.Latest.Log}
	s.keeper = s.shuffleKeeper()
	s.runs = calc.Filter(runs, func(r *history.Run) bool { return r.Log.HasDemand() && r.Log.Allocator == s.latest.Allocator })
	elastic := calc.All(runs, func(r *history.Run) bool { return r.Log.BarrierTasks == 0 && !r.Log.GrantedLess() })
	// Executors that tasks keep busy cannot be released, which spares most jobs the replay.
	idles := slices.ContainsFunc(s.runs, func(r *history.Run) bool { return r.Log.IdleShare != nil && *r.Log.IdleShare >= scaling.MinSaving })
	if !elastic || !idles || s.latest.MixedExecutors || !slices.ContainsFunc(s.runs, p.job.Similar) || !s.keepsShuffleFiles() {
		return nil
	}
	return s
}

func (s *autoscaler) shuffleKeeper() shuffleKeeper {
	v, platform := s.latest, s.job.Platform()
	service := platform.ShuffleService && v.Cluster.Manager == "yarn"
	if v.Shuffle.Service != nil {
		service = *v.Shuffle.Service
	}
	switch {
	case platform.Managed() || platform.KeepsShuffleFiles:
		return byPlatform
	case v.Shuffle.Remote && v.Version >= 3.05:
		return byRemoteService
	case service:
		return byService
	case v.Allocator.Dynamic && !v.Allocator.TracksShuffles:
		return byOwnMeans
	}
	return byTracking
}

// keepsShuffleFiles reports whether releasing executors is safe for their shuffle files and cached data.
func (s *autoscaler) keepsShuffleFiles() bool {
	v := s.latest
	if s.keeper != byTracking {
		return true
	}
	ownTimeoutDropsCaches := s.timeoutDropsCaches() && !math.IsInf(v.Allocator.ShuffleTimeout, 1)
	// Before Spark 3.5, a remote shuffle service needs a patched Spark, which only a dynamic run shows.
	needsPatch := v.Shuffle.Remote && !v.Allocator.Dynamic
	return v.Version >= 3 && !ownTimeoutDropsCaches && !needsPatch
}

func (s *autoscaler) anyRun(has func(*sparklog.Log) bool) bool {
	return has(s.latest) || slices.ContainsFunc(s.runs, func(r *history.Run) bool { return has(r.Log) })
}

func (s *autoscaler) caches() bool { return s.anyRun(func(v *sparklog.Log) bool { return v.Caches }) }

// timeoutDropsCaches reports whether a shuffle timeout would also end executors that hold the program's cached data.
func (s *autoscaler) timeoutDropsCaches() bool { return s.latest.ShorterTimeoutWins() && s.caches() }

// present returns the job's policy, with what its platform decides in place of Spark's properties.
func (s *autoscaler) present() sparklog.Allocator {
	a := s.latest.Allocator
	switch s.keeper {
	case byService:
		a.TracksShuffles = false
	case byPlatform:
		a.TracksShuffles, a.ShuffleTimeout = !s.caches() || !s.latest.ShorterTimeoutWins(), a.IdleTimeout
	}
	if s.job.Platform().Managed() {
		a.Minimum, a.Initial = max(a.Minimum, 1), 0
		if !s.caches() {
			a.CacheTimeout = a.IdleTimeout
		}
	}
	return a
}

// proposed returns dynamic allocation with at most a minimum of workers, and the shortest safe timeouts.
func (s *autoscaler) proposed(minimum int) sparklog.Allocator {
	present := s.present()
	a := present
	a.Dynamic, a.Minimum = true, minimum*s.executorsPerWorker()
	if present.Dynamic {
		a.Minimum = min(a.Minimum, present.Minimum)
	}
	if s.job.Platform().Managed() {
		return a
	}
	a.IdleTimeout = min(a.IdleTimeout, sparklog.ExecutorIdleSeconds)
	switch s.keeper {
	case byRemoteService:
		a.TracksShuffles = false
	case byPlatform:
		a.ShuffleTimeout = a.IdleTimeout
	case byTracking:
		a.TracksShuffles, a.ShuffleTimeout = true, s.shuffleTimeout(present)
	}
	a.CacheTimeout = min(a.CacheTimeout, s.cacheTimeout(a))
	return a
}

// cacheTimeout returns the shortest safe timeout for executors with cached blocks. The program's own
// cache may be a local checkpoint, whose loss fails the job, so only Delta Lake's is given up.
func (s *autoscaler) cacheTimeout(a sparklog.Allocator) float64 {
	if s.caches() || !s.anyRun(func(v *sparklog.Log) bool { return v.CachesMetadata }) {
		return math.Inf(1)
	}
	cutsShuffleTimeout := s.keeper == byTracking && s.latest.ShorterTimeoutWins() && !math.IsInf(a.ShuffleTimeout, 1)
	if cutsShuffleTimeout {
		return max(a.ShuffleTimeout, sparklog.ExecutorIdleSeconds)
	}
	return sparklog.ExecutorIdleSeconds
}

// shuffleTimeout returns a timeout that outlasts the longest wait of shuffle files for their reader.
func (s *autoscaler) shuffleTimeout(present sparklog.Allocator) float64 {
	shuffles := s.anyRun(func(v *sparklog.Log) bool { return v.Shuffle.Written })
	if !shuffles || s.timeoutDropsCaches() {
		return present.ShuffleTimeout
	}
	wait := slices.Max(calc.Map(s.runs, func(r *history.Run) float64 { return s.replay(r, present, s.job.Current()).ShuffleWait }))
	timeout := sparklog.ExecutorIdleSeconds * math.Ceil(max(1, params.WaitMargin*wait)/sparklog.ExecutorIdleSeconds)
	if present.Dynamic {
		return min(timeout, present.ShuffleTimeout)
	}
	return timeout
}

func (s *autoscaler) executorsPerWorker() int {
	v := s.latest
	return max(1, int(math.Round(float64(v.Cluster.MaxExecutors)/float64(max(1, v.Workers(!s.job.OnNodes()))))))
}

// replay returns a run's use of the workers that are billed, under a policy and on at most a size.
func (s *autoscaler) replay(r *history.Run, a sparklog.Allocator, c model.Configuration) scaling.Usage {
	onNodes := s.job.OnNodes()
	pool := sparklog.Pool{Workers: min(r.Log.Workers(!onNodes), c.ScaleOut), Executors: s.executorsPerWorker(), StartSeconds: s.startSeconds(r.Log)}
	if onNodes && s.keeper == byService { // the node serves the files, so it must stay
		a.TracksShuffles, a.ShuffleTimeout = !s.timeoutDropsCaches(), a.IdleTimeout
	}
	return r.Log.Allocate(a, pool)
}

// startSeconds returns a cautious wait for a new worker.
func (s *autoscaler) startSeconds(v *sparklog.Log) float64 {
	if s.job.OnNodes() || s.job.Platform().Managed() {
		return params.MachineStartSeconds
	}
	return max(v.StartSeconds, params.ExecutorStartSeconds)
}

// reproduce replays a run's executors under its own policy, and reports whether that matches its log.
// A log shows neither how long later workers took to start, nor whether a platform kept them for
// their shuffle files, so each alternative is tried.
func (s *autoscaler) reproduce(r *history.Run) (u scaling.Usage, matches bool) {
	v, policies := r.Log, []sparklog.Allocator{s.present()}
	if untracked := s.present(); s.keeper == byPlatform {
		untracked.TracksShuffles = false
		policies = append(policies, untracked)
	}
	for _, a := range policies {
		for _, start := range []float64{s.startSeconds(v), v.StartSeconds} {
			u = v.Allocate(a, sparklog.Pool{Workers: v.Cluster.MaxExecutors, Executors: 1, StartSeconds: start})
			if v.Reproduces(u) {
				return u, true
			}
		}
	}
	return u, false
}

// unexplained returns the latest typical run that the replay does not reproduce, unless it reproduces most.
func (s *autoscaler) unexplained() *history.Run {
	typical := s.typical(s.runs)
	missed := calc.Filter(typical, func(r *history.Run) bool {
		_, matches := s.reproduce(r)
		return !matches
	})
	if 2*len(missed) < len(typical) {
		return nil
	}
	return missed[len(missed)-1]
}

// doubt returns the change that could free the executors of an unexplained run, without an amount. It
// returns nil if the change has no effect, or the run held hardly more than it would.
func (s *autoscaler) doubt(r *history.Run) *finding.Finding {
	now, v := s.job.Current(), r.Log
	proposed := s.proposed(s.job.Platform().MinWorkers(now))
	replayed, _ := s.reproduce(r)
	before, after := s.replay(r, s.present(), now), s.replay(r, proposed, now)
	takesEffect := after.ExecutorSeconds < (1-params.MinReleaseLead)*before.ExecutorSeconds
	// A replay that is too short makes any policy look better than the log.
	held := after.ExecutorSeconds * float64(s.executorsPerWorker()) * max(1, v.Profile.RuntimeSeconds/replayed.Seconds)
	if !takesEffect || held > (1-scaling.MinSaving)*v.ExecutorSeconds() {
		return nil
	}
	f := finding.New(finding.ReplayDoubt, replayed.Seconds, replayed.ExecutorSeconds, v.Profile.RuntimeSeconds, v.ExecutorSeconds())
	if s.job.Platform().Managed() {
		return new(f.With("To try it: " + s.platformAutoscaling(proposed, now)))
	}
	return new(f.With("To try it:", s.settings(proposed, now)...))
}

// upTo returns dynamic allocation up to a size, with the lowest minimum that keeps the job in time.
func (s *autoscaler) upTo(c model.Configuration) (_ Advice, found bool) {
	j, platform, present := s.job, s.job.Platform(), s.present()
	peak := slices.Max(calc.Map(s.runs, func(r *history.Run) int { return s.replay(r, present, j.Current()).Filled }))
	used := cluster.Resized(c, min(c.ScaleOut, peak))
	// A job that never fills its workers needs fewer. Autoscaling must not get there without the guards on size.
	objection := s.rules.Check(used, rules.Veto, rules.Caution)
	if used != c && objection != nil && objection.Rule != rules.Evidence {
		return Advice{}, false
	}
	minimumIsFixed := platform.Managed() && platform.Minimum == ""
	for _, minimum := range []int{1, c.ScaleOut / 4, c.ScaleOut / 2} {
		proposed := s.proposed(max(minimum, platform.MinWorkers(j.Current())))
		if proposed == present || minimum > 1 && minimumIsFixed {
			continue
		}
		r := s.measure(s.runs, func(run *history.Run) backtest.Effect {
			before, after := s.replay(run, present, c), s.replay(run, proposed, c)
			return backtest.Effect{Held: after.ExecutorSeconds / before.ExecutorSeconds, Seconds: max(0, after.Seconds-before.Seconds)}
		})
		if r.Typical.Held*s.forecasts.Held(c) > (1-scaling.MinSaving)*float64(used.ScaleOut) || r.Typical.Held > 1-params.MinReleaseLead {
			break // a higher minimum saves even less
		}
		if !s.waitsTooLong(r, c) {
			return s.describe(r, proposed, c), true
		}
	}
	return Advice{}, false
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
