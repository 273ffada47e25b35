package searches

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/jobs"
)

// The reasons for a trial that is required whatever the models advise.
const (
	controlReason   = "the next trial shows how the job's behaviour depends on its size"
	allFailedReason = "every trial has failed, so the job's own size is next"
	shrinkReason    = "the job's own size is measured before the job gets a smaller one"
)

// Required returns the size that must be the next trial, with a reason for users, or "" if there is none. result
// is the size on which the search would otherwise stop, or zero if it would go on.
func (g Gate) Required(result model.Configuration) (_ model.Configuration, reason string) {
	if control := jobs.Configuration(g.logbook.GetTerms().GetControlSize()); g.isOpen(control) {
		return control, controlReason
	}
	own := g.ownSize()
	shrinksJob := result.MachineType == own.MachineType && result.ScaleOut < own.ScaleOut
	switch {
	case !g.isOpen(own):
	case g.isStudy && shrinksJob: // the smaller sizes may have crashed, or the job's data may fit the caches only there
		return own, shrinkReason
	case g.needsKnownSize():
		return own, allFailedReason
	}
	return model.Configuration{}, ""
}

// ownSize returns the size on which the job is known to work: that of its Slurm script, or else its baseline. It may be zero.
func (g Gate) ownSize() model.Configuration {
	if script := g.script(); script != nil {
		return model.Configuration{MachineType: script.GetMachineType(), ScaleOut: int(script.GetScaleOut())}
	}
	return g.Baseline()
}

// Repeats returns the number of runs that the user wants on each size that decides the result. It is at least 1.
func (g Gate) Repeats() int { return max(int(g.logbook.GetTerms().GetRepeats()), 1) }

// RepeatsForPublication reports whether the client makes the third run of a study that has two.
func (g Gate) RepeatsForPublication() bool { return g.logbook.GetTerms().GetRepeatsForPublication() }

// needsKnownSize reports whether a search should turn to a size that has worked for its user.
func (g Gate) needsKnownSize() bool {
	return !g.isStudy && g.hasOnlyCrashed() && len(claimedTrials(g.logbook)) == 0
}

func (g Gate) isOpen(c model.Configuration) bool {
	return slices.Contains(g.listed, c) && !g.tried[c] && !g.isClosed(c)
}
