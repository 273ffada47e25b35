package sparklog

import (
	"cmp"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// Pool is the workers that a replay may use.
type Pool struct {
	// Workers is their maximum. Each runs Executors executors, which start and end together.
	Workers, Executors int
	// StartSeconds is the wait for a new worker.
	StartSeconds float64
}

func (v *Log) readDemand(e *model.Execution) {
	v.longPauses = longPauses(e)
	maxReuse := math.Inf(1)
	if v.Interactive { // a session can recompute a shuffle that a much later query happens to reuse
		maxReuse = params.IdleTimeoutSeconds
	}
	if d, err := scaling.NewDemand(e, maxReuse); err == nil && v.Profile.Slots <= params.MaxReplayedSlots {
		v.demand = d
	}
	for _, x := range e.Executors {
		v.arrivals = append(v.arrivals, x.AddedSeconds)
	}
	slices.Sort(v.arrivals)
	v.arrivals = slices.Clone(v.arrivals[:min(len(v.arrivals), e.Cluster.MaxExecutors)])
	if len(v.arrivals) == 0 {
		return
	}
	v.StartSeconds = v.arrivals[0]
	if a := v.Allocator; a.Dynamic && max(a.Minimum, a.Initial) == 0 { // the first stage requested it
		first := slices.MinFunc(e.Graph.Stages, byStart)
		v.StartSeconds = max(0, v.arrivals[0]-first.StartSeconds)
	}
}

func byStart(a, b model.Stage) int { return cmp.Compare(a.StartSeconds, b.StartSeconds) }

// HasDemand reports whether the run's use of executors over time can be replayed.
func (v *Log) HasDemand() bool { return v.demand != nil && v.Cluster.MaxExecutors > 0 }

// Allocate replays the run under an allocator. The result counts workers. The log must have a demand.
func (v *Log) Allocate(a Allocator, pool Pool) scaling.Usage {
	type key struct {
		Allocator
		Pool
	}
	if usage, known := v.replays.Load(key{a, pool}); known {
		return usage.(scaling.Usage)
	}
	workers := func(executors int) int { return (executors + pool.Executors - 1) / pool.Executors }
	policy := scaling.Allocation{
		Minimum: workers(a.Minimum), Initial: workers(a.Initial), Maximum: pool.Workers, Ratio: a.Ratio,
		Slots:        int(math.Round(v.Profile.Slots / float64(v.Cluster.MaxExecutors) * float64(pool.Executors))),
		StartSeconds: pool.StartSeconds, Ramp: a.Ramp, IdleTimeout: a.IdleTimeout, CacheTimeout: a.CacheTimeout,
		TracksShuffles: a.TracksShuffles, ShuffleTimeout: a.ShuffleTimeout, ShorterTimeoutWins: v.ShorterTimeoutWins(),
	}
	if !a.Dynamic {
		policy.Minimum = pool.Workers
	}
	// Later executors of a dynamic run came on request, so their times do not apply.
	initial := len(v.arrivals)
	if logged := v.Allocator; logged.Dynamic {
		initial = min(initial, max(logged.Minimum, logged.Initial))
	}
	for i := 0; i < initial; i += pool.Executors {
		policy.Arrivals = append(policy.Arrivals, v.arrivals[i])
	}
	usage := v.demand.Replay(policy)
	v.replays.Store(key{a, pool}, usage)
	return usage
}

// ShorterTimeoutWins reports whether a shuffle timeout may also end executors with cached data. Spark
// 3.5 is the first line of releases in which it never does (SPARK-43398).
func (v *Log) ShorterTimeoutWins() bool { return v.Version < 3.05 }

// ExecutorSeconds returns the logged sum of the executors' lifetimes.
func (v *Log) ExecutorSeconds() float64 {
	return v.Cluster.CoreSeconds / float64(max(1, v.Cluster.ExecutorCores))
}

// Reproduces reports whether a replay by executors has about the logged runtime and executor time.
func (v *Log) Reproduces(u scaling.Usage) bool {
	near := func(replayed, logged float64) bool { return math.Abs(replayed-logged) <= params.ReplayTolerance*logged }
	return near(u.Seconds, v.Profile.RuntimeSeconds) && near(u.ExecutorSeconds, v.ExecutorSeconds())
}

// longPauses returns the periods without a stage that an idle timeout would cut short, in seconds.
func longPauses(e *model.Execution) (pauses []float64) {
	busyUntil := 0.0
	pauseUntil := func(at float64) {
		if at-busyUntil > params.IdleTimeoutSeconds {
			pauses = append(pauses, at-busyUntil)
		}
	}
	for _, s := range slices.SortedFunc(slices.Values(e.Graph.Stages), byStart) {
		pauseUntil(s.StartSeconds)
		busyUntil = max(busyUntil, s.EndSeconds)
	}
	pauseUntil(e.RuntimeSeconds())
	return pauses
}

// PausesBeyond returns the time that a run was idle beyond a limit per pause, which is at least
// [params.IdleTimeoutSeconds].
func (v *Log) PausesBeyond(limit float64) (seconds float64) {
	for _, pause := range v.longPauses {
		seconds += max(0, pause-limit)
	}
	return seconds
}
