package advisor

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/node/advisor/versions"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A search does not rely on older runs that may be of other work. It measures up to two of their sizes again,
// and package versions decides whether the job has changed. For changes that the user makes known, see session_remeasure.go.

const sameNotice = "the job takes as long as in its earlier runs, so they still count"

// beginCheck notes why a new search suspects the job's runs. A job without any needs no check.
func (t *session) beginCheck() {
	if family, _ := t.whole.Divide(t.workload); len(family.WithoutEarlierVersions()) == 0 {
		return
	}
	lacksInput := func(r model.Run) bool { return r.Trial && r.Workload.InputBytes == 0 && r.Outcome == model.OK }
	suspicion := versions.NoSuspicion
	switch {
	case t.hasUncheckedLabels():
		suspicion = versions.Labels
	case t.workload.InputBytes > 0 && slices.ContainsFunc(t.runs, lacksInput):
		suspicion = versions.Input
	}
	t.Check = &karasuv1.StoredCheck{Suspicion: string(suspicion), SinceUnixMillis: t.CreatedUnixMillis}
}

// hasUncheckedLabels reports whether some runs have borrowed their labels, and no other run has measured one of their sizes.
func (t *session) hasUncheckedLabels() bool {
	borrowed := map[model.Configuration]bool{}
	for i := range t.runs {
		if r := &t.runs[i]; r.Outcome == model.OK && t.whole.HasBorrowedLabels(r) {
			borrowed[r.Configuration] = true
		}
	}
	confirms := func(r model.Run) bool {
		isOwnTrial := r.Trial && !t.whole.HasBorrowedLabels(&r)
		return isOwnTrial && r.Outcome == model.OK && borrowed[r.Configuration]
	}
	return len(borrowed) > 0 && !slices.ContainsFunc(t.runs, confirms)
}

// reviewWork brings a search's check up to date, and leaves the older runs behind if the job has changed. It returns
// the check if that needs a trial, and otherwise nil. A search that has concluded is not reviewed again.
func (t *session) reviewWork() *versions.Check {
	isDecided := t.CheckOutcome() == versions.Changed || t.Check.GetState().GetKnownChange() != ""
	if t.Check == nil || t.Result.Stopped || isDecided {
		return nil
	}
	check := t.workCheck()
	t.ObserveCheck(check.TrialsOn)
	switch outcome, evidence := check.Decide(); outcome {
	case versions.Pending:
		return &check
	case versions.Changed:
		t.beginVersion(t.checkedSince(), evidence)
	case versions.Undecided:
		t.leaveUndecided(cmp.Or(evidence, "the repeated sizes gave no runtime to compare"))
	case versions.Same:
		t.acceptCommand(t.checkedSince())
		t.EndCheck(outcome, sameNotice)
	default:
		t.EndCheck(outcome, "")
	}
	return nil
}

func (t *session) checkedSince() time.Time {
	return time.UnixMilli(int64(t.Check.GetSinceUnixMillis()))
}

func (t *session) workCheck() versions.Check {
	check := versions.Check{Suspicion: t.Suspicion(), Workload: t.workload, IsStudy: t.goal.IsStudy()}
	for _, r := range t.runs {
		switch isOlder := r.Start.Before(t.checkedSince()); {
		case check.IsStudy && job.IsProduction(r.Origin): // a study does not rely on those
		case isOlder:
			check.Older = append(check.Older, r)
		case r.Trial:
			check.Trials = append(check.Trials, r)
		}
	}
	check.AreBorrowed = !slices.ContainsFunc(check.Older, func(r model.Run) bool { return !t.whole.HasBorrowedLabels(&r) })
	return check
}

// beginVersion continues the search with only the runs since a time. Saving the search stores the version.
// evidence is a clause, or "" if no trial has shown a change.
func (t *session) beginVersion(start time.Time, evidence string) {
	version := &jobs.NewVersion{Workload: t.workload, Start: start, Reason: cmp.Or(evidence, t.Suspicion().Cause())}
	isEarlier := func(r model.Run) bool { return r.Start.Before(version.Start) }
	t.runs, t.older = slices.DeleteFunc(slices.Clone(t.runs), isEarlier), nil
	t.Reports = slices.DeleteFunc(slices.Clone(t.Reports), isEarlier)
	t.acceptCommand(start)
	t.NewVersion = version
	number := len(t.whole.Versions(t.workload)) + 1
	notice := report.VersionBegins(number, evidence)
	if evidence == "" {
		notice = fmt.Sprintf("%s, so version %d begins and the job's earlier runs no longer count", version.Reason, number)
	}
	t.EndCheck(versions.Changed, notice)
}

// acceptCommand ends the doubt about the trials since a time that they ran another command than the older ones.
func (t *session) acceptCommand(since time.Time) {
	t.runs, t.Reports = slices.Clone(t.runs), slices.Clone(t.Reports)
	for _, runs := range [][]model.Run{t.runs, t.Reports} {
		for i := range runs {
			if r := &runs[i]; r.Doubts.Has(model.DoubtChangedCommand) && !r.Start.Before(since) {
				r.Doubts, t.Undoubted = r.Doubts.Without(model.DoubtChangedCommand), append(t.Undoubted, *r)
			}
		}
	}
}

func (t *session) leaveUndecided(evidence string) {
	t.EndCheck(versions.Undecided, fmt.Sprintf("%s, so it is unclear whether the job has changed, and its earlier runs still count; if it has: karasu jobs set %s --new-version",
		evidence, terminal.ShellWord(t.workload.Job)))
}

// withCheck returns the evaluation with the trial that a check needs, or nil if there is none to suggest. check may be nil.
func (t *session) withCheck(ev *evaluation, check *versions.Check) *evaluation {
	if check == nil || len(ev.repeatClaims) > 0 {
		return nil
	}
	isOpen := func(c model.Configuration) bool { return t.mayTry(ev, c) && !slices.Contains(ev.claims, c) }
	size, found := check.Next(ev.incumbentSize(), isOpen)
	if !found {
		t.leaveUndecided(check.Suspicion.Cause() + ", but no earlier size can be tried")
		return nil
	}
	reason := fmt.Sprintf("%s, so %s is measured again", check.Suspicion.Cause(), size)
	t.AwaitCheck(size, check.TrialsOn(size), reason)
	return ev.repeating(policy.Trial{Next: candidateIndex(ev.problem, size), RunnerUp: -1, Reason: reason})
}

// mayTry reports whether a size of the older runs is open to one of the search's trials.
func (t *session) mayTry(ev *evaluation, c model.Configuration) bool {
	stated, _ := jobs.GoalOf(t.Stated) // it was validated when the search began
	isCandidate := candidateIndex(ev.problem, c) >= 0 && stated.Listed.Admits(c)
	return isCandidate && !slices.Contains(ev.withheld, c)
}
