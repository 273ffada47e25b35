package doubt

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
)

// maxStated bounds the doubts that the runs of one workload give it, since a client may word each run's differently.
const maxStated = 8

// OfSources returns the doubts that runs carry.
func OfSources(runs []model.Run) (doubts []Doubt) {
	for i := range slices.Backward(runs) {
		for _, source := range runs[i].Doubts {
			isKnown := slices.ContainsFunc(doubts, func(d Doubt) bool { return d.Source == source })
			if !isKnown && len(doubts) < maxStated {
				doubts = append(doubts, OfSource(source))
			}
		}
	}
	return doubts
}

// OfSource returns the doubt about a workload that one of its runs has.
func OfSource(source model.Doubt) Doubt {
	d := Doubt{Kind: Stated, Finding: source.String(), Source: source}
	switch source.Reason {
	case model.DoubtIdleCores, model.DoubtIdlePlateau, model.DoubtUnprovenGPUs, model.DoubtBusyMachine:
		d.Kind = Usage
	case model.DoubtKeptWork:
		d.Kind = FirstTrial
	default:
	}
	return d
}

// Reason returns that of the doubt's source. Runs that mix models of GPU have it even if no source says so.
func (d Doubt) Reason() model.DoubtReason {
	if d.Kind == MixedGPUs {
		return model.DoubtMixedGPUs
	}
	return d.Source.Reason
}

// ConcernsOnlyPeers reports whether the runs are still taken to show how long the user's own job takes.
func (d Doubt) ConcernsOnlyPeers() bool {
	switch reason := d.Reason(); reason {
	case model.DoubtChangedCommand: // a command often changes for a harmless reason, such as a date in an argument
		return true
	case model.DoubtJoinedVersions: // the user has said that they are one
		return true
	case model.DoubtLostGPUs: // the job's own answers compare only runs on GPUs
		return true
	case model.DoubtMaximumWorkers: // the job's own model knows the share that was held
		return true
	default:
		return d.Kind == Usage || d.Kind == SameCores || reason.AwaitsConfirmation()
	}
}

// Remedy returns sentences on how to correct the runs, or "" if there is no particular way.
func (d Doubt) Remedy() string {
	if d.Reason() == model.DoubtMixedGPUs {
		return history.MixedGPUsRemedy
	}
	return ""
}

// AssumedCores is said of a guessed table whose sizes do not count cores. It concerns the user's own answers.
const AssumedCores = "without a machine type, core hours count each node, worker or GPU as one core"
