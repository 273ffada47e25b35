package harm

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/seq"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
)

// Standing is what a job's attempts allow next.
type Standing struct {
	// Harmed, Excused and Pending count the chosen runs among the latest [params.HarmWindow].
	Harmed, Excused, Pending int
	// Suspension, if set, says why the job must use the user's settings until the user resumes tuning.
	Suspension string
	// Fallback says why the next run must use the user's settings.
	Fallback     Fallback
	TrialPending bool
	Attempts     []*Attempt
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
	TooManyUnreported
)

// String returns the reason as a clause for users.
func (f Fallback) String() string {
	return [...]string{
		NoFallback:         "",
		ResultUnknown:      "the result of a run on a tuned size is unknown until its log is imported",
		WorkingSizeWasLate: "a size that had worked missed the deadline; checking whether the job has changed",
		TrialWasLate:       "the previous trial missed the deadline",
		RunFailed:          "the previous run did not succeed",
		TooManyUnreported:  "earlier runs on tuned sizes have not reported yet, and may have been killed",
	}[f]
}

// Judge gives each attempt its verdict. They are in order of start, and before are the job's runs
// from before tuning.
func Judge(attempts []*Attempt, before []*history.Run) Standing {
	s, own, recent := Standing{Attempts: attempts}, recordOf(before), window{verdicts: map[Verdict]int{}}
	for i, a := range attempts {
		if i >= params.HarmWindow {
			recent.add(attempts[i-params.HarmWindow], -1)
		}
		excusesLeft := recent.verdicts[Excused] < own.excuses(recent.chosen+1)
		a.Verdict = a.judge(attempts[i+1:], own.idles, excusesLeft)
		own.add(a)
		recent.add(a, 1)
		s.Harmed = recent.verdicts[Late] + recent.verdicts[Lost]
		s.Excused, s.Pending = recent.verdicts[Excused], recent.verdicts[Pending]
		if s.Suspension == "" && s.reachesBound(0) {
			s.Suspension = s.describeHarm()
		}
		if a.Trial && a.Verdict == Pending && !a.Forgiven {
			s.TrialPending = true
		}
	}
	s.Fallback = fallbackAfter(attempts)
	if s.Fallback == NoFallback && s.AtRisk() {
		s.Fallback = TooManyUnreported
	}
	return s
}

// AtRisk reports whether the bound is reached if the runs that have not reported were lost.
func (s *Standing) AtRisk() bool { return s.reachesBound(s.Pending) }

func (s *Standing) reachesBound(moreLost int) bool {
	lost := s.Harmed + moreLost
	return lost >= params.MaxHarmed || lost+s.Excused >= params.MaxWithExcused
}

func (s *Standing) describeHarm() string {
	text := fmt.Sprintf("%d runs within %d were lost or late on tuned sizes", s.Harmed, params.HarmWindow)
	if s.Excused > 0 {
		text += fmt.Sprintf(", and %d more excused", s.Excused)
	}
	return text
}

// window counts the verdicts of the chosen runs that the bound applies to.
type window struct {
	verdicts map[Verdict]int
	chosen   int
}

func (w *window) add(a *Attempt, n int) {
	if a.Chosen && !a.Forgiven {
		w.verdicts[a.Verdict] += n
		w.chosen += n
	}
}

// record is how the job has fared on the user's own settings.
type record struct {
	runs, failures int
	idles          bool
}

func recordOf(runs []*history.Run) record {
	return record{
		runs:     len(runs),
		failures: seq.Count(runs, func(r *history.Run) bool { return r.Outcome != model.OK }),
		idles:    slices.ContainsFunc(runs, func(r *history.Run) bool { return r.Incomplete }),
	}
}

func (r *record) add(a *Attempt) {
	if !a.Baseline || a.Verdict == Pending {
		return
	}
	r.runs++
	r.idles = r.idles || a.Incomplete
	if a.Result == Failed || a.Verdict == Excused {
		r.failures++
	}
}

// excuses returns how many of a number of chosen runs may be excused. One excuse is free; more
// need failures on the user's settings at half that rate.
func (r *record) excuses(chosen int) int { return 1 + 2*r.failures*chosen/max(r.runs, 1) }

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
		case a.Verdict == Late && !a.Trial && changeUnconfirmed:
			return WorkingSizeWasLate
		case successes > 0:
		case a.Verdict == Late:
			return TrialWasLate
		default:
			return RunFailed
		}
	}
	return NoFallback
}
