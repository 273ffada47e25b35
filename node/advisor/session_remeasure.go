package advisor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/node/advisor/searches"
	"github.com/karasu-project/karasu/node/advisor/versions"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// After a restart or a changed command, a search measures its job again:
//
//  1. It hides the older runs from itself. Everybody else sees only those, and the search as it was.
//  2. It measures the sizes that decided the older result. If they confirm it, all runs count again.
//  3. Otherwise it goes on as in an empty home. Once it has a result, a version begins.

// hideOlderRuns leaves the session only the trials of its pending remeasurement.
func (t *session) hideOlderRuns() {
	isNew := func(r model.Run) bool { return r.Trial && !r.Start.Before(t.checkedSince()) }
	t.hidden = jobRuns{runs: slices.DeleteFunc(slices.Clone(t.runs), isNew), older: t.older}
	t.runs, t.older = slices.DeleteFunc(slices.Clone(t.runs), func(r model.Run) bool { return !isNew(r) }), nil
}

// showOlderRuns reverses [session.hideOlderRuns], except for the runs that have been set aside since.
func (t *session) showOlderRuns() {
	isSetAside := isAmong(t.SetAside)
	t.runs, t.older = slices.DeleteFunc(slices.Concat(t.hidden.runs, t.runs), isSetAside), t.hidden.older
	slices.SortStableFunc(t.runs, func(x, y model.Run) int { return x.Start.Compare(y.Start) })
	t.hidden = jobRuns{}
}

// isAmong returns a test for some runs of a job, which holds whatever names and labels they have got since.
func isAmong(runs []model.Run) func(model.Run) bool {
	marks := make(map[uint64]bool, len(runs))
	for i := range runs {
		marks[private.RunMark(&runs[i])] = true
	}
	return func(r model.Run) bool { return marks[private.RunMark(&r)] }
}

func hasCompletedRun(runs []model.Run) bool {
	return slices.ContainsFunc(runs, func(r model.Run) bool { return r.Outcome == model.OK })
}

// followCommand begins, repeats or withdraws a remeasurement if the client's command has changed.
func (a *Advisor) followCommand(ctx context.Context, t *session) error {
	if !a.jobs.KeepsRecords() {
		return nil
	}
	switch t.ObserveCommand(len(t.runs) > 0) {
	case searches.CommandAccepted:
	case searches.CommandChanged:
		older, err := a.olderResult(ctx, t)
		if err != nil {
			return err
		}
		t.RemeasureCommand(a.Now(), older)
		t.hideOlderRuns()
	case searches.CommandChangedAgain:
		t.RemeasureAgain(a.Now(), t.runs)
		t.runs = nil
	case searches.CommandReverted:
		t.WithdrawRemeasurement(t.runs)
		t.showOlderRuns()
	case searches.CommandRevertedLate:
		t.withdrawCheck()
	}
	return nil
}

// withdrawCheck sets aside the trials of an edit that has been undone, after a limit had ended its check. They stay
// if the user has made them a version since, which then has no older runs.
func (t *session) withdrawCheck() {
	isOfEdit := func(r model.Run) bool { return r.Trial && !r.Start.Before(t.checkedSince()) }
	hasOlderRuns := slices.ContainsFunc(t.runs, func(r model.Run) bool { return r.Start.Before(t.checkedSince()) })
	var trials []model.Run
	if hasOlderRuns {
		trials = slices.DeleteFunc(slices.Clone(t.runs), func(r model.Run) bool { return !isOfEdit(r) })
		t.runs = slices.DeleteFunc(slices.Clone(t.runs), isOfEdit)
	}
	t.WithdrawCheck(trials)
}

// olderResult evaluates the runs that are about to be hidden.
func (a *Advisor) olderResult(ctx context.Context, t *session) (searches.OlderResult, error) {
	ev, err := a.evaluate(ctx, t.request, t.progress())
	if err != nil {
		return searches.OlderResult{}, err
	}
	result := ev.incumbentSize()
	if t.Result.Stopped && ev.isStillAnswer(t.Result.Size) {
		result = t.Result.Size
	}
	repeatable := slices.DeleteFunc(t.comparable(ev.counted), func(r model.Run) bool { return !t.mayTry(ev, r.Configuration) })
	if len(repeatable) == 0 {
		return searches.OlderResult{}, nil
	}
	return searches.OlderResult{Size: result, Deciding: versions.Deciding(repeatable, result, t.goal.IsStudy())}, nil
}

// comparable returns a copy of some runs without those that a study does not rely on.
func (t *session) comparable(runs []model.Run) []model.Run {
	return slices.DeleteFunc(slices.Clone(runs), func(r model.Run) bool { return t.goal.IsStudy() && job.IsProduction(r.Origin) })
}

func (t *session) comparison() versions.Remeasurement {
	older := slices.DeleteFunc(t.comparable(t.hidden.runs), func(r model.Run) bool { return !r.Start.Before(t.checkedSince()) })
	for _, m := range t.Check.GetReplacedTrials() {
		if r, err := wire.ToRun(m); err == nil && isSameWorkload(r.Workload, t.workload) {
			older = append(older, r)
		}
	}
	return versions.Remeasurement{Older: older, Trials: t.runs, OnlyDates: t.Remeasurement().GetOnlyDates()}
}

// remeasure takes a pending remeasurement one step further, given the evaluation of its trials. It returns the evaluation
// with the next trial, or nil if the remeasurement has ended and the session's runs have changed.
func (t *session) remeasure(ev *evaluation) *evaluation {
	compared, awaited := t.comparison(), t.awaitedSizes(ev)
	// A client counts the runs on its trial's size, so the older ones must not return while a trial is under way.
	isIdle := len(ev.underWay()) == 0
	hasDecidingSizes := len(t.Remeasurement().GetDeciding()) > 0
	isMeasured := hasDecidingSizes && len(awaited) == 0 && isIdle
	if isMeasured && compared.Confirms(jobs.Configuration(t.Remeasurement().GetResult()), ev.incumbentSize()) {
		t.keepOlderRuns(sameNotice)
		return nil
	}
	// Until a trial has completed, the build may just be broken.
	hasDifference := compared.Difference() != ""
	if hasCompletedRun(t.runs) && (isMeasured || hasDifference) {
		t.Refute(compared)
	}
	t.EndCheck(versions.Pending, "")
	if len(awaited) > 0 && !compared.IsFarOff() {
		ev = t.withDecidingTrial(ev, awaited)
	} else {
		ev = ev.withRepeat()
	}
	switch isCutShort := t.HasReachedLimit() && t.Suspicion() == versions.Command && len(awaited) > 0 && !hasDifference; {
	case !isIdle:
		return ev
	case isCutShort:
		t.showOlderRuns()
		t.leaveUndecided("a limit has ended the check of the changed command")
	case t.canReplaceOlderRuns(ev):
		t.replaceOlderRuns(compared.Difference(), ev.incumbentSize())
	default:
		return ev
	}
	return nil
}

// awaitedSizes returns the deciding sizes that have no new trial yet, and can get one.
func (t *session) awaitedSizes(ev *evaluation) (sizes []model.Configuration) {
	for _, m := range t.Remeasurement().GetDeciding() {
		if c := jobs.Configuration(m); !ev.has(c) && t.mayTry(ev, c) {
			sizes = append(sizes, c)
		}
	}
	return sizes
}

// withDecidingTrial returns the evaluation with a trial on the first unclaimed one of some sizes, or else without a trial.
func (t *session) withDecidingTrial(ev *evaluation, awaited []model.Configuration) *evaluation {
	out, unclaimed := *ev, without(awaited, ev.underWay())
	if len(unclaimed) == 0 {
		out.trial.Stop, out.trial.Reason = true, "the trials in progress decide whether the job has changed"
		return &out
	}
	reason := fmt.Sprintf("%s, so %s is measured again", t.Suspicion().Cause(), unclaimed[0])
	t.AwaitCheck(unclaimed[0], 0, reason)
	out.trial = trial{Trial: policy.Trial{Next: candidateIndex(ev.problem, unclaimed[0]), RunnerUp: -1, Reason: reason}, forecasts: ev.result.Predictions}
	return &out
}

// canReplaceOlderRuns reports whether the new trials are an answer. A study climbs from its smallest size, so its best size
// at a limit is none.
func (t *session) canReplaceOlderRuns(ev *evaluation) bool {
	if hasNothingToLose := !hasCompletedRun(t.olderRunsOf(t.whole)); hasNothingToLose {
		return len(t.runs) > 0
	}
	endsWithBest := t.IsStoppedByUser() || t.HasReachedLimit() && !t.goal.IsStudy()
	mayBeBroken := !hasCompletedRun(t.runs) || t.goal.IsStudy() && failsAboveSmallestSize(t.runs)
	hasConcluded := ev.hasStopped() && !mayBeBroken
	acceptsBest := endsWithBest && ev.result.Incumbent >= 0
	return hasConcluded || acceptsBest
}

// failsAboveSmallestSize reports whether some runs have several sizes, and have failed on all but the smallest.
func failsAboveSmallestSize(runs []model.Run) bool {
	smallest := slices.MinFunc(runs, func(a, b model.Run) int { return a.Configuration.ScaleOut - b.Configuration.ScaleOut })
	larger := slices.DeleteFunc(slices.Clone(runs), func(r model.Run) bool { return r.Configuration == smallest.Configuration })
	return len(larger) > 0 && !slices.ContainsFunc(larger, func(r model.Run) bool { return r.Outcome != model.Failed })
}

// olderRunsOf returns the runs from before the remeasurement that count in a part of the job.
func (t *session) olderRunsOf(part jobs.Job) []model.Run {
	return slices.DeleteFunc(part.WithoutEarlierVersions(), func(r model.Run) bool { return !r.Start.Before(t.checkedSince()) })
}

// replacedTrialsOf returns those that a restart replaces in a part of the job.
func (t *session) replacedTrialsOf(part jobs.Job) []model.Run {
	return slices.DeleteFunc(t.olderRunsOf(part), func(r model.Run) bool {
		return !r.Trial || !slices.Contains(t.Remeasurement().GetReplacedTrials(), private.RunMark(&r))
	})
}

// keepOlderRuns ends the remeasurement without a version.
func (t *session) keepOlderRuns(notice string) {
	if replaced := t.replacedTrialsOf(t.whole); len(replaced) > 0 {
		t.SetAside = append(t.SetAside, replaced...)
		notice = fmt.Sprintf("the new trials replace %s, and the job's other runs still count", report.Counted(len(replaced), "earlier trial"))
	}
	accepted := t.checkedSince()
	if t.Remeasurement().GetOnlyDates() { // such a command is checked only once its search has concluded
		accepted = time.UnixMilli(int64(t.CreatedUnixMillis))
	}
	t.showOlderRuns()
	t.acceptCommand(accepted)
	t.EndCheck(versions.Same, notice)
}

// replaceOlderRuns ends a remeasurement that has not confirmed the older result. difference is a clause, or "".
func (t *session) replaceOlderRuns(difference string, result model.Configuration) {
	own, others := t.whole.Divide(t.workload)
	older, replaced := t.olderRunsOf(own), t.replacedTrialsOf(own)
	isRestart := t.Suspicion() == versions.Restart
	// A restart leaves alone the runs that decided nothing, such as the production of a study whose trials are as before.
	sparesRuns := len(older) > len(replaced) && difference == "" && len(t.Remeasurement().GetDeciding()) == 0
	if isRestart && (len(older) == 0 || sparesRuns) {
		t.keepOlderRuns("")
		return
	}
	if before := t.Remeasurement().GetResult(); before != nil && result.ScaleOut > 0 && result != jobs.Configuration(before) {
		difference = cmp.Or(difference, fmt.Sprintf("its best size is %s instead of %s", result, jobs.Configuration(before)))
	}
	firstTrial := t.runs[0].Start.Truncate(time.Millisecond)
	t.SetAside = append(t.SetAside, t.replacedTrialsOf(others)...)
	t.Refute(t.comparison())
	t.showOlderRuns()
	t.beginVersion(firstTrial, difference)
}

// standing returns the search that production follows. That is the given one, unless it is measuring its job again.
func (a *Advisor) standing(ctx context.Context, t *session) (*session, error) {
	if t.Remeasurement() == nil {
		return t, nil
	}
	return a.resume(ctx, t.Remeasurement().GetStanding())
}

// setUncheckedAside keeps the trials of an unfinished remeasurement from joining the older runs once their search is gone.
func (a *Advisor) setUncheckedAside(ctx context.Context, name string) error {
	j, err := a.jobs.Open(ctx, name)
	if err != nil {
		return err
	}
	return a.jobs.SetAside(ctx, j.Unchecked())
}
