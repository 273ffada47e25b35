package model

import "slices"

// DoubtReason says what is wrong with a run, according to its source. The values are stored, and part of the API.
type DoubtReason string

// DoubtStated is a doubt in the words of a user or a client. Its subject is that text.
const DoubtStated DoubtReason = "stated"

// The reasons that only keep runs private until their owner has seen them.
const (
	// DoubtGuessedReading has the table's file name as its subject. The checksum tells tables of one name apart.
	DoubtGuessedReading DoubtReason = "guessed-reading"
	// DoubtAdoptedLabels marks a run that has taken the labels of a later command.
	DoubtAdoptedLabels DoubtReason = "adopted-labels"
	// DoubtOnlyMeasured marks a run of a Slurm job without a size, which an approval of future jobs does not cover.
	DoubtOnlyMeasured DoubtReason = "only-measured"
)

// The reasons that come from a job's history.
const (
	// DoubtEarlierVersion marks the exported runs of a job's earlier versions. A home that does not read the
	// table's versions counts those runs again.
	DoubtEarlierVersion DoubtReason = "earlier-version"
	// DoubtReplaced marks a run that stays stored but does not count, because another measurement stands in its place.
	DoubtReplaced DoubtReason = "replaced"
	// DoubtJoinedVersions marks the runs of two versions that the user has joined, although they disagree.
	DoubtJoinedVersions DoubtReason = "joined-versions"
	// DoubtMovedToOtherGPU and DoubtMergedGPUs mark runs that were moved to a machine type which does not describe their GPUs.
	DoubtMovedToOtherGPU DoubtReason = "moved-to-other-gpu"
	DoubtMergedGPUs      DoubtReason = "merged-gpus"
	// DoubtUncountedGPUs marks a dump's runs if their job may be stored in another unit.
	DoubtUncountedGPUs DoubtReason = "uncounted-gpus"
)

// The questions that a table leaves open. Their subject is a column. They have the table's checksum, by which the
// import that answers them finds the runs.
const (
	DoubtOtherRuntime DoubtReason = "other-runtime"
	DoubtIncludedWait DoubtReason = "included-wait"
	DoubtOtherSize    DoubtReason = "other-size"
	DoubtTotalThreads DoubtReason = "total-threads"
)

// The reasons that a column of a table gives. That column is their subject.
const (
	DoubtUnequalWork    DoubtReason = "unequal-work"
	DoubtWeakScaling    DoubtReason = "stated-weak-scaling"
	DoubtHiddenSize     DoubtReason = "hidden-size"
	DoubtUnsuccessful   DoubtReason = "unsuccessful"
	DoubtPhysicalCores  DoubtReason = "physical-cores"
	DoubtMaximumWorkers DoubtReason = "maximum-workers"
	DoubtMixedGPUs      DoubtReason = "mixed-gpus"
	DoubtOtherGPU       DoubtReason = "other-gpu"
	DoubtGPUsPerNode    DoubtReason = "gpus-per-node"
	DoubtRunWithoutGPU  DoubtReason = "run-without-gpu"
	DoubtLostGPUs       DoubtReason = "lost-gpus"
	DoubtVaryingGPUs    DoubtReason = "varying-gpus"
	DoubtVaryingCPUs    DoubtReason = "varying-cpus"
)

// The reasons that the trials of a search give.
const (
	// DoubtChangedCommand marks a trial whose command or script differs from that of the first.
	DoubtChangedCommand DoubtReason = "changed-command"
	// DoubtSuspectedCrash marks a trial whose errors no other size has explained yet.
	DoubtSuspectedCrash DoubtReason = "suspected-crash"
	// DoubtBusyMachine marks a trial that other work has slowed. DoubtKeptWork marks the repeat of such a first trial, if it did far less.
	DoubtBusyMachine    DoubtReason = "busy-machine"
	DoubtKeptWork       DoubtReason = "kept-work"
	DoubtQueueInRuntime DoubtReason = "queue-in-runtime"
	DoubtTrialGPUs      DoubtReason = "trial-gpus"
	DoubtMixedNodes     DoubtReason = "mixed-nodes"
	// DoubtOtherNode has the machine type that was asked for as its subject, and the granted one as the other.
	DoubtOtherNode DoubtReason = "other-node"
	// DoubtOtherCPUs has the machine type as its subject, and counts the CPUs that each unit got.
	DoubtOtherCPUs DoubtReason = "other-cpus"
	// DoubtAddedCPUs counts the CPUs that each task got.
	DoubtAddedCPUs DoubtReason = "added-cpus"
	// DoubtFixedTasks counts the tasks of the longest step.
	DoubtFixedTasks DoubtReason = "fixed-tasks"
	// DoubtEqualFirstSizes and DoubtPlateauAtOwnSize count the script's own size.
	DoubtEqualFirstSizes  DoubtReason = "equal-first-sizes"
	DoubtPlateauAtOwnSize DoubtReason = "plateau-at-own-size"
	// DoubtIdleNode has the unit of the job's sizes as its subject.
	DoubtIdleNode DoubtReason = "idle-node"
)

// The reasons for which the runtimes are right, but the job may not have used what its sizes say.
const (
	DoubtIdleCores    DoubtReason = "idle-cores"
	DoubtIdlePlateau  DoubtReason = "idle-plateau"
	DoubtUnprovenGPUs DoubtReason = "unproven-gpus"
)

// The reasons that short trials give.
const (
	DoubtDrift          DoubtReason = "drift"
	DoubtOtherStages    DoubtReason = "other-stages"
	DoubtEarlyEnd       DoubtReason = "early-end"
	DoubtCountedRanks   DoubtReason = "counted-ranks"
	DoubtStepsDoNotGrow DoubtReason = "steps-do-not-grow"
	DoubtFixedWorkers   DoubtReason = "fixed-workers"
	DoubtUnseenWorkers  DoubtReason = "unseen-workers"
	DoubtOtherTotal     DoubtReason = "other-total"
)

// AwaitsConfirmation reports whether a reason only keeps runs private, and is no sign that their runtimes are wrong.
func (r DoubtReason) AwaitsConfirmation() bool {
	return r == DoubtGuessedReading || r == DoubtAdoptedLabels || r == DoubtOnlyMeasured
}

// Doubt says why a run may not be comparable with the job's others. Its reason says which of the other fields it
// has. The zero value is no doubt.
type Doubt struct {
	Reason         DoubtReason
	Subject, Other string
	Count, Asked   int
	Checksum       uint32
}

// DoubtOf returns a doubt about a column or a file, whose name it shortens.
func DoubtOf(reason DoubtReason, name string) Doubt {
	return Doubt{Reason: reason, Subject: Clip(name)}
}

// Exists is false for the zero value.
func (d Doubt) Exists() bool { return d.Reason != "" }

// Validate checks that the reason is known, and that the doubt can be written on one line.
func (d Doubt) Validate() error {
	if _, isKnown := doubtTexts[d.Reason]; !isKnown {
		return invalid("doubt", "has an unknown reason: %q", Clip(string(d.Reason)))
	}
	key := d.Key()
	if key == "" {
		return invalid("doubt", "states nothing")
	}
	if err := validateNames("doubt", d.Subject, d.Other); err != nil {
		return err
	}
	return validateName("doubt", key)
}

// MaxDoubts bounds the doubts of one run.
const MaxDoubts = 8

// Doubts are those of one run. No method changes the receiver, since copies of a run share it.
type Doubts []Doubt

// DoubtsFor returns the doubts of a run that has one, which needs nothing but its reason.
func DoubtsFor(reason DoubtReason) Doubts { return Doubts{{Reason: reason}} }

// Find returns the first doubt with one of some reasons, or the zero value.
func (all Doubts) Find(reasons ...DoubtReason) Doubt {
	for _, d := range all {
		if slices.Contains(reasons, d.Reason) {
			return d
		}
	}
	return Doubt{}
}

// Has reports whether a doubt has one of some reasons.
func (all Doubts) Has(reasons ...DoubtReason) bool { return all.Find(reasons...).Exists() }

// With appends those of some doubts that exist and whose reasons are new, up to [MaxDoubts].
func (all Doubts) With(more ...Doubt) Doubts {
	for _, d := range more {
		if d.Exists() && !all.Has(d.Reason) && len(all) < MaxDoubts {
			all = append(slices.Clip(all), d)
		}
	}
	return all
}

// Without returns the doubts with other reasons, or nil if there are none.
func (all Doubts) Without(reason DoubtReason) (others Doubts) {
	for _, d := range all {
		if d.Reason != reason {
			others = append(others, d)
		}
	}
	return others
}

// Or returns the doubts if there are any, and otherwise one with the given reason.
func (all Doubts) Or(reason DoubtReason) Doubts {
	if len(all) > 0 {
		return all
	}
	return DoubtsFor(reason)
}

// Validate checks each doubt, and their number.
func (all Doubts) Validate() error {
	if len(all) > MaxDoubts {
		return invalid("doubts", "are more than %d", MaxDoubts)
	}
	for _, d := range all {
		if err := d.Validate(); err != nil {
			return err
		}
	}
	return nil
}
