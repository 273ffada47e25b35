package trials

import (
	"context"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/machine"
	"github.com/karasu-project/karasu/node/base/meter"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/doubt"
	"github.com/karasu-project/karasu/node/wrapper"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// A search of ranks begins as if its command worked on this machine. It leaves this machine's cores if the first trial that shows
// a place is idle. That trial may only have waited for a download, so the search returns to them once a trial has computed here.

// showsOtherPlace reports whether a trial is that first one, and contradicts the assumption.
func (s *situation) showsOtherPlace(t *trial) bool {
	hasShownPlace := func(other *trial) bool {
		return other != t && other.Phase == settled && other.Outcome != 0 && other.ending.Place() != meter.Unknown
	}
	isOwnEnding := outcomes[t.ending.Kind] != 0
	return s.Launcher.MayWorkHere() && isOwnEnding && t.ending.Place() == meter.Elsewhere && !slices.ContainsFunc(s.presentTrials(), hasShownPlace)
}

// followPlace gives the search the sizes of the place that a trial shows, and the labels of any other place. Its trials stay
// ranks. If the search now counts whole machines, the trial has had too little of one, and does not count.
func (r *Runner) followPlace(ctx context.Context, t *trial) error {
	switch {
	case r.showsOtherPlace(t):
		r.Launcher = r.Launcher.Elsewhere()
	case t.ending.Kind == wrapper.Completed && t.ending.Place() == meter.Here && r.Launcher.CountsRanks():
		r.Launcher = r.Launcher.Here()
	default:
		return nil
	}
	machineType, isReplaced, err := r.Relocate(ctx, r.Launcher, r.state.GetSettings())
	if err != nil || !isReplaced {
		return err
	}
	switch {
	case machineType == "", machineType == t.Configuration.MachineType:
	case catalog.IsUnit(machineType):
		if err := r.renameTrials(machineType); err != nil {
			return err
		}
	default:
		t.ending.Kind, t.ending.Note = wrapper.Disrupted, "the search now counts whole machines"
	}
	return r.logAgain(ctx)
}

// unenforceableLimit returns an error if the stated limit on cost relies on ending a command that has turned out to work elsewhere.
func (s *situation) unenforceableLimit() error {
	workedElsewhere := func(t *trial) bool { return t.Phase == settled && t.ending.Place() == meter.Elsewhere }
	if !s.Limits.StopsAtCost || !slices.ContainsFunc(s.presentTrials(), workedElsewhere) {
		return nil
	}
	return fmt.Errorf("the command works elsewhere, so the limit on cost holds only if Karasu may end a trial; %s with --stoppable "+
		"if ending the command also ends its job and releases its machines, or with --no-stoppable to let a trial exceed the limit", s.Repeat)
}

// disturbed is the kind of a trial that [situation.isRepeatedForLoad].
const disturbed wrapper.EndingKind = "disturbed"

// isRepeatedForLoad reports whether other work has slowed a trial for the first time in its search. Such work often passes, so
// the trial does not count. If it comes again, the machine is taken to be shared, and [situation.doubtOfLoad] applies.
func (s *situation) isRepeatedForLoad(t *trial) bool {
	return t.ending.WasDisturbed() && !slices.ContainsFunc(s.presentTrials(), func(earlier *trial) bool { return earlier.Disturbed })
}

// doubtOfLoad returns what the work on this machine says about a completed trial. A disturbed first trial is not stored, so only
// this rule can see that it has done work which its repeat found done. Its runtime is useless for that, but its CPU time is not.
func (s *situation) doubtOfLoad(t *trial) (doubts model.Doubts) {
	if t.ending.WasDisturbed() {
		doubts = model.DoubtsFor(model.DoubtBusyMachine)
	}
	completed := slices.DeleteFunc(s.presentTrials(), func(other *trial) bool { return !other.hasCompleted() })
	if len(completed) == 0 {
		return doubts
	}
	first := slices.MinFunc(completed, func(a, b *trial) int { return a.ending.Start.Compare(b.ending.Start) })
	isItsRepeat := first.Disturbed && first.Configuration == t.Configuration && t.ending.Local != nil
	if isItsRepeat && first.ending.Local.CPUSeconds > doubt.MaxColdStart*t.ending.Local.CPUSeconds {
		return doubts.With(model.Doubt{Reason: model.DoubtKeptWork})
	}
	return doubts
}

// warnOfTooFewCores reports the first trial that had more ranks or threads than this machine can run at once.
func (r *Runner) warnOfTooFewCores(t *trial) {
	hasWarned := slices.ContainsFunc(r.trials, func(earlier *trial) bool { return earlier.Phase == settled && r.exceedsCores(earlier) })
	if r.exceedsCores(t) && !hasWarned {
		r.Note("warning: this machine has %s, and the trial asked for %d ranks or threads; that limits its speed, so list smaller sizes with --nodes",
			report.Counted(machine.This().Cores, "core"), t.Configuration.ScaleOut)
	}
}

func (r *Runner) exceedsCores(t *trial) bool {
	countsRanks := catalog.IsUnit(t.Configuration.MachineType) || catalog.IsPart(t.Configuration.MachineType)
	mayHaveWorkedHere := t.ending.Local != nil && t.ending.Place() != meter.Elsewhere
	return countsRanks && r.Launcher.CountsRanks() && mayHaveWorkedHere && t.Configuration.ScaleOut > machine.This().Cores
}
