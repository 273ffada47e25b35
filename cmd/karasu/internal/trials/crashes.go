package trials

import (
	"context"
	"slices"
)

// A crash within the first seconds is not recorded, since the job may not have started. Its size may be beyond
// a quota, may not suit the program, or may have been unlucky. A study ends there only once a second trial agrees.

// crashesAbove returns a study's unrecorded crashes on sizes above all that have run.
func (r *Runner) crashesAbove() []*trial {
	if !r.isStudy() || !r.commandHasWorked() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(r.trials), func(t *trial) bool {
		crashedAtOnce := t.refused && t.crashed() && !t.wasRejected()
		return !crashedAtOnce || !r.isTooLarge(t.Configuration, t.Configuration)
	})
}

// wasRejected reports whether Slurm did not accept the trial's job.
func (t *trial) wasRejected() bool { return t.OnSlurm() && t.ending.JobID == "" }

// mayBeException reports whether a trial is the smallest of those crashes, which rules out no other size.
func (r *Runner) mayBeException(t *trial) bool {
	crashes := r.crashesAbove()
	isSmaller := func(other *trial) bool { return other.Configuration.ScaleOut < t.Configuration.ScaleOut }
	return slices.Contains(crashes, t) && !slices.ContainsFunc(crashes, isSmaller)
}

// repeatOnlyCrash gives a size a second trial if a study would end because of its crash alone. It
// returns what [Runner.fill] does.
func (r *Runner) repeatOnlyCrash(ctx context.Context, end End) End {
	crashes := r.crashesAbove()
	hasNoTrialLeft := (end == Concluded || end == Blocked) && len(r.running) == 0 && r.failure == nil
	if !hasNoTrialLeft || len(crashes) != 1 || r.hasRepeatedCrash || r.begun() >= r.Limits.Runs {
		return end
	}
	r.hasRepeatedCrash, crashes[0].refused = true, false
	r.fail(r.releaseSkipped(ctx))
	end = r.fill(ctx)
	if isRepeated := len(r.running) > 0; !isRepeated {
		crashes[0].refused = true
	}
	return end
}
