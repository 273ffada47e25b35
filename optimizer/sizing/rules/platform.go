package rules

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
)

// platform rules out what the platform cannot run, and any change of a job that has no size to change.
func (k *Checker) platform(c model.Configuration) string {
	j := k.job
	switch minimum := j.Platform().MinWorkers(c); {
	case c == j.Own():
		return ""
	case c.ScaleOut < minimum:
		return fmt.Sprintf("%s needs at least %d workers", j.Latest.Workload.Infrastructure, minimum)
	case c.ScaleOut == 1 && j.DriverNeedsNode(c):
		return "the driver and an executor do not fit on one worker"
	}
	return cmp.Or(j.WhyImpossible(c), j.Obstacle().Reason)
}

// barrier keeps a slot for each task of a barrier stage. With fewer, Spark fails the job.
func (k *Checker) barrier(c model.Configuration) string {
	if !k.job.Shrinks(c) {
		return ""
	}
	for _, r := range k.job.Window {
		v := r.Log
		if v == nil || v.BarrierTasks == 0 {
			continue
		}
		slots := math.Round(k.job.Executors(r, c) * float64(v.Cluster.ExecutorCores) * v.SlotsPerCore)
		if slots < float64(v.BarrierTasks) {
			return fmt.Sprintf("a barrier stage needs %d task slots at once", v.BarrierTasks)
		}
	}
	return ""
}

// disk keeps capacity for shuffle files, where the executors' disks are known.
func (k *Checker) disk(c model.Configuration) string {
	j, p := k.job, k.job.Platform()
	if !p.KnowsDisk() || !j.Shrinks(c) {
		return ""
	}
	for _, r := range j.Window {
		v := r.Log
		if v == nil || j.BeyondGoal(r) {
			continue
		}
		perExecutor := cmp.Or(v.DiskBytes, params.GiB*(p.DiskGiB+p.DiskGiBPerCore*float64(v.Cluster.ExecutorCores)))
		before, after := float64(v.Cluster.MaxExecutors), j.Executors(r, c)
		written := v.ShuffleBytes
		if written > perExecutor*before { // Spark must have deleted some on the way
			written = v.StageDiskBytes
		}
		needed := params.DiskMargin * written * calc.Ratio(j.InputBytes, r.Input())
		if after < before && needed > after*perExecutor {
			return fmt.Sprintf("%s wrote %.0f GiB to disk, and each executor has %.0f GiB; that needs %s", r.Name(), written/params.GiB, perExecutor/params.GiB, p.DiskSetting)
		}
	}
	return ""
}

// session judges a session or server by its busy time, since pauses hide slow queries.
func (k *Checker) session(c model.Configuration) string {
	if k.job.Latest.Log.Kind() != sparklog.KindSession || !k.forecasts.HasStages() || c == k.job.Own() {
		return ""
	}
	if factor := k.forecasts.BusySlowdown(c); factor > scaling.MaxSlowdown {
		return fmt.Sprintf("the session's queries would take %.1f times as long", factor)
	}
	return ""
}

// unconfirmed covers commands that may ignore the size they are given. Without a log, the only
// evidence that they apply it is a runtime that responds. Trials end at a quarter of the baseline.
func (k *Checker) unconfirmed(c model.Configuration) string {
	j := k.job
	if !j.Latest.Unconfirmed || c == j.Own() {
		return ""
	}
	ignored, ownSeconds := false, k.forecasts.Of(j.Own()).Seconds
	for _, tried := range j.TriedSizes {
		runs := calc.Filter(j.On(tried), func(r *history.Run) bool { return r.Chosen })
		if len(runs) == 0 {
			continue
		}
		responded := calc.LogDistance(k.forecasts.Of(tried).Seconds, ownSeconds) > max(params.MinResponse, params.ResponseSDs*j.Noise())
		confirmed := slices.ContainsFunc(runs, func(r *history.Run) bool { return !r.Unconfirmed })
		if responded || confirmed {
			return ""
		}
		ignored = ignored || tried.ScaleOut <= c.ScaleOut || tried.ScaleOut*scaling.MaxFactor <= j.Own().ScaleOut
	}
	if ignored {
		return "nothing shows that the command applies the size; pass it with {nodes}, or import the job's logs"
	}
	return ""
}
