package wrapper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	// reportTimeout bounds reading the log and reporting. What is left stays in the spool.
	reportTimeout = 15 * time.Second
	// retryTimeout replaces it for a remote daemon, since a container's spool disappears with it.
	// It covers a restart.
	retryTimeout = 90 * time.Second
	// stoppedTimeout applies to a cancelled job, whose scheduler is waiting to kill the wrapper.
	stoppedTimeout           = 5 * time.Second
	firstBackoff, maxBackoff = 200 * time.Millisecond, 5 * time.Second
)

// finish reports a run and records what to use if the daemon is unreachable next time.
func (j *Job) finish(ctx context.Context, a *attempt, e *entry, signals signalQueue) {
	r, unsaved := a.report, e.save()
	retry, timeout := j.Daemon != nil && (unsaved != nil || j.Spool.remote() && a.online), cmp.Or(j.Timeout, DefaultTimeout)
	switch {
	case retry && r.GetResult() == karasuv1.RunResult_RUN_RESULT_CANCELLED:
		timeout = stoppedTimeout
	case retry && (a.online || a.connected):
		timeout = max(timeout, retryTimeout)
	case retry || a.online:
		timeout = max(timeout, reportTimeout)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	res, err := e.deliver(ctx, j.Daemon)
	for wait := firstBackoff; retry && res == nil && transient(err) && pause(ctx, wait, signals); wait = min(2*wait, maxBackoff) {
		res, err = e.deliver(ctx, j.Daemon)
	}
	baseline, good, deadline := a.answer.GetBaseline(), a.answer.GetLastGood(), cmp.Or(r.GetRun().GetTargetSeconds(), a.answer.GetTargetSeconds())
	if r.GetResult() != karasuv1.RunResult_RUN_RESULT_SUCCEEDED || deadline > 0 && r.GetRuntimeSeconds() > deadline {
		good = baseline
	}
	// Only the daemon knows whether a search's result has passed its probation.
	mayBeLost := r.GetResult() == karasuv1.RunResult_RUN_RESULT_FAILED || r.GetTimedOut() || r.GetCrashDigest() != ""
	if own := r.GetRun().GetBaseline(); mayBeLost && j.baselineFromSearch && r.GetScriptDigest() != "" {
		good = cmp.Or(own, good)
	}
	var uncached error
	switch t := res.GetTuning(); {
	case err == nil:
		baseline, good, deadline = t.GetBaseline(), t.GetLastGood(), t.GetTargetSeconds()
		uncached = j.Spool.setPin(r.GetRun().GetJob(), baseline, t.GetPin())
		if r.GetShortage() == gotMachines {
			j.Note("%s", summary(res))
		}
		if res.GetRun().GetFailedProbation() {
			a.failedProbation, j.baselineFromSearch = true, false
			j.Note("the result of the job's search is not known to complete this work, so the job returns to %s", report.TunedConfiguration(baseline))
		}
		if request := t.GetRequest(); request.GetNotable() && r.GetUsage() != nil {
			j.Note("%s", request.GetText())
		}
		j.noteBetterSize(res.GetBetterSize())
		j.flush(ctx)
	case unsaved != nil || errors.Is(err, errRejected):
		j.Note("the run was not recorded: %s", message(err))
		return
	default:
		j.Note("the result is saved and will be reported later, if %s is kept and a later command uses the same data folder", j.Spool.dir)
	}
	uncached = cmp.Or(uncached, j.setLastGood(r.GetRun(), baseline, good, deadline))
	if uncached == nil && err == nil {
		uncached = j.Spool.forgetObserved(r.GetRun().GetJob())
	}
	if uncached != nil && unsaved == nil {
		j.Note("cannot save the last good size: %v", uncached)
	}
}

// noteBetterSize names the command that moves the job to its search's result, which may be nil.
func (j *Job) noteBetterSize(size *karasuv1.Configuration) {
	if size == nil {
		return
	}
	words := []string{"karasu", "run", "--job", j.Request.GetJob(), "--baseline", report.Configuration(size), "--"}
	words = append(words, j.Command...)
	for i, word := range words {
		words[i] = terminal.ShellWord(word)
	}
	j.Note("the result of the job's search, %s, is better than this size; to move the job there: %s", report.Configuration(size), strings.Join(words, " "))
}

// transient reports whether sending the same report again may succeed.
func transient(err error) bool {
	return !errors.Is(err, errRejected) && !slices.Contains([]connect.Code{connect.CodeUnauthenticated, connect.CodePermissionDenied, connect.CodeUnimplemented}, connect.CodeOf(err))
}

// pause waits for a random part of a time, so that a burst of wrappers spreads out. It returns
// false if the time is up or the wrapper is told to stop.
func pause(ctx context.Context, limit time.Duration, signals signalQueue) bool {
	select {
	case <-ctx.Done():
		return false
	case s := <-signals:
		if !slices.Contains(stopSignals, s) {
			return true
		}
		select { // a rerun must not start either
		case signals <- s:
		default:
		}
		return false
	case <-time.After(limit/2 + rand.N(limit/2)):
		return true
	}
}

func summary(res *karasuv1.FinishRunResponse) string {
	run := res.GetRun()
	if run.GetResult() == karasuv1.RunResult_RUN_RESULT_UNKNOWN {
		return fmt.Sprintf("not measured: %s. The run counts once its log is imported; --no-detached uses the command's time and exit code", run.GetNote())
	}
	text := fmt.Sprintf("run %s after %s", report.RunResult(run), report.Seconds(run.GetRuntimeSeconds()+run.GetOverheadSeconds()))
	if run.GetBilled() {
		text += ", of which " + report.Seconds(run.GetRuntimeSeconds()) + " was billed"
	}
	if note := run.GetNote(); note != "" {
		text += " (" + note + ")"
	}
	if run.GetHours().GetCost() > 0 {
		text += ". It cost " + report.RunCost(run)
	}
	return text + ". " + briefSavings(res.GetTuning().GetSavings())
}

// briefSavings states an amount only if it exceeds the noise. karasu tune status has its range and its caveats.
func briefSavings(s *karasuv1.RealisedSavings) string {
	var text string
	for _, saving := range report.SavingsByUnit(s) {
		switch runs := report.Counted(saving.Runs, "run"); {
		case saving.Saved > saving.Margin:
			text += fmt.Sprintf("Tuning has saved about %s in %s. ", saving.Unit.Amount(saving.Saved), runs)
		case -saving.Saved > saving.Margin:
			text += fmt.Sprintf("Tuning has cost about %s extra in %s. ", saving.Unit.Amount(-saving.Saved), runs)
		}
	}
	return text + "See: karasu tune status"
}
