package trials

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/cmd/karasu/internal/short"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
)

// A short trial is launched, followed and recorded like any other. It only runs a stand-in for the job's
// script, and states the runtime that its speed implies.

// speedless is the kind of a short trial whose progress gives no speed.
const speedless wrapper.EndingKind = "no speed"

// uncounted is the number of earlier runs of a trial that [Reopen] has moved to a new search.
const uncounted = -1

// canBeShort reports whether the search's command could have short trials.
func (s *situation) canBeShort() bool {
	_, err := s.Launcher.BatchScript()
	return err == nil
}

// prepareCopy returns nil for an ordinary trial. The journal names the copy first, so that a crash cannot leave it behind.
func (r *Runner) prepareCopy(t *trial) (*wrapper.StandIn, error) {
	if r.Short == nil {
		return nil, nil
	}
	t.Short = r.Short.NewTrial(t.Configuration.ScaleOut)
	if err := t.SaveNotes(t.notes); err != nil {
		return nil, err
	}
	return r.Short.Prepare(t.Short)
}

// finishCopy keeps a short trial's output. A failure is only reported, since the trial may have a result all the same.
func (r *Runner) finishCopy(t *trial) {
	if t.Short == nil || t.Ending != nil {
		return
	}
	if err := t.Short.Finish(); err != nil {
		r.Note("warning: cannot %v", err)
	}
}

// readSpeed replaces the ending of a short trial that did not fail by what its progress shows.
func (r *Runner) readSpeed(t *trial) {
	r.finishCopy(t)
	if t.Short == nil || r.Short == nil {
		return
	}
	if n := t.Short.BlockedSubmissions(); n > 0 {
		r.Note("the script called sbatch %s, which does nothing in a short trial", report.Counted(n, "time"))
	}
	end := &t.ending
	// A shared file system may show the supervisor too late that the watcher has cancelled the job.
	seemsCancelled := end.Kind == wrapper.Interrupted && t.Short.WasCut()
	if end.Kind != wrapper.Completed && end.Kind != wrapper.Stopped && !seemsCancelled {
		return
	}
	t.Short.Size = t.Configuration.ScaleOut // 0.8.0 did not store it
	if err := r.Short.Measure(t.Short, r.speedsBeside(t)); err != nil {
		end.Kind, end.Note = speedless, err.Error()
		mayDependOnSize := errors.Is(err, short.ErrTooFewReadings) || t.mayHideCrash()
		t.mayNeedLargerSize = mayDependOnSize && t.Configuration.ScaleOut < r.Launcher.Own.ScaleOut
		return
	}
	r.Note("%s: %s", t.Configuration, t.Short.Speed)
	r.applySpeed(t)
}

// applySpeed makes a short trial with a speed one that has completed.
func (r *Runner) applySpeed(t *trial) {
	if t.Short == nil || t.Short.Speed == nil || r.Short == nil {
		return
	}
	end := &t.ending
	end.Kind, end.Timing, end.WallSeconds = wrapper.Completed, model.TimingExtrapolated, end.HeldSeconds()
	end.StatedSeconds = r.Short.RuntimeSeconds(*t.Short.Speed)
}

// speedsBeside returns those of the other short trials on a trial's machine type.
func (r *Runner) speedsBeside(t *trial) (speeds []short.SizedSpeed) {
	for _, other := range r.presentTrials() {
		hasSpeed := other.Outcome == model.OK && other.Short != nil && other.Short.Speed != nil
		if hasSpeed && other != t && other.Configuration.MachineType == t.Configuration.MachineType {
			speeds = append(speeds, short.SizedSpeed{Speed: *other.Short.Speed, Size: other.Configuration.ScaleOut})
		}
	}
	return speeds
}

// doubtOfSpeed compares a short trial with the others, and returns a doubt or "".
func (r *Runner) doubtOfSpeed(t *trial) model.DoubtReason {
	if t.Short == nil || t.Short.Speed == nil {
		return ""
	}
	doubt, detail := r.Short.Compare(short.SizedSpeed{Speed: *t.Short.Speed, Size: t.Configuration.ScaleOut}, r.speedsBeside(t))
	if doubt != "" {
		r.Note("warning: %s", detail)
	}
	if hasSpeedUp := len(r.speedsBeside(t)) > 0; hasSpeedUp && r.Short.AssumesWorkers() {
		doubt = cmp.Or(doubt, model.DoubtUnseenWorkers)
	}
	return doubt
}

// skipSpeedless rules out a size without a speed. If no size has one, the search ends, since the fault is then
// the script's or the pattern's. It goes on if the size may only be too small, or if a running trial can still succeed.
func (s *situation) skipSpeedless(t *trial, why string) error {
	t.refused = true
	problem := fmt.Errorf("the trial on %s has no speed: %s", t.Configuration, why)
	if !t.mayNeedLargerSize {
		s.refusals++
	}
	if !s.commandHasWorked() {
		s.neverStarted = problem // any earlier one has been reported
		if !t.mayNeedLargerSize && !s.awaitsShortTrial() {
			return problem
		}
	}
	s.remark("%s; skipping that size", problem)
	return nil
}

// sharesLackOfSpeed reports whether a configuration is skipped because a trial had no speed. After one that was too
// small, the size must at least double or be the script's own, unless the user has listed the sizes.
func (s *situation) sharesLackOfSpeed(t *trial, c model.Configuration) bool {
	settings := s.state.GetSettings()
	areListed := len(settings.GetScaleOuts())+len(settings.GetConfigurations()) > 0 && !settings.GetScaleOutsAssumed()
	if !t.mayNeedLargerSize || areListed || c.MachineType != t.Configuration.MachineType {
		return c == t.Configuration
	}
	return c.ScaleOut < min(2*t.Configuration.ScaleOut, s.Launcher.Own.ScaleOut)
}

// awaitsShortTrial reports whether one has been prepared, and is not settled yet.
func (s *situation) awaitsShortTrial() bool {
	return slices.ContainsFunc(s.trials, func(t *trial) bool { return t.Short != nil && t.Phase != settled })
}

// removeSnapshot leaves it to a later command if trials are still in the queue, so that the remaining ones get the same files.
func (r *Runner) removeSnapshot() {
	if r.Short == nil || r.awaitsShortTrial() {
		return
	}
	if err := r.Short.RemoveSnapshot(); err != nil {
		r.Note("warning: cannot remove the snapshot of the job's folder: %v", err)
	}
}

// Reopen makes the short trials in a journal count as unrecorded, so that a runner reads their output again.
// The caller deletes their runs. Trials of another script or without output keep only their cost, and are not counted.
func Reopen(journal *wrapper.Journal, launcher *wrapper.Launcher) (reopened int, _ error) {
	stored, err := journal.Trials()
	if err != nil {
		return 0, err
	}
	for _, t := range stored {
		var n notes
		if err := t.ReadNotes(&n); err != nil {
			return 0, err
		}
		if n.Short == nil {
			continue
		}
		if n.Short.HasOutput() && n.Fingerprint == launcher.Fingerprint() {
			n.Phase = claimed
			reopened++
		}
		n.Outcome, n.Short.Speed, n.Errors, n.EarlierRuns = 0, nil, nil, uncounted
		if err := t.SaveNotes(n); err != nil {
			return 0, err
		}
	}
	return reopened, nil
}

// countEarlierRuns completes the notes of a reopened trial, just before it is recorded.
func (r *Runner) countEarlierRuns(t *trial) error {
	if t.EarlierRuns != uncounted {
		return nil
	}
	t.EarlierRuns = len(stepsOn(r.state, t.Configuration))
	return t.SaveNotes(t.notes)
}

// Discard removes a trial that has no supervisor from its journal, and the copy of a short one.
func Discard(t *wrapper.Trial) error {
	var n notes
	if t.ReadNotes(&n) != nil || n.Short == nil || n.Ending != nil { // a damaged trial must still be removed
		return t.Remove()
	}
	return errors.Join(n.Short.Finish(), t.Remove())
}
