package doubt

import (
	"cmp"
	"slices"

	"github.com/karasu-project/karasu/model"
)

// Effect is what a doubt does beside holding its workload from publication. Its zero value is nothing.
type Effect struct {
	// Withholds is true if the job may be given no size but those that a step leaves trusted.
	Withholds bool
	// ClearedBy are the sizes that end the withholding, if one of them is the job's own.
	ClearedBy []model.Configuration
	// Step is why the withheld sizes may be crashes, and FirstTrial why they may be too small. Either may be zero.
	Step       Step
	FirstTrial HeavyTrial
	// EndsStudy is true if further trials would not show how the program scales either.
	EndsStudy bool
}

// HeavyTrial is a first trial that did more work than the later ones. Production may have to do that work too.
type HeavyTrial struct {
	Size    model.Configuration
	Seconds float64
	// Largest is the largest size that has completed.
	Largest model.Configuration
}

// Facts are what a workload's runs show about its sizes, whichever doubts they raise.
type Facts struct {
	// Tried have a run.
	Tried  []model.Configuration
	Trials int
	Step   Step
	// MayAllHaveCrashed is true if all sizes are about equally fast, and none is known to work.
	MayAllHaveCrashed bool
	// MayDependOnSize is true if the sizes may have done different work, as in training.
	MayDependOnSize bool
	FirstTrial      HeavyTrial
}

// MaxFutileTrials is the number of trials within which a study must begin to show how its program scales.
const MaxFutileTrials = 3

// EffectOf returns what a doubt does, whether these runs have raised it or it was stored.
func (f Facts) EffectOf(d Doubt) Effect {
	e := f.withholding(d)
	isRough := d.Reason() == model.DoubtDrift || d.Reason() == model.DoubtUnseenWorkers // the curve is still worth its few minutes
	mayStillPass := d.Provisional && (f.Trials < MaxFutileTrials || d.Kind == Jump)
	// A larger size may still complete, and the repeat of a first trial has made the curve sound.
	isMendable := d.Kind.IsAboutFailures() || d.Kind == FirstTrial
	e.EndsStudy = e.Withholds && !isRough && !mayStillPass && !isMendable
	return e
}

// withholding lets a doubt overrule measured runtimes only after a fact, for runs that are not comparable, or at a step.
// Any other shape of a curve concerns only peers.
func (f Facts) withholding(d Doubt) Effect {
	switch {
	case d.ConcernsOnlyPeers():
		return Effect{}

	// Failures say nothing against a size that has completed, and a job must not be kept on one that has failed.
	case d.Kind.IsAboutFailures():
		return Effect{Withholds: true, ClearedBy: f.Tried}
	case d.Kind == FirstTrial:
		return Effect{Withholds: true, FirstTrial: f.FirstTrial}
	case !d.Kind.SuspectsEarlyCrash():
		return Effect{Withholds: true}

	// A job whose own size is as fast shows that the larger one is merely slow.
	case f.Step.MayBeCommunication:
		return Effect{Withholds: true, Step: f.Step, ClearedBy: f.Step.Suspects}
	case f.Step.Exists():
		return Effect{Withholds: true, Step: f.Step}
	case f.MayDependOnSize:
		return Effect{Withholds: !d.ScalesUpToFastSize}

	// If the job's own size is as fast as all others, the job merely does not scale.
	case f.MayAllHaveCrashed:
		return Effect{Withholds: true, ClearedBy: f.Tried}
	}
	return Effect{}
}

// heavyTrial describes the earliest completed trial among some runs. It is zero if that was no whole run, or if the
// largest size is no remedy, because it was clearly slower than any run on the first one.
func heavyTrial(runs []model.Run, nodeOf func(string) model.Resources) HeavyTrial {
	completed := slices.DeleteFunc(slices.Clone(runs), func(r model.Run) bool { return r.Outcome != model.OK || !r.Trial })
	if len(completed) == 0 {
		return HeavyTrial{}
	}
	coresOf := func(r model.Run) float64 {
		return cores(model.Point{Configuration: r.Configuration, Resources: nodeOf(r.Configuration.MachineType)})
	}
	first := slices.MinFunc(completed, func(a, b model.Run) int { return a.Start.Compare(b.Start) })
	largest := slices.MaxFunc(completed, func(a, b model.Run) int {
		return cmp.Or(cmp.Compare(coresOf(a), coresOf(b)), cmp.Compare(a.RuntimeSeconds, b.RuntimeSeconds))
	})
	beatsLargest := func(r model.Run) bool {
		return r.Configuration == first.Configuration && aboutAsFast*r.RuntimeSeconds < largest.RuntimeSeconds
	}
	if first.Timing == model.TimingExtrapolated || largest.Configuration == first.Configuration || slices.ContainsFunc(completed, beatsLargest) {
		return HeavyTrial{}
	}
	return HeavyTrial{Size: first.Configuration, Seconds: first.RuntimeSeconds, Largest: largest.Configuration}
}
