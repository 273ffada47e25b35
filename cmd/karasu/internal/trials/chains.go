package trials

import (
	"slices"
	"strings"

	"github.com/karasu-project/karasu/node/report"
)

// submittedJobs returns the IDs of the Slurm jobs that the search's trials seem to have submitted.
func (r *Runner) submittedJobs() (ids []string) {
	for _, t := range r.trials {
		for _, id := range t.Submitted {
			if !slices.Contains(ids, id) {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

// noteSubmitted names the jobs that a trial has submitted, such as a step that follows it.
func (r *Runner) noteSubmitted(t *trial) {
	if t.ending.Slurm == nil {
		return
	}
	known := r.submittedJobs()
	for _, other := range r.trials {
		if other.Ending != nil { // the supervisor knows only the trials that are still in the journal
			known = append(known, other.Ending.JobID)
		}
	}
	added := slices.DeleteFunc(strings.Fields(t.ending.Slurm.Submitted), func(id string) bool { return slices.Contains(known, id) })
	if len(added) == 0 {
		return
	}
	t.Submitted = append(t.Submitted, added...)
	r.Note("warning: %s came from the nodes of the trial on %s, and further trials may submit more, unless --trial-time blocks that: %s",
		report.Counted(len(added), "Slurm job"), t.Configuration, strings.Join(added, " "))
}
