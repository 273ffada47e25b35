package trials

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/failure"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A crash within the first seconds is not recorded if the job may not have started. Its size may be beyond
// a quota, may not suit the program, or may have been unlucky. A study ends there only once a second trial agrees.

// mayHaveRejectedRanks reports whether a quick crash is the program's own, so that the model of failures must see it. A
// program checks its ranks first of all. The command is known to work, and no quota can have refused the size.
func (s *situation) mayHaveRejectedRanks(t *trial) bool {
	hasRanks := failure.HasRanks(model.FrameworkOf(s.state.GetSettings().GetWorkload().GetFramework()))
	hasWorked := slices.ContainsFunc(s.presentTrials(), func(other *trial) bool { return other.Outcome == model.OK })
	if !hasRanks || !hasWorked || t.wasRejected() {
		return false
	}
	gotItsSize := t.IsSlurmJob || s.Launcher.CountsRanks()
	return gotItsSize || !s.isTooLarge(t.Configuration, t.Configuration)
}

// quickCrashes returns a study's unrecorded crashes, smallest first.
func (s *situation) quickCrashes() []*trial {
	if !s.isStudy() {
		return nil
	}
	crashes := slices.DeleteFunc(slices.Clone(s.trials), func(t *trial) bool { return !t.crashedAtOnce() })
	slices.SortStableFunc(crashes, func(a, b *trial) int { return a.Configuration.ScaleOut - b.Configuration.ScaleOut })
	return crashes
}

// crashedAtOnce reports whether the trial's program was started, and failed too soon to be recorded.
func (t *trial) crashedAtOnce() bool { return t.refused && t.crashed() && !t.wasRejected() }

// wasRejected reports whether Slurm did not accept the trial's job.
func (t *trial) wasRejected() bool { return t.IsSlurmJob && t.ending.JobID == "" }

// mayBeException reports whether a trial is the smallest crash above all sizes that have run. It rules out no other size.
func (s *situation) mayBeException(t *trial) bool {
	above := slices.DeleteFunc(s.quickCrashes(), func(crash *trial) bool { return !s.isTooLarge(crash.Configuration, crash.Configuration) })
	return len(above) > 0 && above[0] == t
}

// repeatCrashes gives the sizes above a study's result that crashed a second trial, one at a time, if there is only one
// or if they may have crashed on each other's files. It returns what [Runner.fill] does.
func (r *Runner) repeatCrashes(ctx context.Context, end karasuv1.TrialsEnd) karasuv1.TrialsEnd {
	result := configuration(r.state.GetIncumbent().GetConfiguration())
	crashes := slices.DeleteFunc(r.quickCrashes(), func(t *trial) bool { return t.Configuration.ScaleOut < result.ScaleOut })
	mayRepeat := r.commandHasWorked() && !r.hasRepeatedCrash && r.begun() < r.Limits.Runs
	mayBeChance := len(crashes) == 1 || len(crashes) > 1 && r.Limits.Parallel > 1
	if !r.hasNoTrialLeft(end) || !mayRepeat || !mayBeChance {
		return end
	}
	r.hasRepeatedCrash, r.Limits.Parallel = true, 1
	for _, t := range crashes {
		t.refused = false
	}
	end = r.fill(ctx)
	if isRepeated := len(r.running) > 0; !isRepeated {
		for _, t := range crashes {
			t.refused = true
		}
		r.fail(r.refresh(ctx))
	}
	return end
}
