package harm

import (
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// findLeeway sets HasLeeway, LateAnyway and FutileTrials from the attempts in the window, which the standing has counted.
func (s *Standing) findLeeway(recent []*Attempt) {
	chosen := calc.Filter(recent, func(a *Attempt) bool { return a.Chosen && !a.Forgiven })
	s.LateAnyway = calc.Count(chosen, (*Attempt).isLateAnyway)
	s.FutileTrials = calc.Count(chosen, func(a *Attempt) bool { return a.Trial && a.isLateAnyway() })
	lost := s.Unknown + calc.Count(chosen, func(a *Attempt) bool { return a.Verdict == Lost })
	late := calc.Count(chosen, func(a *Attempt) bool { return a.Verdict == Late && !a.isLateAnyway() })
	excusedLosses := calc.Count(chosen, func(a *Attempt) bool { return a.Verdict == Excused && !a.isLateAnyway() })
	misses := lost + late
	isWithinBound := misses < params.MaxHarmed && misses+excusedLosses < params.MaxWithExcused
	s.HasLeeway = isWithinBound && s.Fallback != RunFailed && s.Fallback != ResultUnknown
}

// isLateAnyway reports whether a late run was excused, or replaced a slower baseline that was expected to be late too.
func (a *Attempt) isLateAnyway() bool {
	replacedLateBaseline := a.Deadline > 0 && a.Expected.BaselineSeconds > max(a.Deadline, a.Expected.Seconds)
	excusedSuccess := a.Verdict == Excused && a.succeeded()
	lateLikeBaseline := a.Verdict == Late && replacedLateBaseline
	return excusedSuccess || lateLikeBaseline
}
