package rationale

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/doubt"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// InDoubt reports whether a job's doubts withhold a move. It alone decides that, for every answer and for tuning.
func InDoubt(doubts []*karasuv1.Doubt, m Move) bool {
	return slices.ContainsFunc(doubts, m.isWithheldBy)
}

// MayDecide reports whether some doubts could put any move in doubt.
func MayDecide(doubts []*karasuv1.Doubt) bool {
	return InDoubt(doubts, Move{Goal: Study}) || InDoubt(doubts, Move{Goal: LowestCost})
}

func (m Move) isWithheldBy(d *karasuv1.Doubt) bool {
	kind, work := doubt.Kind(d.GetKind()), d.GetWork()
	ownHasRun := isAmong(m.Own, d.GetTriedSizes())
	switch {
	case d.GetConcernsOnlyPeers(), d.GetConfirmed():
		return false

	// The lowest cost needs no plausible curve, but only a size on which the job does its work.
	case m.Goal == LowestCost && work != nil:
		if ownIsAsFast := isAmong(m.Own, work.GetSuspectSizes()); ownIsAsFast && work.GetMayBeCommunication() {
			return false
		}
		mayAllHaveCrashed := work.GetEqualRuntimes() && !ownHasRun
		isForecast := !isAmong(m.Named, d.GetTriedSizes()) // it is based on all runs, including the suspect ones
		return mayAllHaveCrashed || isAmong(m.Named, work.GetSuspectSizes()) || isForecast && len(work.GetSuspectSizes()) > 0
	case kind.ConcernsOnlyCost(), d.GetScalesUpToFastSize():
		return false

	// A study asks for the very shape that is doubted.
	case m.Goal == Study:
		return true

	// Failures say nothing against a size that has completed, and a job must not be kept on one that has failed.
	case kind.IsAboutFailures():
		return !ownHasRun

	// If the job's own size is as fast as all others, the job merely does not scale.
	default:
		return !work.GetEqualRuntimes() || !ownHasRun
	}
}

// isAmong reports whether a size, which may be nil, is in a list of a doubt.
func isAmong(size *karasuv1.Configuration, spelled []string) bool {
	return size != nil && slices.Contains(spelled, model.Configuration{MachineType: size.GetMachineType(), ScaleOut: int(size.GetScaleOut())}.String())
}
