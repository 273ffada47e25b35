package facts

import (
	"slices"

	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// Obstacle is why a job has no size to change. The zero value is none.
type Obstacle struct {
	Kind finding.Kind
	// Reason is a clause for users.
	Reason string
}

// LostEvents is the obstacle of a job whose latest log lacks part of its work.
const LostEvents finding.Kind = "lost-events"

// OnlyMeasured is the obstacle of a job for which [Job.IsOnlyMeasured] is true.
const OnlyMeasured finding.Kind = "only-measured"

// Exists reports whether there is an obstacle.
func (o Obstacle) Exists() bool { return o.Kind != "" }

// Finding returns the obstacle as the reason to give no advice.
func (o Obstacle) Finding() finding.Finding {
	if o.Kind == TwoWorkloads {
		return finding.New(o.Kind).With("No advice: " + o.Reason + ". Give each its own spark.app.name or spark.karasu.job.")
	}
	if o.Kind == OnlyMeasured {
		return finding.New(o.Kind).With(finding.Sentence(o.Reason))
	}
	if o.Kind == LostEvents {
		return finding.New(o.Kind).With("Events are missing from the latest log, so busy executors would look idle. If the driver reports dropped events, raise spark.scheduler.listenerbus.eventqueue.capacity.")
	}
	return finding.New(o.Kind)
}

// ObstacleOf returns the [Job.Obstacle] of a history without fitting a model to it.
func ObstacleOf(h history.History) Obstacle {
	j := &Job{History: h}
	j.selectRuns(j.copyRuns())
	j.mixed = j.findMixed
	return j.Obstacle()
}

// Obstacle returns why the job has no size to change.
func (j *Job) Obstacle() Obstacle {
	switch v := j.Latest.Log; {
	case j.IsOnlyMeasured():
		return Obstacle{OnlyMeasured, "the job has had no search, so it runs as it is written; to have it sized, use karasu search run"}
	case v == nil:
	case j.mixed():
		return Obstacle{finding.MixedJob, "the job mixes different programs or environments; see karasu jobs split"}
	case len(j.otherWorkload) > 0:
		return j.twoWorkloads()
	case v.Local():
		return Obstacle{finding.Local, "the job runs in local mode, which has no executors to resize"}
	case v.Streaming:
		return Obstacle{finding.Streaming, "a streaming job's runtime does not show whether it has enough executors"}
	case v.Truncated:
		return Obstacle{finding.LogTruncated, "the job's log has more stages or executors than Karasu stores"}
	case v.MixedExecutors && (v.UnitExecutors == 0 || j.History.Baseline.ScaleOut > 0):
		return Obstacle{finding.MixedExecutors, "the job uses executors of different sizes"}
	case v.LostEvents && !j.History.IsTuning() && !j.Latest.Trial: // tuning and searches measure each size
		return Obstacle{LostEvents, "events are missing from the job's latest log"}
	}
	return Obstacle{}
}

// IsOnlyMeasured reports whether the job's present size is merely what Slurm allocated to its script. Only a search learns
// how that script requests other sizes: twice its CPUs could mean twice the threads, or two copies of its program.
func (j *Job) IsOnlyMeasured() bool {
	isLaterTrial := func(r *history.Run) bool { return r.Trial && r.Start.After(j.Latest.Start) }
	return job.IsAllocation(j.Latest.Origin) && !j.hasSearch() && !slices.ContainsFunc(j.History.Runs, isLaterTrial)
}

func (j *Job) hasSearch() bool { return j.IsSearched || j.History.Search.Size.ScaleOut > 0 }

// Mixed reports whether the history holds another program or environment beside that of the latest
// run: among the recent runs, or repeatedly since that one began. No size is right for both. The
// user may join them by a rule, as long as they do about as much work. One program may also
// alternate between two workloads.
func (j *Job) Mixed() bool { return len(j.otherWorkload) > 0 || j.mixed() }

func (j *Job) findMixed() bool {
	traces := calc.Map(calc.Filter(j.Window, (*history.Run).Logged), func(r *history.Run) job.Trace { return r.Log.Trace })
	variants := job.Separate(traces)
	if len(variants) < 2 {
		return false
	}
	lastRun := func(v *job.Variant) int { return v.Runs[len(v.Runs)-1] }
	latest := slices.MaxFunc(variants, func(a, b *job.Variant) int { return lastRun(a) - lastRun(b) })
	return slices.ContainsFunc(variants, func(v *job.Variant) bool {
		joinedByUser := !j.Latest.AutoNamed && v.Alike(latest)
		recent := lastRun(v) >= len(traces)-params.RecentRuns
		alongside := calc.Count(v.Runs, func(i int) bool { return i > latest.Runs[0] }) >= params.MixedJobRuns
		return v != latest && !joinedByUser && (recent || alongside)
	})
}
