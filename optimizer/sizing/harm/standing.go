package harm

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// Standing is what a job's attempts allow next.
type Standing struct {
	// Harmed and Excused count the chosen runs among the latest [params.HarmWindow], and Unknown
	// those that are pending or unverified.
	Harmed, Excused, Unknown int
	// Tolerated counts the late ones that are not held against tuning, because the baseline is expected to be later still.
	Tolerated int
	// LateAnyway counts those of the harmed and excused runs that a late baseline would not have avoided,
	// and FutileTrials the trials among them.
	LateAnyway, FutileTrials int
	// TrialSizes counts the distinct configurations of the trials among those runs.
	TrialSizes int
	// Suspension, if set, says why the job must use the user's settings for another SuspendedRuns.
	Suspension    string
	SuspendedRuns int
	// HasLeeway is true if the job would be within the bound without the runs that were late anyway.
	HasLeeway bool
	// Fallback says why the next run must use the user's settings.
	Fallback     Fallback
	TrialPending bool
}

// Fallback is a reason to return to the user's settings for one run.
type Fallback int

// The reasons for a fallback.
const (
	NoFallback Fallback = iota
	ResultUnknown
	WorkingSizeWasLate
	TrialWasLate
	RunFailed
	RunUnverified
	TooManyUnknown
)

// String returns the reason as a clause for users.
func (f Fallback) String() string {
	return [...]string{
		NoFallback:         "",
		ResultUnknown:      "the result of a run on a tuned size is unknown until its log is imported",
		WorkingSizeWasLate: "a size that had worked missed the deadline; checking whether the job has changed",
		TrialWasLate:       "the previous trial missed the deadline",
		RunFailed:          "the previous run did not succeed",
		RunUnverified:      "the previous run had more input than any run on the baseline, and took longer than usual",
		TooManyUnknown:     "earlier runs on tuned sizes have not reported yet or are unverified, and may have done harm",
	}[f]
}

// Judge gives each attempt its verdict. They are in order of start, and before are the job's runs
// from before tuning.
func Judge(attempts []*Attempt, before []*history.Run) Standing {
	var s Standing
	idles := slices.ContainsFunc(before, func(r *history.Run) bool { return r.Verdict == history.Incomplete }) ||
		slices.ContainsFunc(attempts, func(a *Attempt) bool { return a.Baseline && a.Incomplete })
	for i, a := range attempts {
		a.Verdict, a.ByChance = a.judge(setting{attempts[:i], attempts[i+1:], idles}), false
	}
	excuseChanceFailures(attempts, before)
	recent, nextSuspension := window{}, params.HarmWindow
	for i, a := range attempts {
		recent.advance(attempts, i)
		s.count(recent)
		s.SuspendedRuns = max(0, s.SuspendedRuns-1)
		if s.SuspendedRuns == 0 && s.reachesBound(0) {
			s.Suspension = s.describeHarm()
			if counted := calc.Last(attempts[:i+1], params.HarmWindow); s.reachesBoundByChance(counted) {
				s.SuspendedRuns = runsUntilOneExpires(counted)
			} else {
				s.SuspendedRuns = nextSuspension
				nextSuspension *= 2
			}
		}
		s.TrialPending = s.TrialPending || a.Trial && a.Verdict == Pending && !a.Forgiven
	}
	if s.SuspendedRuns == 0 {
		s.Suspension = ""
	}
	s.TrialSizes = countTrialSizes(calc.Last(attempts, params.HarmWindow))
	s.Tolerated = calc.Count(calc.Last(attempts, params.HarmWindow), (*Attempt).isTolerated)
	s.Fallback = fallbackAfter(attempts)
	if s.Fallback == NoFallback && s.AtRisk() {
		s.Fallback = TooManyUnknown
	}
	s.findLeeway(calc.Last(attempts, params.HarmWindow))
	return s
}

// FirstSuspension returns why attempts first reached the bound under the verdicts that they have, or "".
func FirstSuspension(attempts []*Attempt) string {
	var s Standing
	recent := window{}
	for i := range attempts {
		recent.advance(attempts, i)
		if s.count(recent); s.reachesBound(0) {
			return s.describeHarm()
		}
	}
	return ""
}

func (s *Standing) count(w window) {
	s.Harmed, s.Excused, s.Unknown = w[Late]+w[Lost], w[Excused], w[Pending]+w[Unverified]
}

// AtRisk reports whether the bound is reached if the runs with an unknown effect did harm.
// A run's effect is unknown until it reports, so overlapping runs fall back once [params.MaxHarmed] of them
// have a tuned size.
func (s *Standing) AtRisk() bool { return s.reachesBound(s.Unknown) }

func (s *Standing) reachesBound(moreLost int) bool {
	lost := s.Harmed + moreLost
	return lost >= params.MaxHarmed || lost+s.Excused >= params.MaxWithExcused
}

// reachesBoundByChance reports whether the attempts in the window would be within the bound without their chance
// failures. Tuning is then not at fault, so the suspension lasts only as long as the bound requires.
func (s *Standing) reachesBoundByChance(counted []*Attempt) bool {
	without := *s
	without.Excused -= calc.Count(counted, func(a *Attempt) bool { return a.ByChance && !a.Forgiven })
	return !without.reachesBound(0)
}

// runsUntilOneExpires returns after how many runs the oldest miss or excused run has left the window.
func runsUntilOneExpires(counted []*Attempt) int {
	oldest := slices.IndexFunc(counted, func(a *Attempt) bool {
		return a.Chosen && !a.Forgiven && (a.Verdict.Harmful() || a.Verdict == Excused)
	})
	runsSince := len(counted) - 1 - oldest
	return params.HarmWindow - runsSince
}

func (s *Standing) describeHarm() string {
	text := fmt.Sprintf("%d runs within %d were lost or late on tuned sizes", s.Harmed, params.HarmWindow)
	if s.Harmed == 1 {
		text = fmt.Sprintf("1 run within %d was lost or late on a tuned size", params.HarmWindow)
	}
	if s.Excused > 0 {
		text += fmt.Sprintf(", and %d more excused", s.Excused)
	}
	return text
}

// window counts the verdicts of the chosen runs that the bound applies to.
type window map[Verdict]int

// advance moves the end of the window to the attempt with an index.
func (w window) advance(attempts []*Attempt, i int) {
	w.add(attempts[i], 1)
	if i >= params.HarmWindow {
		w.add(attempts[i-params.HarmWindow], -1)
	}
}

func (w window) add(a *Attempt, n int) {
	if a.Chosen && !a.Forgiven {
		w[a.Verdict] += n
	}
}

func (a *Attempt) isTolerated() bool {
	return a.Chosen && !a.Forgiven && a.succeeded() && a.Late && a.Verdict == Good
}

func countTrialSizes(attempts []*Attempt) int {
	sizes := map[model.Configuration]bool{}
	for _, a := range attempts {
		if a.Trial && !a.Forgiven {
			sizes[a.Configuration] = true
		}
	}
	return len(sizes)
}

// fallbackAfter looks back for a bad run that no success has followed yet.
func fallbackAfter(attempts []*Attempt) Fallback {
	successes := 0
	for _, a := range slices.Backward(attempts) {
		changeUnconfirmed := successes < params.ConfirmingStreak-1
		switch {
		case a.Forgiven:
		case a.Chosen && a.Result == Submitted:
			return ResultUnknown
		case a.Verdict == Pending || a.Verdict == Idle:
		case a.Verdict == Good || !a.Chosen && a.succeeded():
			successes++
		case a.Verdict == Late && !a.Trial && changeUnconfirmed, a.Verdict == Excused && a.succeeded() && successes == 0:
			return WorkingSizeWasLate
		case successes > 0:
		case a.Verdict == Unverified:
			return RunUnverified
		case a.Verdict == Late:
			return TrialWasLate
		default:
			return RunFailed
		}
	}
	return NoFallback
}
