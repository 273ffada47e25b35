package tuning

import (
	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A job with StoredTuning.only_observed keeps its Slurm command unchanged until its user resumes tuning. The migration that
// sets this mark cannot see a job's command, so the mark also lies on some jobs that were tuned, and the requests decide.

// keepsObserving reports whether a request is for a marked job, and for a command that the mark is about.
func (l *ledger) keepsObserving(r *karasuv1.BeginRunRequest) bool {
	switch {
	case !l.state.GetOnlyObserved():
		return false
	case r.SlurmWithoutPlaceholder != nil:
		return r.GetSlurmWithoutPlaceholder()
	case r.GetConventions() == karasuv1.Conventions_CONVENTIONS_AS_WRITTEN:
		return r.GetSizeUnconfirmed() // otherwise it has a placeholder
	}
	// The job's last run left its size open, so a client that now confirms it has begun to edit the command.
	return r.GetConventions() == karasuv1.Conventions_CONVENTIONS_UNSPECIFIED && !r.GetSizeUnconfirmed()
}

// withObservation returns the request of a job that stays observed as one that only observes. It removes the mark
// once a request shows that the job has another kind of command, or that its user has asked for tuning.
func (l *ledger) withObservation(r *karasuv1.BeginRunRequest) *karasuv1.BeginRunRequest {
	if l.keepsObserving(r) {
		r = proto.CloneOf(r)
		r.ObserveOnly, r.SizeUnstated = true, false // a search's result must not replace the size in the script
	} else if r.SlurmWithoutPlaceholder != nil || r.GetConventions() == karasuv1.Conventions_CONVENTIONS_MANAGED {
		l.state.OnlyObserved = false
	}
	return r
}

// withholdsSize reports whether a client must get no size at all, neither for this run nor for an outage. It would apply even
// the baseline, which may come from imported runs. A command that may have a placeholder cannot start without one.
func (l *ledger) withholdsSize(r *karasuv1.BeginRunRequest) bool {
	mayHavePlaceholder := r.SlurmWithoutPlaceholder == nil && (r.GetBaseline() != nil || r.GetVaryMachineType())
	return l.keepsObserving(r) && !mayHavePlaceholder
}

// endObservation lets the job's next run be tuned.
func (l *ledger) endObservation() {
	if l.state.GetOnlyObserved() {
		l.state.OnlyObserved, l.state.Settings.ObserveOnly = false, false
	}
}
