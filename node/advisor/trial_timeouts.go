package advisor

import (
	"fmt"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
)

// A command's own time limit steers its search like a target, so the method answers a timeout with a far larger size.
// That passes over the best sizes of a program that slows down again.

// widestSkip is the largest ratio of two sizes with timeouts at which a search may go on to still larger ones. It is a
// search's usual step. A trial between them costs at most half as much as that on the larger one.
const widestSkip = 4

// exceedsOwnLimit reports whether the job's command would give up before a runtime.
func (t *evidence) exceedsOwnLimit(seconds float64) bool {
	limit := t.gate.OwnLimitSeconds()
	return limit > 0 && seconds > limit
}

// orBetweenTimeouts returns a trial in the middle of the widest gap between the sizes of a job that has always reached its
// own time limit, if the search has skipped too much or would give up. The sizes below all of them count only in the second
// case, since most jobs are slower there. Otherwise it returns the advised trial.
func (t *evidence) orBetweenTimeouts(advised policy.Trial, p *search.Problem) policy.Trial {
	choosesOnlyTrial := !t.advising() && t.capabilities().JobModel && len(t.claims) == 0
	hasAlwaysGivenUp := t.neverCompleted() && t.gate.OwnLimitSeconds() > 0
	if !choosesOnlyTrial || !hasAlwaysGivenUp {
		return advised
	}
	next, farthest, attempted := advised, 0.0, t.job.AttemptedSizes()
	for _, i := range t.openTrials(p) {
		size := p.Candidates[i].Configuration
		below, above := neighboursAmong(attempted, size)
		wasSkipped := below > 0 && above > widestSkip*below
		if !wasSkipped && !advised.Stop {
			continue
		}
		count := float64(size.ScaleOut)
		if distance := min(count/float64(max(below, 1)), float64(above)/count); distance > farthest {
			reason := fmt.Sprintf("no size has completed, but the job may be faster on %s than on larger ones", size)
			next, farthest = policy.Trial{Next: i, RunnerUp: -1, Reason: reason}, distance
		}
	}
	return next
}

// neighboursAmong returns the nearest smaller and larger scale-outs of some sizes on the machine type of another. Each may be 0.
func neighboursAmong(sizes []model.Configuration, of model.Configuration) (below, above int) {
	for _, c := range sizes {
		switch {
		case c.MachineType != of.MachineType:
		case c.ScaleOut < of.ScaleOut:
			below = max(below, c.ScaleOut)
		case above == 0 || c.ScaleOut < above:
			above = c.ScaleOut
		}
	}
	return below, above
}
