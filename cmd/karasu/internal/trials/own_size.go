package trials

import (
	"context"
	"slices"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// tryOwnSize makes a Slurm script's own size the next trial, if the job has only crashed so far and that size is
// a candidate. Its program may have a fixed number of ranks. The other suggestions are claimed, and then released.
func (r *Runner) tryOwnSize(ctx context.Context) error {
	if !r.needsOwnSize() {
		return nil
	}
	for range r.state.GetCandidates() {
		if len(r.running) > 0 || r.obstacle() != "" {
			break
		}
		var err error
		if suggested(r.state.GetNext()) == r.Launch.Launcher.Own {
			r.Note("every trial has failed, so the script's own size is next")
			err = r.startNext(ctx)
		} else {
			_, err = r.claim(ctx)
		}
		if err != nil {
			return err
		}
	}
	return r.releaseSkipped(ctx)
}

func (r *Runner) needsOwnSize() bool {
	own, steps := r.Launch.Launcher.Own, r.state.GetSteps()
	if !r.Launch.Launcher.Slurm || r.isStudy() || !r.isIdle() {
		return false
	}
	hasWorked := slices.ContainsFunc(steps, func(s *karasuv1.SearchStep) bool { return s.GetRun().GetOutcome() != karasuv1.Outcome_OUTCOME_FAILED })
	hasOnlyCrashed := len(steps) > 0 && !hasWorked && slices.ContainsFunc(r.trials, (*trial).crashed)
	isOpen := own.Validate() == nil && len(stepsOn(r.state, own)) == 0 && r.available(own)
	return hasOnlyCrashed && isOpen
}
