package tuning

import (
	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A job with StoredTuning.only_observed keeps its Slurm command unchanged until its user resumes tuning. The migration that
// sets this mark cannot see a job's command, so the mark also lies on some jobs that were tuned, and the requests decide.

// keepsObserving reports whether a request is for a marked job, and for a command that the mark is about. Its client must
// get no size at all, neither for this run nor for an outage. It would apply even the baseline, which may come from imported runs.
func (l *ledger) keepsObserving(r *karasuv1.BeginRunRequest) bool {
	return l.state.GetOnlyObserved() && r.GetSlurmWithoutPlaceholder()
}

// withObservation returns the request of a job that stays observed as one that only observes. It removes the mark
// once a request shows that the job has another kind of command.
func (l *ledger) withObservation(r *karasuv1.BeginRunRequest) *karasuv1.BeginRunRequest {
	if l.keepsObserving(r) {
		r = proto.CloneOf(r)
		r.ObserveOnly, r.SizeUnstated = true, false // a search's result must not replace the size in the script
	} else if r.SlurmWithoutPlaceholder != nil {
		l.state.OnlyObserved = false
	}
	return r
}

// endObservation lets the job's next run be tuned.
func (l *ledger) endObservation() {
	if l.state.GetOnlyObserved() {
		l.state.OnlyObserved, l.state.Settings.ObserveOnly = false, false
	}
}
