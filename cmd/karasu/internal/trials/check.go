package trials

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// The daemon checks whether the job still does the work of its older runs. These are outcomes of that.
const (
	checkPending = "pending"
	checkSame    = "same"
	checkChanged = "changed"
)

// IsChecking reports whether a search has yet to decide if the job's older runs still count.
func IsChecking(state *karasuv1.SearchState) bool {
	return state.GetCheck().GetOutcome() == checkPending
}

// IsRestarted reports whether a search's check is that of a restart.
func IsRestarted(state *karasuv1.SearchState) bool {
	return state.GetCheck().GetKnownChange() == "restart"
}

// mixesCommands reports whether a trial's run would count beside those of another command, which it has not been compared with.
func (r *Runner) mixesCommands(t *trial) bool {
	isKeptApart := report.IsRemeasuring(r.state) && r.hasOutcome(t.Fingerprint, checkPending)
	return r.measured.differsFrom(t.Command, t.Fingerprint) && !isKeptApart && !r.hasOutcome(t.Fingerprint, checkSame)
}

// changedCommand returns a hash of the present command and its scripts if earlier trials ran another, and otherwise "".
func (r *Runner) changedCommand() string {
	if r.Changed() == nil {
		return ""
	}
	return r.present().Fingerprint
}

// hasOutcome reports whether the check of a changed command, given by its fingerprint, has ended in some way.
func (r *Runner) hasOutcome(fingerprint, outcome string) bool {
	check := r.state.GetCheck()
	return fingerprint != "" && check.GetCommand() == fingerprint && check.GetOutcome() == outcome
}

// HasPassedCheck reports whether the present command has changed, but takes as long as the measured one.
func (r *Runner) HasPassedCheck() bool { return r.hasOutcome(r.changedCommand(), checkSame) }

// HasUncheckedChange reports whether the command differs from the measured one, and has not been found to take as long.
func (r Result) HasUncheckedChange() bool { return r.Changed != nil && !r.HasPassedCheck }

// followCheck shows how the check stands. Once the present command has begun a version or completed a restart, it is the measured one.
func (r *Runner) followCheck(ctx context.Context) error {
	check := r.state.GetCheck()
	if report.IsRemeasuring(r.state) { // it may end as the last check did
		r.checkNotice = ""
	}
	hasEnded := !IsChecking(r.state) // until then, each trial states its reason
	if notice := check.GetNotice(); hasEnded && notice != r.checkNotice && notice != "" {
		r.checkNotice = notice
		r.Note("%s", report.Clean(notice))
	}
	hasReplacedTrials := r.hasOutcome(r.changedCommand(), checkChanged) || IsRestarted(r.state) && r.HasPassedCheck()
	if !hasReplacedTrials {
		return nil
	}
	r.measured = new(r.present())
	return r.Logbook.SaveMeasured(ctx, r.measured)
}

// presentTrials returns a new slice of the trials that ran the present command. How an earlier version failed, or what it
// printed, says nothing about this one.
func (s *situation) presentTrials() []*trial {
	present := s.present().Fingerprint
	isEarlier := func(t *trial) bool { return t.Uncounted || t.Fingerprint != "" && t.Fingerprint != present }
	return slices.DeleteFunc(slices.Clone(s.trials), isEarlier)
}
