package slurm

import (
	"context"
	"strings"
	"time"
)

// IsDeferred reports whether a pending job waits for what its user has asked for, and not for nodes.
func (s Status) IsDeferred() bool {
	return s.Reason == "BeginTime" || s.Reason == "Dependency" || strings.HasPrefix(s.Reason, "JobHeld")
}

// EstimatedStart returns when the scheduler expects a pending job to start. There is no estimate before backfill has
// considered the job, beyond its window, or if Slurm does not answer.
func (j *Job) EstimatedStart(ctx context.Context) (_ time.Time, isEstimated bool) {
	lines, err := j.squeue(ctx, "--jobs="+j.ID, "--Format=StartTime:|")
	if err != nil || len(lines) == 0 {
		return time.Time{}, false
	}
	start, err := time.ParseInLocation(timeLayout, strings.TrimSuffix(lines[0], "|"), time.Local)
	return start, err == nil
}
