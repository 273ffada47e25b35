package sparklog

import (
	"cmp"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
)

// demand is a period with a constant number of running tasks. On another size, where the last wave
// may be full, wide tasks are assumed. Their shuffle files are needed until keep.
type demand struct{ start, end, tasks, wide, keep float32 }

// demandOf estimates how many tasks ran at each time, and the longest that a shuffle waited for its reader.
func demandOf(e *model.Execution, slots float64, interactive bool) (out []demand, shuffleWait float64) {
	type change struct{ at, tasks, wide, keep float64 }
	var changes []change
	stages := slices.SortedStableFunc(slices.Values(e.Graph.Stages), func(a, b model.Stage) int { return cmp.Compare(a.StartSeconds, b.StartSeconds) })
	ended, needed := map[int]float64{}, map[int]float64{}
	for i := range stages {
		ended[stages[i].ID] = stages[i].EndSeconds
	}
	for i := len(stages) - 1; i >= 0; i-- {
		s := &stages[i]
		for _, parent := range s.Parents {
			// A session can recompute a shuffle that a much later query happens to reuse.
			if wait := s.StartSeconds - ended[parent]; !interactive || wait < params.IdleTimeoutSeconds {
				shuffleWait, needed[parent] = max(shuffleWait, wait), max(needed[parent], needed[s.ID], s.EndSeconds)
			}
		}
	}
	busyUntil := 0.0
	for i := range stages {
		s := &stages[i]
		from, tasks := s.StartSeconds, float64(s.Tasks)
		hold := func(running, until float64) {
			until = min(until, s.EndSeconds)
			if until > from && running > 0 {
				changes = append(changes, change{from, running, tasks, needed[s.ID]}, change{until, -running, -tasks, 0})
				from = until
			}
		}
		alone := from >= busyUntil && (i+1 == len(stages) || stages[i+1].StartSeconds >= s.EndSeconds)
		if alone && s.Finished > 1 && s.MaxTaskSeconds > 0 {
			// Full waves, a partial wave, then stragglers. Time that tasks do not explain goes first.
			mean, waves := (s.TaskSeconds-s.MaxTaskSeconds)/float64(s.Finished-1), math.Floor(tasks/slots)
			last := max(from+(math.Ceil(tasks/slots)+params.LastTaskDelay)*mean, s.EndSeconds-s.MaxTaskSeconds)
			if rest := tasks - waves*slots; rest > 0 {
				hold(min(waves, 1)*slots, last-mean)
				hold(rest, last)
			} else {
				hold(slots, last)
			}
			tasks = math.Ceil(params.StragglerShare * min(tasks, slots))
		}
		hold(min(tasks, slots), s.EndSeconds)
		busyUntil = max(busyUntil, s.EndSeconds)
	}
	slices.SortStableFunc(changes, func(a, b change) int { return cmp.Compare(a.at, b.at) })
	var now change
	for _, c := range changes {
		if c.at > now.at && now.tasks > 0 {
			out = append(out, demand{float32(now.at), float32(c.at), float32(min(now.tasks, slots)), float32(min(now.wide, slots)), float32(now.keep)})
		}
		now = change{c.at, now.tasks + c.tasks, now.wide + c.wide, max(now.keep, c.keep)}
	}
	return slices.Clip(out), shuffleWait
}

// Allocator is the policy of dynamic allocation, or of a platform's autoscaler.
type Allocator struct {
	Minimum, Initial float64
	// StartSeconds is the wait for a new worker. ShuffleTimeout is how long one is kept after its
	// shuffle files were last needed; 0 if a shuffle service holds them.
	StartSeconds, ShuffleTimeout float64
}

// Allocate replays a run's demand on at most a number of workers, of which it had logged. It
// returns the worker-seconds held within the logged runtime, and the time spent waiting for workers.
func (v *Log) Allocate(a Allocator, workers, logged float64) (held, waited float64) {
	type lease struct{ workers, until float64 }
	leases, now := []lease{{min(a.Initial, workers), ExecutorIdleSeconds}}, 0.0
	advance := func(to float64) (alive float64) {
		for {
			leases = slices.DeleteFunc(leases, func(l lease) bool { return l.until < now || l.until == now && now < to })
			next := to
			alive = min(a.Minimum, workers)
			for _, l := range leases {
				alive, next = max(alive, l.workers), min(next, l.until)
			}
			if now >= to {
				return alive
			}
			held, now = held+alive*(next-now), next
		}
	}
	for _, d := range v.demand {
		alive, tasks := advance(float64(d.start)), float64(d.tasks)
		if workers != logged {
			tasks = float64(d.wide)
		}
		// Spark spreads tasks over the executors that it has, so a few tasks keep as many busy.
		next := lease{max(min(workers, math.Ceil(tasks*logged/v.Profile.Slots)), min(tasks, alive)), float64(d.end) + ExecutorIdleSeconds}
		if next.workers > alive {
			wait := min(a.StartSeconds*(1-alive/next.workers), float64(d.end-d.start)*(next.workers/alive-1))
			held, waited = held+wait*next.workers, waited+wait
		}
		if v.Caches { // by default, an executor with cached data is never released
			next.until = math.Inf(1)
		} else if a.ShuffleTimeout > 0 && d.keep > d.end {
			next.until = float64(d.keep) + a.ShuffleTimeout
		}
		leases = append(slices.DeleteFunc(leases, func(l lease) bool { return l.workers <= next.workers && l.until <= next.until }), next)
	}
	advance(v.Profile.RuntimeSeconds)
	return held, waited
}

// PausesBeyond returns the time that a run was idle beyond a limit per pause.
func (v *Log) PausesBeyond(limit float64) (seconds float64) {
	last := 0.0
	for _, d := range v.demand {
		seconds, last = seconds+max(0, float64(d.start)-last-limit), float64(d.end)
	}
	return seconds + max(0, v.Profile.RuntimeSeconds-last-limit)
}

// PeakWorkers returns the number of executors, or of their hosts, that the run's tasks filled.
func (v *Log) PeakWorkers(executors bool) int {
	peak := slices.MaxFunc(v.demand, func(a, b demand) int { return cmp.Compare(a.tasks, b.tasks) })
	return int(math.Ceil(float64(peak.tasks) * float64(v.Workers(executors)) / v.Profile.Slots))
}

// HasDemand reports whether the run's use of executors over time can be replayed.
func (v *Log) HasDemand() bool { return len(v.demand) > 0 }
