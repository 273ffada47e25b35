package doubt

import (
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
)

// Reason identifies the doubts that commands and pages treat in a way of their own. Most have the kind [Stated].
type Reason string

// The reasons. They are part of the API.
const (
	ReasonGuessedReading Reason = "guessed-reading"
	ReasonAdoptedLabels  Reason = "adopted-labels"
	ReasonOnlyMeasured   Reason = "only-measured"
	ReasonMixedGPUs      Reason = "mixed-gpus"
	ReasonOther          Reason = "other"
)

// Reason is never "".
func (d Doubt) Reason() Reason {
	if d.Kind == MixedGPUs {
		return ReasonMixedGPUs
	}
	return reasonOf(d.Stated)
}

// reasonOf decodes a stored [model.Run.Doubt]. Its texts cannot change, because approvals and holds are keyed by them.
func reasonOf(stated string) Reason {
	switch {
	case model.IsGuessedReading(stated):
		return ReasonGuessedReading
	case stated == AdoptedLabels:
		return ReasonAdoptedLabels
	case stated == OnlyMeasured:
		return ReasonOnlyMeasured
	case strings.HasSuffix(stated, model.MixedGPUsClaim):
		return ReasonMixedGPUs
	}
	return ReasonOther
}

// AwaitsConfirmation reports whether a doubt only keeps runs private, and is no sign that their runtimes are wrong.
func (r Reason) AwaitsConfirmation() bool {
	return r == ReasonGuessedReading || r == ReasonAdoptedLabels || r == ReasonOnlyMeasured
}

// Wording returns what users read in place of a finding, or "" if they read the finding. The stored text of
// [OnlyMeasured] becomes untrue once the job states its nodes.
func (r Reason) Wording() string {
	if r == ReasonOnlyMeasured {
		return "they were measured while the Slurm job stated no number of nodes"
	}
	return ""
}

// Remedy returns sentences on how to correct the runs, or "" if there is no particular way.
func (r Reason) Remedy() string {
	if r == ReasonMixedGPUs {
		return history.MixedGPUsRemedy
	}
	return ""
}

// AssumedCores is said of a guessed table whose sizes do not count cores. It concerns the user's own answers.
const AssumedCores = "without a machine type, core hours count each node, worker or GPU as one core"
