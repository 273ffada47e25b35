package facts

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// TwoWorkloads is the obstacle of a program that serves several workloads under one name.
const TwoWorkloads finding.Kind = "two-workloads"

// excludeUnrelated excludes the completed runs on other sizes that did other work than [Job.Latest].
// Their runtime says nothing about what that size would do to it.
func (j *Job) excludeUnrelated(runs []*history.Run) {
	if j.Latest.Log == nil {
		return
	}
	logged := calc.Filter(history.Completed(j.Window), func(r *history.Run) bool { return r.Logged() && !r.Chosen && !r.Trial })
	var unrelated func(model.Configuration) bool
	if j.Latest.Log.Interactive {
		unrelated = j.unrelatedSessions(logged)
	} else {
		j.otherWorkload = otherWorkload(logged)
		unrelated = func(c model.Configuration) bool {
			return slices.ContainsFunc(j.otherWorkload, func(r *history.Run) bool { return r.Configuration == c })
		}
	}
	history.Exclude(history.Unrelated, calc.Filter(history.Completed(runs), func(r *history.Run) bool {
		return r.Configuration != j.Current() && !r.Chosen && !r.Trial && unrelated(r.Configuration)
	})...)
}

// unrelatedSessions returns a test for the sizes whose sessions cannot be compared with those on the
// current one. Each session does its own work, so that takes several of them, and a common user.
func (j *Job) unrelatedSessions(logged []*history.Run) func(model.Configuration) bool {
	on := map[model.Configuration][]*history.Run{}
	for _, r := range logged {
		on[r.Configuration] = append(on[r.Configuration], r)
	}
	related := map[model.Configuration]bool{j.History.Baseline: true}
	for c, sessions := range on {
		related[c] = related[c] || ComparableSessions(sessions, on[j.Current()])
	}
	return func(c model.Configuration) bool { return !related[c] }
}

// ComparableSessions reports whether two groups of sessions are large enough to compare, and have a common user.
func ComparableSessions(a, b []*history.Run) bool {
	users := map[string]bool{}
	for _, r := range calc.Filter(a, (*history.Run).Logged) {
		users[r.Log.Trace.User] = true
	}
	common := slices.ContainsFunc(b, func(r *history.Run) bool { return r.Logged() && users[r.Log.Trace.User] })
	return common && min(len(a), len(b)) >= params.MinComparedSessions
}

func requested(r *history.Run) model.Configuration {
	return model.Configuration{MachineType: r.Configuration.MachineType, ScaleOut: r.RequestedWorkers()}
}

// otherWorkload returns those of the chronological, logged runs that alternate with the latest one's
// on another requested size, and do several times more or less work.
func otherWorkload(runs []*history.Run) (out []*history.Run) {
	if len(runs) == 0 {
		return nil
	}
	own, on := requested(runs[len(runs)-1]), map[model.Configuration][]*history.Run{}
	for _, r := range runs {
		on[requested(r)] = append(on[requested(r)], r)
	}
	separate := map[model.Configuration]bool{}
	for size, others := range on {
		separate[size] = size != own && unlikeWork(on[own], others) && alternates(runs, own, size)
	}
	return calc.Filter(runs, func(r *history.Run) bool { return separate[requested(r)] })
}

// unlikeWork reports whether two groups of runs differ severalfold in task time. If the smaller size
// has more of it for the same input, that is the effect of the size, such as spill.
func unlikeWork(a, b []*history.Run) bool {
	ratio := func(of func(*history.Run) float64) float64 { return calc.Ratio(calc.Median(a, of), calc.Median(b, of)) }
	work, input := ratio(taskSeconds), ratio((*history.Run).Input)
	cores := ratio(func(r *history.Run) float64 { return float64(r.Log.Cluster.MaxExecutors * r.Log.Cluster.ExecutorCores) })
	if work < 1 {
		work, input, cores = 1/work, 1/input, 1/cores
	}
	return work >= params.UnlikeWork && (cores > 1 || input >= params.SimilarInput)
}

func taskSeconds(r *history.Run) float64 { return r.Log.TaskSeconds }

// alternates reports whether a size keeps taking turns with that of the latest run, unlike a
// rollback or an occasional backfill.
func alternates(runs []*history.Run, own, other model.Configuration) bool {
	both := calc.Filter(runs, func(r *history.Run) bool { return requested(r) == own || requested(r) == other })
	var turns []*history.Run // the last run of each of its turns
	for i, r := range both[:len(both)-1] {
		if requested(r) == other && requested(both[i+1]) == own {
			turns = append(turns, r)
		}
	}
	others := calc.Count(both, func(r *history.Run) bool { return requested(r) == other })
	frequent := float64(min(others, len(both)-others)) >= params.MinWorkloadShare*float64(len(both))
	if len(turns) < params.MixedJobRuns && !(len(turns) > 1 && frequent) {
		return false
	}
	first, last := turns[0].Start, turns[len(turns)-1].Start
	interval := last.Sub(first).Seconds() / float64(len(turns)-1)
	return both[len(both)-1].Start.Sub(last).Seconds() <= params.MissedTurns*interval
}

func (j *Job) twoWorkloads() Obstacle {
	other := j.otherWorkload[len(j.otherWorkload)-1]
	return Obstacle{TwoWorkloads, fmt.Sprintf("the job's runs alternate between two workloads, with %s of task time on %s and %s on %s",
		finding.Seconds(taskSeconds(j.Latest)), j.Current(), finding.Seconds(taskSeconds(other)), other.Configuration)}
}
