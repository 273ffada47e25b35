// Package harm judges the runs that were made under tuning, and applies the bound on harm that
// package params states. A run is assumed to have done harm unless there is evidence to the contrary.
//
// It uses no model of the job. A run is compared with what was expected before it began, and with
// runs on the baseline.
package harm

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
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
	// Unverified is a success that took longer than usual, on an input that no baseline run has had.
	Unverified Verdict = "unverified"
)

// Harmful reports whether a verdict is held against the size.
func (v Verdict) Harmful() bool { return v == Late || v == Lost }

// Attempt is one run under tuning.
type Attempt struct {
	// Of Tuning, [Judge] sets Late for a chosen run without a deadline. Class is that which the run
	// turned out to have.
	history.Tuning
	Result        Result
	Configuration model.Configuration
	// Seconds is the runtime. InputBytes 0 is unknown.
	Seconds, InputBytes float64
	// Baseline is true if the run had the user's own settings. A pinned run is neither that nor chosen.
	Baseline, Trial bool
	Incomplete      bool
	Start           time.Time
	// Log may be nil.
	Log *sparklog.Log
	// Verdict is the previous one, if any, until [Judge] replaces it.
	Verdict Verdict
	// ByChance is set by [Judge] if the only excuse is that the job fails this often on any size.
	ByChance bool
}

// succeeded reports whether the attempt did the job's work, in time or not.
func (a *Attempt) succeeded() bool { return a.Result == Succeeded && !a.Incomplete }

// setting is what an attempt is judged in.
type setting struct {
	earlier, later []*Attempt
	// idlesAnyway is true if the job has runs with little to do on the user's settings, earlier or later.
	idlesAnyway bool
}

func (a *Attempt) judge(s setting) Verdict {
	if a.Result == Running || a.Result == Submitted {
		return Pending
	}
	verified := true
	if a.needsDefaultDeadline() {
		a.Late, verified = a.missedDefaultDeadline(s)
	}
	shortButPunctual := a.Result == Succeeded && a.Incomplete && !a.Late
	mayIdle := a.Baseline || a.Reported && s.idlesAnyway
	hasExcuse := a.Excuse && !a.repeatsExcuse(s.earlier) || a.baselineDidAsBadly(s.later) || a.slowOnAnySize(s.earlier)
	switch {
	case !verified:
		return Unverified
	case a.succeeded() && (!a.Late || a.lessLateThanBaseline(s)):
		return Good
	case shortButPunctual && mayIdle:
		return Idle
	case hasExcuse && !a.OutOfMemory:
		return Excused
	case a.succeeded():
		return Late
	}
	return Lost
}

// lessLateThanBaseline reports whether a run missed a target that the user's own size would have missed by more.
// Such a run neither suspends tuning nor rules out its size, since both would make the job later still.
func (a *Attempt) lessLateThanBaseline(s setting) bool {
	wasChosenAsFaster := !a.Baseline && a.Expected.Seconds > 0 && a.Expected.Seconds < a.Expected.BaselineSeconds
	if !wasChosenAsFaster || a.Deadline == 0 || a.baselineProvedPunctual(s.later) {
		return false
	}
	baselineSeconds := a.Expected.BaselineSeconds
	// A measured size is still the faster one on a heavy day, on which a late baseline would be later still.
	// A smaller one may only seem faster, after a slow run of the baseline.
	if !a.Trial && !a.belowBaseline(s.earlier) && baselineSeconds > params.ClearlySlower*max(a.Expected.Seconds, a.Deadline) {
		return true
	}
	// The job may have become slower than expected on any size.
	next := a.firstComparable(slices.Values(calc.First(s.later, params.ConfirmingStreak)))
	if next != nil && next.InputBytes <= params.SameInput*a.InputBytes {
		baselineSeconds = max(baselineSeconds, next.Seconds)
	}
	return baselineSeconds > params.ClearlySlower*max(a.Seconds, a.Deadline)
}

// baselineProvedPunctual reports whether the baseline's next run has refuted the forecast that it would be late.
func (a *Attempt) baselineProvedPunctual(later []*Attempt) bool {
	check := a.firstComparable(slices.Values(later))
	if check == nil || check.Late || check.Seconds > a.Deadline {
		return false
	}
	previous, at := a, slices.Index(later, check)
	if at > 0 {
		previous = later[at-1]
	}
	if mayHaveHadLessWork := !previous.Late || params.SameInput*check.InputBytes < a.InputBytes; mayHaveHadLessWork {
		return false
	}
	// A baseline that is about as long as its target may pass by luck. A suspension would then keep the job late.
	missesOnOrdinaryDay := func(other *Attempt) bool {
		return other.Baseline && other.Late && other.Seconds < params.ClearlySlower*check.Seconds
	}
	return !slices.ContainsFunc(calc.First(later[at:], params.UsualRuns), missesOnOrdinaryDay)
}

// belowBaseline reports whether the attempt had fewer nodes than the last run on the user's own settings.
func (a *Attempt) belowBaseline(earlier []*Attempt) bool {
	for other := range backward(earlier) {
		if other.Baseline {
			return cluster.Smaller(a.Configuration, other.Configuration)
		}
	}
	return false
}

// needsDefaultDeadline is false once a run has been found good, so that later drift changes nothing. That deadline
// bounds what tuning may risk, so it does not apply to a second choice.
func (a *Attempt) needsDefaultDeadline() bool {
	return a.succeeded() && !a.Baseline && !a.SecondChoice && a.Deadline == 0 && a.Verdict != Good
}

// missedDefaultDeadline compares a run with its expectation. If it exceeds that, a baseline run of
// its kind may show that the job was slower on any size.
func (a *Attempt) missedDefaultDeadline(s setting) (late, verified bool) {
	limit, applies := a.Expected.Limit(a.InputBytes)
	if a.Seconds <= limit {
		return false, true
	}
	witness := a.firstComparable(slices.Values(s.later))
	if witness == nil && !applies {
		witness = a.firstComparable(backward(s.earlier))
	}
	if witness == nil {
		beyondAnyGrowth := limit > 0 && a.Seconds > a.Expected.LateFactor*a.Expected.MaxBaselineSeconds(a.InputBytes)
		late = applies || beyondAnyGrowth
		return late, late
	}
	if unchanged := witness.Seconds < params.MinLoadContrast*a.Expected.BaselineSeconds; applies && unchanged {
		return true, true // the witness differs from the expectation by no more than its own noise
	}
	limit, _ = history.Expectation{
		BaselineSeconds: witness.Seconds, InputBytes: witness.InputBytes, LateFactor: cmp.Or(a.Expected.LateFactor, scaling.MaxSlowdown),
	}.Limit(a.InputBytes)
	return a.Seconds > limit, true
}

// firstComparable returns the first success on the baseline with the attempt's class and about its input, or nil.
// A peak with the input of an ordinary run is compared with that too, since its size may have made it look heavy.
func (a *Attempt) firstComparable(others iter.Seq[*Attempt]) *Attempt {
	for other := range others {
		similarInput := calc.LogDistance(other.InputBytes, a.InputBytes) <= math.Log(params.MaxInputGrowth)
		inputsKnown := a.InputBytes > 0 && other.InputBytes > 0
		sameKind := other.Class == a.Class || inputsKnown && a.Class.AtPeak() && other.Class == history.Ordinary
		if other.Baseline && other.succeeded() && sameKind && similarInput {
			return other
		}
	}
	return nil
}

func backward(attempts []*Attempt) iter.Seq[*Attempt] {
	return func(yield func(*Attempt) bool) {
		for _, a := range slices.Backward(attempts) {
			if !yield(a) {
				return
			}
		}
	}
}

// repeatsExcuse reports whether the previous run on the attempt's chosen size needed an excuse too.
func (a *Attempt) repeatsExcuse(earlier []*Attempt) bool {
	for previous := range backward(earlier) {
		if previous.Configuration == a.Configuration && previous.Verdict != Pending {
			return a.Chosen && !previous.Forgiven && previous.Excuse && previous.Verdict != Good
		}
	}
	return false
}

// slowOnAnySize reports whether a late run was so much slower than expected that the baseline would have
// been late too. A memory cliff looks the same, so the size must have done at least as much work in
// time, and its previous run must have been good.
func (a *Attempt) slowOnAnySize(earlier []*Attempt) bool {
	x := a.Expected
	if !a.Chosen || !a.succeeded() || !a.Late || a.InputBytes == 0 || x.Seconds == 0 {
		return false
	}
	limit, _ := x.Limit(a.InputBytes)
	slowdown := a.Seconds / (x.Seconds * x.Growth(a.InputBytes))
	if slowdown*x.BaselineSeconds <= params.SlowDayMargin*cmp.Or(a.Deadline, limit) {
		return false
	}
	onSize := calc.Filter(earlier, func(other *Attempt) bool { return other.Configuration == a.Configuration })
	didAsMuch := func(other *Attempt) bool { return other.Verdict == Good && other.InputBytes >= a.InputBytes }
	return slices.ContainsFunc(onSize, didAsMuch) && onSize[len(onSize)-1].Verdict == Good
}

// baselineDidAsBadly reports whether the user's own settings went on to miss the same target, or to
// fail before the job's next success.
func (a *Attempt) baselineDidAsBadly(later []*Attempt) bool {
	switch {
	case a.Baseline || a.Result == Stopped:
		return false
	case a.succeeded():
		if !a.Late || a.Deadline == 0 {
			return false
		}
		witness := a.firstComparable(slices.Values(later))
		return witness != nil && witness.Late
	}
	for _, next := range later {
		// A short run that the platform calls a success may just have had little to do.
		endedEarly := next.Incomplete && (a.Incomplete || !next.Reported)
		switch {
		case next.succeeded():
			return false
		case next.Baseline && (next.Result == Failed || endedEarly):
			return true
		}
	}
	return false
}
