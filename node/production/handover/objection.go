package handover

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// IsResized reports whether a user has given a Slurm script another size than it had in its search, and than that search's
// result. The user then knows something that the search does not. A script that states no size has 0, and gets 1.
func IsResized(searched, present, result int) bool {
	present = max(present, 1)
	return present != max(searched, 1) && present != result
}

// ObjectionTo judges a search for a job of some size. inDoubt is the result of [rationale.InDoubt].
// The search is nil if it has been deleted, and only its runs remain.
func ObjectionTo(search *karasuv1.SearchState, production Production, inDoubt bool, ownSize int) rationale.Objection {
	isStudy := search.GetSettings().GetMinEfficiency() > 0
	switch {
	case production.Refutes(search):
		return rationale.Lost
	case search == nil && inDoubt:
		return rationale.Doubtful
	case search == nil:
		return rationale.None
	case !slices.ContainsFunc(search.GetSteps(), hasCompleted):
		return rationale.NoTrial
	case inDoubt:
		return rationale.Doubtful
	case isStudy && isUnfinished(search, ownSize):
		return rationale.Unfinished
	case search.GetUncomparedBaseline() != nil && !production.hasLeft(search.GetUncomparedBaseline()):
		return rationale.Uncompared
	}
	return rationale.None
}

// hasLeft reports whether a job that has run in production has another baseline than some size.
func (p Production) hasLeft(size *karasuv1.Configuration) bool {
	for _, run := range slices.Backward(p) {
		if run.GetOnBaseline() {
			return !proto.Equal(run.GetConfiguration(), size)
		}
	}
	return false
}

func hasCompleted(step *karasuv1.SearchStep) bool {
	return step.GetRun().GetOutcome() == karasuv1.Outcome_OUTCOME_OK
}

// isUnfinished reports whether a study was interrupted, or was ended while its answer could still have been a larger size
// up to the job's own.
// It starts on the smallest size, so its best one so far is no reason to shrink the job.
func isUnfinished(study *karasuv1.SearchState, ownSize int) bool {
	needsNoTrial := study.GetNext().GetStop() || study.GetNext().GetExhausted()
	if needsNoTrial && len(study.GetClaims()) == 0 {
		return false
	}
	if wasInterrupted := study.GetStopReason() == ""; wasInterrupted {
		return true
	}
	best, own := study.GetIncumbent().GetConfiguration().GetScaleOut(), uint32(ownSize)
	showsWaste := func(p *karasuv1.ScalingSize) bool {
		isBetween := best < p.GetNodes() && p.GetNodes() <= own
		return isBetween && p.GetRuns() > 0
	}
	points := study.GetScaling().GetPoints()
	wasteful := slices.IndexFunc(points, showsWaste)
	if wasteful < 0 {
		return best < own
	}
	wanted := study.GetNext().GetPrediction().GetConfiguration().GetScaleOut()
	return best < wanted && wanted < points[wasteful].GetNodes()
}
