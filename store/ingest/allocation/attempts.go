package allocation

import (
	"time"

	"github.com/karasu-project/karasu/model"
)

// Slurm writes a row for each attempt of a job that it requeued or resized, and none covers the whole run.
// Equal IDs do not prove this: they recur after a wrap-around, on other clusters and in overlapping exports,
// and other schedulers give one ID to all runs of a recurring job.

// LongestRequeue is the wait after which a row with the same ID counts as another job.
const LongestRequeue = 30 * 24 * time.Hour

// Ending is how an attempt ended.
type Ending uint8

// The endings. An interrupted attempt is not a run.
const (
	Succeeded Ending = iota
	Failed
	Interrupted
)

// Attempt is a row of a job that ran.
type Attempt struct {
	// Start is a Unix time, or 0 if it is unknown.
	Start   int64
	Seconds float64
	Ending  Ending
}

// isSameRow reports whether two rows describe one attempt. It compares their starts, or their runtimes if either lacks a start.
func (a Attempt) isSameRow(b Attempt) bool {
	if (a.Ending == Interrupted) != (b.Ending == Interrupted) {
		return false
	}
	if a.Start == 0 || b.Start == 0 {
		return a.Seconds == b.Seconds
	}
	return a.Start == b.Start
}

func (a Attempt) isContinuedBy(next Attempt) bool {
	wait := float64(next.Start-a.Start) - a.Seconds
	// The rows of a resized job may share their start.
	follows := wait >= 0 || a.Ending == Interrupted
	return a.Ending != Succeeded && follows && wait <= LongestRequeue.Seconds()
}

// IsPartOfSlurmJob reports whether an attempt continues the one before it, or is continued by the next. all have its job's ID.
func (a Attempt) IsPartOfSlurmJob(all []Attempt) bool {
	if a.Start == 0 {
		return a.isOneOfSeveral(all, func(other Attempt) bool { return other.Ending == Succeeded })
	}
	var before, after Attempt
	for _, other := range all {
		switch {
		case other.Start == 0 || a.isSameRow(other):
		case other.Start > a.Start:
			if after.Start == 0 || other.Start < after.Start {
				after = other
			}
		case other.Start > before.Start, other.Start == before.Start && other.Ending != Interrupted:
			before = other
		}
	}
	return before.Start != 0 && before.isContinuedBy(a) || after.Start != 0 && a.isContinuedBy(after)
}

// IsPartOfJob is [Attempt.IsPartOfSlurmJob] for other schedulers, which retry only an interrupted attempt under its ID.
func (a Attempt) IsPartOfJob(all []Attempt) bool {
	return a.isOneOfSeveral(all, func(other Attempt) bool { return other.Ending != Interrupted })
}

// isOneOfSeveral disregards the order of attempts. An ID under which several are final names a recurring job.
func (a Attempt) isOneOfSeveral(all []Attempt, isFinal func(Attempt) bool) bool {
	hasOthers, hasFinal := false, isFinal(a)
	for _, other := range all {
		if a.isSameRow(other) {
			continue
		}
		if hasFinal && isFinal(other) {
			return false
		}
		hasOthers, hasFinal = true, hasFinal || isFinal(other)
	}
	return hasOthers
}

// AttemptOf returns the attempt that a run is.
func AttemptOf(r *model.Run) Attempt {
	a := Attempt{Seconds: r.RuntimeSeconds}
	if !r.Start.IsZero() {
		a.Start = r.Start.Unix()
	}
	if r.Outcome != model.OK {
		a.Ending = Failed
	}
	return a
}

// Interruption is an attempt of a dump that is not a run, because Slurm requeued, preempted or resized its job.
type Interruption struct {
	Job, JobID string
	Attempt
	// PeakBytes is as in [model.Use].
	PeakBytes float64
	// IsLast is true if it was cancelled or is still running. It then shows what its job needs, but no restart.
	IsLast bool
}
