package trials

import (
	"context"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/meter"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
)

// A command that succeeds within seconds may only have submitted its job. If it has computed here, its result is put aside
// for one trial on another size. It is believed if the larger of the two has kept more cores busy. Otherwise the user decides.

// tooFast is the kind of a success that may have been only a submission.
const tooFast wrapper.EndingKind = "too fast"

// firstOfPair returns the quick trial that awaits a second one, or nil.
func (s *situation) firstOfPair() *trial {
	if at := slices.IndexFunc(s.trials, func(t *trial) bool { return t.awaitsSecond }); at >= 0 {
		return s.trials[at]
	}
	return nil
}

// secondSize returns the size with which a quick trial can be compared, or the zero value.
func (s *situation) secondSize(first *trial) model.Configuration {
	if first.ending.Place() != meter.Here || s.hasWaitedBefore(first) || s.Spent().Trials+2 > s.Limits.Runs || s.Limits.Parallel > 1 {
		return model.Configuration{}
	}
	const clearGrowth = 1.5
	own, twice := first.Configuration, first.Configuration
	twice.ScaleOut *= 2
	return s.nearestTo(twice, func(c model.Configuration) bool {
		growth := float64(max(c.ScaleOut, own.ScaleOut)) / float64(min(c.ScaleOut, own.ScaleOut))
		return c.MachineType == own.MachineType && growth >= clearGrowth && s.isUntried(c)
	})
}

// usesItsSize reports whether two trials show that the command does the job's work itself.
func usesItsSize(a, b *trial) bool {
	if a.Configuration.ScaleOut > b.Configuration.ScaleOut {
		a, b = b, a
	}
	threads := func(t *trial) float64 { return t.ending.Local.Threads(t.ending.WallSeconds) }
	completedHere := func(t *trial) bool {
		return t.hasCompleted() && t.ending.Local != nil && t.ending.Place() != meter.Elsewhere
	}
	return completedHere(a) && completedHere(b) && a.Configuration != b.Configuration && meter.FollowsSize(threads(a), threads(b))
}

// settlePair decides on the quick trial that has waited for another, if there is one. Without an error, it has been settled.
func (r *Runner) settlePair(ctx context.Context, second *trial) error {
	first := r.firstOfPair()
	if mayHaveSubmitted := outcomes[second.ending.Kind] != 0; first == nil || !mayHaveSubmitted {
		return nil
	}
	first.awaitsSecond = false
	if !usesItsSize(first, second) && !r.askWhetherFinished(ctx, first) {
		if err := r.putAside(ctx, second); err != nil {
			return err
		}
		return r.errTooFast(first)
	}
	r.believesQuick = true
	return r.conclude(ctx, first)
}

// settleQuick deals with a trial that is [tooFast]. isBelieved is true if the caller must record it.
func (r *Runner) settleQuick(ctx context.Context, t *trial) (isBelieved bool, _ error) {
	t.awaitsSecond = r.secondSize(t).ScaleOut > 0
	if !t.awaitsSecond && r.askWhetherFinished(ctx, t) {
		r.believesQuick = true
		return true, nil
	}
	if err := r.putAside(ctx, t); err != nil || t.awaitsSecond {
		return false, err
	}
	return false, r.errTooFast(t)
}

// putAside releases a trial's claim, and keeps its result in case the job really is that fast.
func (r *Runner) putAside(ctx context.Context, t *trial) error {
	t.Phase = held
	if err := r.log(ctx, t); err != nil {
		return err
	}
	return t.SaveNotes(t.notes)
}

// errTooFast ends a search because of a trial that has been put aside.
func (s *situation) errTooFast(t *trial) error {
	took := fmt.Sprintf("the command returned after only %s on %s", report.Seconds(t.ending.WallSeconds), t.Configuration)
	ifRight := "if the job really is that fast, " + s.Repeat + " with --no-detached, which then counts this trial"
	if s.hasWaitedBefore(t) {
		return fmt.Errorf("%s, although it took far longer before, so it may have found the output of an earlier trial and had nothing left to do; "+
			"make it do all its work each time, as make -B does; %s", took, ifRight)
	}
	return fmt.Errorf("%s, so it may only have submitted the job; make it wait for the job, or, %s", took, ifRight)
}

// confirms reports whether the user has stated that the command of a held trial waits for its job.
func (s *situation) confirms(t *trial) bool {
	return s.Launcher.Waits && wrapper.SameCommand(t.Command, s.command)
}

// askWhetherFinished asks at most once whether a job is as fast as its command. It does not ask about a command that
// took far longer before, which has probably skipped its work.
func (r *Runner) askWhetherFinished(ctx context.Context, t *trial) bool {
	confirm := r.Confirm
	if confirm == nil || r.hasWaitedBefore(t) || r.interrupted() {
		return false
	}
	r.Confirm = nil
	question := fmt.Sprintf("The command returned after only %s on %s. Has its job really finished, and not just been submitted?",
		report.Seconds(t.ending.WallSeconds), t.Configuration)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answer := make(chan bool)
	go func() { answer <- confirm(ctx, question) }()
	select {
	case hasFinished := <-answer:
		return hasFinished
	case s := <-r.signals:
		r.forward(s)
		cancel()
		<-answer
		return false
	}
}

// hasWaitedBefore reports whether a trial's command has completed another trial, and so does more than submit a job.
func (s *situation) hasWaitedBefore(t *trial) bool {
	return slices.ContainsFunc(s.presentTrials(), func(earlier *trial) bool { return earlier != t && earlier.Outcome == model.OK })
}
