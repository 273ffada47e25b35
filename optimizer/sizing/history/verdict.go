package history

import (
	"slices"

	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
)

// Verdict is why a run counts neither for nor against its configuration. Its values appear in the API.
type Verdict string

// The verdicts, in the order of the steps that give them.
const (
	Counts Verdict = ""
	// Package jobs reads the job's record and its search.
	EarlierVersion Verdict = "earlier-version"
	Replaced       Verdict = "replaced"
	Unchecked      Verdict = "unchecked"
	SweepTask      Verdict = "sweep-task"
	Stray          Verdict = "stray"

	// [OtherWorkOf] compares production with the trials.
	OtherWork Verdict = "other-work"
	// Package jobs reads the tuning ledger, and then calls [MarkUnmeasured], [ExcludeBursts] and [MarkIncomplete].
	OtherContext Verdict = "other-context"
	Excused      Verdict = "excused"
	SecondChoice Verdict = "second-choice"
	Forgiven     Verdict = "forgiven"
	Restarted    Verdict = "restarted"
	Ambiguous    Verdict = "ambiguous"
	ClockGap     Verdict = "clock-gap"
	Unstated     Verdict = "unstated"
	Backfill     Verdict = "backfill"
	Incomplete   Verdict = "incomplete"
	// [History.Screened] compares the completed runs with each other.
	OddInput Verdict = "odd-input"
	TooFast  Verdict = "too-fast"
	TooSlow  Verdict = "too-slow"
	// Package facts follows the job over time.
	InitialFailure Verdict = "initial-failure"
	PassedPeak     Verdict = "passed-peak"
	Confounded     Verdict = "confounded"
	Unrelated      Verdict = "unrelated"
	SlowDay        Verdict = "slow-day"
	Outdated       Verdict = "outdated"
	// Package sizing compares a repeated trial with the forecast for its size.
	Disturbed Verdict = "disturbed"
)

var reasons = map[Verdict]string{ //nolint:gosec // PassedPeak is no password
	EarlierVersion: "belongs to an earlier version of the job",
	Replaced:       "another measurement stands in its place",
	Unchecked:      "its search has yet to check whether the job has changed",
	SweepTask:      "a task of a sweep, which advises only the job's request",
	Stray:          "one of a few runs on a part of a node, in a job on whole nodes",
	OtherWork:      "may have done other work than the job's trials",
	OtherContext:   "counted with another Spark context of its command",
	Excused:        "late or lost for another cause than its size",
	SecondChoice:   "a second choice for one run",
	Forgiven:       "late or lost before tuning was resumed",
	Restarted:      "restarted, so the runtime is only that of its last attempt",
	Ambiguous:      "began or ended in an hour in which the clocks changed",
	ClockGap:       "the clock jumped or the computer slept",
	Unstated:       "stated no runtime, unlike the other trials",
	Backfill:       "competed with the other runs of a backfill",
	Incomplete:     "ended without doing the job's usual work",
	OddInput:       "implausible input",
	TooFast:        "implausibly short",
	TooSlow:        "implausibly long",
	InitialFailure: "failed before the job's first success, on a size that then worked",
	PassedPeak:     "ran during a peak that has passed",
	Confounded:     "the job became faster at about that time",
	Unrelated:      "did other work than the job's latest runs",
	SlowDay:        "a late trial that may have fallen on a slow day",
	Outdated:       "the job has had more to do since",
	Disturbed:      "contradicted by a repeat and by the other sizes",
}

// Reason returns a phrase for users. It is "" for a run that counts.
func (v Verdict) Reason() string {
	if reason, known := reasons[v]; known {
		return reason
	}
	return string(v) // that of a newer daemon
}

// Is reports whether the verdict is one of some.
func (v Verdict) Is(some ...Verdict) bool { return slices.Contains(some, v) }

// Exclude gives a verdict to those of some runs that still count.
func Exclude(v Verdict, runs ...*Run) {
	for _, r := range runs {
		if !r.Ignored() {
			r.Verdict = v
		}
	}
}

// With returns the runs that have one of some verdicts.
func With(runs []*Run, some ...Verdict) []*Run {
	return calc.Filter(runs, func(r *Run) bool { return r.Verdict.Is(some...) })
}
