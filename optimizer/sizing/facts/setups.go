package facts

import (
	"slices"
	"time"

	"github.com/karasu-project/karasu/optimizer/sizing/history"
)

// Spells returns the periods in which the user ran the job on one setup, oldest first. A job has none
// if tuning chose its sizes, since the ledger follows those.
func (j *Job) Spells() []history.Spell { return j.spells() }

func (j *Job) findSpells() []history.Spell {
	if slices.ContainsFunc(j.Window, func(r *history.Run) bool { return r.Chosen }) {
		return nil
	}
	return history.Spells(history.Production(j.Window))
}

// AllocatedAsNow reports whether a run held and released its workers under the same policy as [Job.Latest].
func (j *Job) AllocatedAsNow(r *history.Run) bool { return !r.Start.Before(j.reallocated()) }

// findReallocated returns when the allocation policy of [Job.Latest] began; zero is always.
func (j *Job) findReallocated() (at time.Time) {
	spells := j.Spells()
	for i := 1; i < len(spells); i++ {
		start := spells[i].Runs[0].Start
		differs := slices.ContainsFunc(spells[i-1].Setup.To(spells[i].Setup), history.Difference.OfAllocation)
		if differs && !start.After(j.Latest.Start) {
			at = start
		}
	}
	return at
}
