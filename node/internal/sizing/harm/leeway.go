package harm

import (
	"github.com/karasu-project/karasu/node/internal/sizing/internal/seq"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
)

// Leeway is what a suspended job may run on if its baseline always misses the target. No size can then make
// a punctual run late, but any size can still lose one.
type Leeway int

// The degrees of leeway.
const (
	// NoLeeway keeps the job on its baseline, however late that is.
	NoLeeway Leeway = iota
	// SafeSizes are those that no lost run speaks against, for a job that has lost too many.
	SafeSizes
	AnySize
)

// findLeeway sets Leeway, LateAnyway and FutileTrials from the attempts in the window, which the standing has counted.
func (s *Standing) findLeeway(recent []*Attempt) {
	chosen := seq.Filter(recent, func(a *Attempt) bool { return a.Chosen && !a.Forgiven })
	s.LateAnyway = seq.Count(chosen, (*Attempt).isLateAnyway)
	s.FutileTrials = seq.Count(chosen, func(a *Attempt) bool { return a.Trial && a.isLateAnyway() })
	lost := s.Unknown + seq.Count(chosen, func(a *Attempt) bool { return a.Verdict == Lost })
	late := seq.Count(chosen, func(a *Attempt) bool { return a.Verdict == Late && !a.isLateAnyway() })
	excusedLosses := seq.Count(chosen, func(a *Attempt) bool { return a.Verdict == Excused && !a.isLateAnyway() })
	misses := lost + late
	switch {
	case misses >= params.MaxHarmedIfAlwaysLate, misses+excusedLosses >= params.MaxWithExcused:
		s.Leeway = NoLeeway
	case s.Fallback == RunFailed, s.Fallback == ResultUnknown:
		s.Leeway = NoLeeway
	case lost >= params.MaxHarmed:
		s.Leeway = SafeSizes
	default:
		s.Leeway = AnySize
	}
}

// isLateAnyway reports whether a late run was excused, or replaced a slower baseline that was expected to be late too.
func (a *Attempt) isLateAnyway() bool {
	replacedLateBaseline := a.Deadline > 0 && a.Expected.BaselineSeconds > max(a.Deadline, a.Expected.Seconds)
	return a.Verdict == Excused && a.succeeded() || a.Verdict == Late && replacedLateBaseline
}
