// Package harm judges the runs that were made under tuning, and applies the bound on harm that
// package params states. A run is assumed to have done harm unless there is evidence to the contrary.
package harm

import (
	"time"

	"github.com/karasu-project/karasu/node/internal/sizing/history"
)

// Result is how a tuned run ended, according to the platform or else to its log.
type Result int

// The results of an attempt.
const (
	Running Result = iota
	// Submitted means that the command returned without the job's outcome.
	Submitted
	Succeeded
	Failed
	// Stopped means that the run was cancelled or killed, or that its report is overdue.
	Stopped
)

// Verdict is what an attempt shows about its size. Only Good is evidence for it.
type Verdict string

// The verdicts of [Judge].
const (
	Pending Verdict = "pending"
	Good    Verdict = "good"
	Late    Verdict = "late"
	Lost    Verdict = "lost"
	Excused Verdict = "excused"
	// Idle is a success with little to do, of a job that has such runs on its own settings too.
	Idle Verdict = "idle"
)

// Harmful reports whether a verdict is held against the size.
func (v Verdict) Harmful() bool { return v == Late || v == Lost }

// Attempt is one run under tuning.
type Attempt struct {
	history.Tuning
	Start  time.Time
	Result Result
	// Baseline is true if the run had the user's own settings. A pinned run is neither that nor chosen.
	Baseline, Trial         bool
	Incomplete, OutOfMemory bool
	// Excuse is true if the log shows a lost node, or the caller names another cause than the size.
	Excuse bool
	// Verdict is set by [Judge].
	Verdict Verdict
}

// succeeded reports whether the attempt did the job's work, in time or not.
func (a *Attempt) succeeded() bool { return a.Result == Succeeded && !a.Incomplete }

// judge returns the verdict, given the attempts after this one. idlesAnyway is true if the job has had
// runs with little to do on the user's settings.
func (a *Attempt) judge(later []*Attempt, idlesAnyway, excusesLeft bool) Verdict {
	shortButPunctual := a.Result == Succeeded && a.Incomplete && !a.Late
	mayIdle := a.Baseline || a.Reported && idlesAnyway
	excusable := !a.OutOfMemory && (excusesLeft || !a.Chosen)
	switch {
	case a.Result == Running || a.Result == Submitted:
		return Pending
	case a.succeeded() && !a.Late:
		return Good
	case shortButPunctual && mayIdle:
		return Idle
	case excusable && (a.Excuse || a.jobWasBroken(later)):
		return Excused
	case a.succeeded():
		return Late
	}
	return Lost
}

// jobWasBroken reports whether the attempt failed, and the job then failed on the user's settings
// too before its next success.
func (a *Attempt) jobWasBroken(later []*Attempt) bool {
	if a.succeeded() || a.Result == Stopped || a.Baseline {
		return false
	}
	for _, next := range later {
		switch {
		case next.succeeded():
			return false
		case next.Baseline && (next.Result == Failed || next.Incomplete):
			return true
		}
	}
	return false
}
