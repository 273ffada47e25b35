// Package doubt decides whether the runs of a workload can be trusted to show how its program scales.
// [Judge] is the one check before publication and advice, whatever the source of the runs. It does no input or output.
//
// A doubt is no proof: some programs really do not scale. The user therefore has the last word.
//
// Poor scaling, a slightly superlinear curve and a memory cliff pass. So does a flat curve whose log shows idle task
// slots. A sound curve stays published if the doubt comes from runs on other sizes, from runs with a stated doubt, or
// from the latest run alone. Its records are then revised without those runs.
//
// An approval covers the runs that the user saw. They count as replaced once a size has lost half of its approved
// runtimes and the job has new ones. A hold that an upgrade cannot explain by the present rules ends only with an
// approval, or when none of its runs counts.
package doubt

import (
	"cmp"

	"github.com/karasu-project/karasu/model"
)

// Kind is the reason for a doubt.
type Kind string

// The kinds.
const (
	// Flat curves are flat or rise from their smallest size.
	Flat Kind = "flat"
	// Rising curves have a size that is several times as slow as a smaller one.
	Rising Kind = "rising"
	// SlowTrial searches have a trial that is implausibly slow beside the others.
	SlowTrial Kind = "slow-trial"
	// Superlinear curves fall far faster than their size grows, and no memory cliff explains that.
	Superlinear Kind = "superlinear"
	// Jump curves lose efficiency, and then have a size that is far faster than the two before it suggest.
	Jump Kind = "jump"
	// TooFast sizes are far faster than another of any machine type, beyond what their cores explain.
	TooFast Kind = "too-fast"
	// EqualRuntimes are those of a job that takes about as long on several times the cores.
	EqualRuntimes Kind = "equal-runtimes"
	// FirstTrial searches have a first trial that did far more work than its repeat.
	FirstTrial Kind = "first-trial"
	// SameCores curves are flat, because the job keeps the same cores busy on every size.
	SameCores Kind = "same-cores"
	// OneSize curves have one completed size, and several failed ones.
	OneSize Kind = "one-size"
	// Unfinished curves have only runs that reached a time limit.
	Unfinished Kind = "unfinished"
	// WeakScaling curves have a larger input on each larger size.
	WeakScaling Kind = "weak-scaling"
	// Inverted comparisons have GPUs that are far faster than much stronger models.
	Inverted Kind = "inverted"
	// MixedGPUs runs have several models of GPU on one machine type.
	MixedGPUs Kind = "mixed-gpus"
	// Stated doubts come from the source of a run: see [model.Run].
	Stated Kind = "stated"
	// Usage doubts also come from the source: the runtimes are right, but the job may not have used what its sizes say.
	Usage Kind = "usage"
)

// SuspectsEarlyCrash reports whether a kind of doubt can come from sizes on which the job has ended early.
func (k Kind) SuspectsEarlyCrash() bool { return k.IsAboutShape() || k == SlowTrial }

// IsAboutShape reports whether a kind of doubt comes from comparing the runtimes of sizes.
func (k Kind) IsAboutShape() bool {
	return k == Flat || k == Rising || k == Superlinear || k == Jump || k.isAboutWork()
}

// isAboutWork reports whether a kind of doubt only states the result of [OfWork].
func (k Kind) isAboutWork() bool { return k == TooFast || k == EqualRuntimes }

// IsAboutFailures reports whether a kind of doubt comes from runs that did not complete.
func (k Kind) IsAboutFailures() bool { return k == OneSize || k == Unfinished }

// Causes lists the usual mistakes behind a kind of doubt. It is "" if the finding says it all.
func (k Kind) Causes() string {
	switch k {
	case Flat, EqualRuntimes:
		return "the program does not use the added resources, as with a fixed number of ranks or threads; it fails early without an exit code; " +
			"the work grows with the size or ends at a time limit; the values are not runtimes; the trials found the output of an earlier one; or the problem is too small to scale"
	case Rising:
		return "the program failed early on the smaller size without an exit code, as after running out of memory in a pipe; it did less work there; " +
			"or the larger size is far too large"
	case TooFast:
		return "the program failed early on the fast size without an exit code; it did less work there; or the slow size suits it very badly"
	case SlowTrial:
		return "the program failed early on the fast sizes without an exit code; or the slow trial hung"
	case FirstTrial:
		return "the later trials found its output or a cache, and production may have to do that work too; or it downloaded or indexed something once"
	case Superlinear, Jump:
		return "the program failed early on the larger size without an exit code, as with a fixed decomposition; it resumed a checkpoint; or it did less work"
	case OneSize:
		return "the script or the input fixes the number of ranks or domains; runs at the same time disturbed each other's files; or the other sizes have too little memory"
	case Disagreeing:
		return "several inputs or programs share the job's name; a script ended early without an exit code; " +
			"or the runs had different numbers of ranks, threads or GPUs, which their source does not show"
	case Inverted:
		return "the values are speeds or prices, and were read as times; the program failed early or did less work on the weaker GPU; " +
			"the numbers of GPUs are wrong; or the GPU does not limit the job"
	default:
		return ""
	}
}

// Doubt is a reason to hold a workload for the user's approval.
type Doubt struct {
	Kind Kind
	// Finding says what the runs show.
	Finding string
	// Source is the doubt that the doubtful runs have. It is zero if the doubt is about the whole curve.
	Source model.Doubt
	// Provisional is true if a run on a larger size may still remove the doubt.
	Provisional bool
	// ScalesUpToFastSize is true for a rising curve whose smaller sizes confirm the runtime of its fast one.
	ScalesUpToFastSize bool
	// Effect is set by [Judge].
	Effect Effect
}

// Key is the same for as long as an approval should last: further runs change the figures of a curve, but not its doubt.
func (d Doubt) Key() string { return cmp.Or(d.Source.Key(), string(d.Kind)) }

// ID identifies the doubt among those of all workloads.
func (d Doubt) ID(w model.Workload) string { return model.OriginID(w.Identity() + d.Key()) }

// maxBusyShare is the share of its slots that a job can use if half of them give nearly the same runtime,
// which is minSpeedUp / 2, with a margin for noise.
const maxBusyShare = 0.65

// ExplainsFlatCurve reports whether the log of a job's largest size shows that it had too few tasks for its slots.
func ExplainsFlatCurve(busyShare float64) bool {
	return busyShare > 0 && busyShare <= maxBusyShare
}
