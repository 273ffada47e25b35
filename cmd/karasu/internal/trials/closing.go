package trials

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/batch"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A job that is safe to repeat is not safe to abandon: a trial that is stopped or fails may have emptied the job's real
// output. If such a trial has ended last, and production has not completed the job since, a closing run writes that
// output again.
//
// A closing run is paid for, but it is not a measurement. It may find the checkpoint of the trial before it, and a
// further run would reopen a search that has ended. It therefore has no claim, and the daemon gets only its cost.
//
// A job in doubt that has no size of its own closes on its slowest size, if its last trial was far faster than
// another.

// ErrIncompleteOutput means that the job's output may have been damaged by a trial, and has not been written again.
var ErrIncompleteOutput = errors.New("the job's output may be incomplete")

// ClosingCause says why a closing run is needed, in words that can follow "because".
type ClosingCause string

// The causes.
const (
	LastDidNotComplete ClosingCause = "the last trial did not complete"
	LastIsInDoubt      ClosingCause = "the last trial is in doubt"
)

// Close makes the closing run of a search that has a result, and adds it to that. size is the one that production gets, and
// may be nil. The error wraps [ErrIncompleteOutput]. It is nil after a signal, which the result then has.
func (r *Runner) Close(ctx context.Context, result *Result, size *karasuv1.Configuration, cause ClosingCause) error {
	c := configuration(result.Best.GetRun().GetConfiguration())
	if wanted := configuration(size); size != nil && r.canApply(wanted, c) {
		c = wanted
	}
	return r.closeOn(ctx, result, c, cause, r.Repeat+" to try it again")
}

// CloseOnOwnSize is [Runner.Close] for a search without a result, whose last trial did not complete. own may be nil.
func (r *Runner) CloseOnOwnSize(ctx context.Context, result *Result, own *karasuv1.Configuration) error {
	c := configuration(own)
	var obstacle string
	switch {
	case own == nil:
		obstacle = "the job has no known size of its own for a closing run; state one with --baseline"
	case r.hasFailedOn(c):
		obstacle = fmt.Sprintf("the job has not completed on its own size, %s, either", c)
	case r.excluded(c) || slices.Contains(r.lacking, c.MachineType) || !r.canApply(c, configuration(result.LastRanOn)):
		obstacle = fmt.Sprintf("this command cannot run the job on its own size, %s", c)
	default:
		return r.closeOn(ctx, result, c, LastDidNotComplete, "correct the job, and run it yourself")
	}
	return fmt.Errorf("%w, because %s and %s", ErrIncompleteOutput, LastDidNotComplete, obstacle)
}

// hasFailedOn reports whether a trial or a closing run has failed on a size, has timed out there or could not start.
// Such a job may be broken, and a closing run that hangs would never be stopped.
func (s *situation) hasFailedOn(c model.Configuration) bool {
	return slices.ContainsFunc(slices.Concat(s.trials, s.closings), func(t *trial) bool {
		isOutdated := t.Uncounted || t.inherited && s.neverRan(t)
		kind := t.ending.Kind
		return t.Configuration == c && !isOutdated && (kind == wrapper.Failed || kind == wrapper.Stopped || kind == wrapper.NotStarted)
	})
}

// closeOn makes a closing run. remedy is the advice if that does not complete.
func (r *Runner) closeOn(ctx context.Context, result *Result, c model.Configuration, cause ClosingCause, remedy string) error {
	ctx = context.WithoutCancel(ctx) // an interrupted run is still recorded
	t, err := r.startClosing(ctx, c, result.Best, cause)
	if t != nil {
		err = r.finishClosing(ctx, t)
		result.ClosedOn, result.Killed, result.IsOutputIncomplete = c.String(), r.killedSizes(), !t.hasCompleted()
	}
	if result.Signal = r.signal; r.signal != nil {
		return nil
	}
	if t != nil {
		err = cmp.Or(err, r.updateSpending(ctx, result))
	}
	if err == nil && !t.hasCompleted() {
		err = fmt.Errorf("the closing run on %s did not complete (%s)%s; %s", c, cmp.Or(t.ending.Note, string(t.ending.Kind)), seeOutput(t), remedy)
	}
	if err != nil && result.IsOutputIncomplete {
		return fmt.Errorf("%w, because %s and %w", ErrIncompleteOutput, cause, err)
	}
	return err
}

// canApply reports whether the command can be given a size, if it can be given another.
func (r *Runner) canApply(size, other model.Configuration) bool {
	launcher := r.Launcher
	return (launcher.SetsMachineType || size.MachineType == other.MachineType) && (launcher.SetsNodes || size.ScaleOut == other.ScaleOut)
}

// startClosing returns nil after an error or a signal.
func (r *Runner) startClosing(ctx context.Context, c model.Configuration, best *karasuv1.SearchStep, cause ClosingCause) (_ *trial, err error) {
	t := &trial{notes: notes{Phase: claimed, IsClosing: true, Command: r.command, Configuration: c}}
	if t.Estimate, err = r.estimateClosing(ctx, c, best); err != nil {
		return nil, fmt.Errorf("no closing run could be started: %w", err)
	}
	if left := r.costLeft(); left <= 0 || t.Estimate.Cost > left {
		return nil, fmt.Errorf("a closing run on %s would exceed the limit on cost; run the job yourself, or %s with a higher --%s", c, r.Repeat, r.costLimit())
	}
	if r.interrupted() {
		return nil, nil
	}
	launch := r.closingLaunch(t)
	r.Starting(fmt.Sprintf("closing run: %s, because %s and may have left the job's output incomplete", c, cause))
	if t.Trial, err = r.Journal.Add(t.notes); err == nil {
		err = t.Start(ctx, launch)
	}
	if err != nil {
		return nil, fmt.Errorf("no closing run could be started: %w", err)
	}
	t.IsSlurmJob = t.OnSlurm()
	r.closings = append(r.closings, t)
	return t, nil
}

// closingLaunch stops the run only at a stated limit on cost, since its purpose is to complete.
func (r *Runner) closingLaunch(t *trial) wrapper.Launch {
	launch := r.launchOf(t)
	if launch.Launcher.Stoppable || r.Limits.StopsAtCost {
		launch.StopAfterSeconds = r.secondsLeft(t.Estimate)
	}
	return launch
}

// estimateClosing goes by the latest completed run on a size, or else by its forecast. A size that is no candidate has
// neither, and is assumed to take as long as the best run, or without one as was expected of the last trial.
func (r *Runner) estimateClosing(ctx context.Context, c model.Configuration, best *karasuv1.SearchStep) (estimate, error) {
	priced := Priced(r.state)
	of := func(seconds, cost float64) estimate {
		return estimate{Seconds: seconds, Cost: cost, CostPerSecond: cost / max(seconds, model.MinRuntime.Seconds())}
	}
	for _, i := range slices.Backward(stepsOn(r.state, c)) {
		if step := r.state.GetSteps()[i]; step.GetRun().GetOutcome() == karasuv1.Outcome_OUTCOME_OK {
			return of(step.GetRun().GetRuntimeSeconds(), CostOf(step, priced)), nil
		}
	}
	res, err := r.Daemon.GetSearch(ctx, connect.NewRequest(&karasuv1.GetSearchRequest{Job: r.job(), Forecasts: true}))
	if err != nil {
		return estimate{}, err
	}
	for _, p := range res.Msg.GetState().GetForecasts() {
		switch {
		case configuration(p.GetConfiguration()) != c:
		case priced:
			return of(p.GetRuntimeSeconds(), p.GetCostUsd()), nil
		default:
			return of(p.GetRuntimeSeconds(), p.GetCoreHours()), nil
		}
	}
	if best == nil {
		last := r.lastWriters()[0]
		e, ratio := last.Estimate, float64(c.ScaleOut)/float64(last.Configuration.ScaleOut)
		return estimate{Seconds: e.Seconds, Cost: max(ratio, 1) * e.Cost, CostPerSecond: ratio * e.CostPerSecond}, nil
	}
	growth := max(float64(c.ScaleOut)/float64(best.GetRun().GetConfiguration().GetScaleOut()), 1)
	return of(best.GetRun().GetRuntimeSeconds(), growth*CostOf(best, priced)), nil
}

// resumeClosing finishes the closing run of an earlier command, so that no trial writes beside it.
func (r *Runner) resumeClosing(ctx context.Context) error {
	for _, t := range slices.Clone(r.closings) {
		if t.Phase == settled {
			continue
		}
		if t.Running() {
			r.Note("waiting for the closing run on %s, which is still running", t.Configuration)
		} else if end, _ := t.Wait(); t.UnfollowedJob(end) != "" { // an error recurs below
			r.Note("reattaching to Slurm job %s, the closing run on %s", t.UnfollowedJob(end), t.Configuration)
			if err := t.Reattach(ctx, r.closingLaunch(t)); err != nil {
				return fmt.Errorf("reattach to the closing run: %w", err)
			}
		}
		if err := r.finishClosing(ctx, t); err != nil {
			return err
		}
	}
	return nil
}

// finishClosing waits for a closing run, and stores its cost. After a hangup, a Slurm job stays in the journal.
func (r *Runner) finishClosing(ctx context.Context, t *trial) (err error) {
	r.await(t)
	r.awaitAll(func(t *trial) {
		if err = r.checkEnded(t); err != nil {
			return
		}
		aborted := t.abortError()
		r.showOwnError(t)
		if r.hidesCrash(t) {
			t.ending.Kind, t.ending.Note = wrapper.Failed, "the program crashed, although its script succeeded"
		}
		t.Ending, t.Cost = new(t.ending), r.charge(t, nil)
		err = cmp.Or(r.close(ctx, t), aborted)
	})
	return err
}

// hidesCrash reports whether a closing run has succeeded with an error that no completed trial has printed.
func (r *Runner) hidesCrash(t *trial) bool {
	if t.ending.Kind != wrapper.Completed || r.Launcher.Trusted() {
		return false
	}
	for hash := range batch.FinalCrashLines(r.logsOf(t)...) {
		hasSurvived := func(other *trial) bool { return other.Outcome == model.OK && slices.Contains(other.Errors.All, hash) }
		if !slices.ContainsFunc(r.inspected(), hasSurvived) {
			return true
		}
	}
	return false
}

// updateSpending leaves the rest of a result as the trials have left it.
func (r *Runner) updateSpending(ctx context.Context, result *Result) error {
	res, err := r.Daemon.GetSearch(ctx, connect.NewRequest(&karasuv1.GetSearchRequest{Job: r.job()}))
	if err != nil {
		return err
	}
	result.State.Spending = res.Msg.GetState().GetSpending()
	result.Spent = SpentBy(result.State)
	return nil
}
