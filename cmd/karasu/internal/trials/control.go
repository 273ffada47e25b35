package trials

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// A control is a trial on the size where the job is most likely to work. It shows whether the errors of other trials depend on their size.

// maxFailedTrials is the number of failures after which a study that has never completed ends. The last is a control.
const maxFailedTrials = 5

// controlSize returns nil unless a control must be next.
func (r *Runner) controlSize() *karasuv1.Configuration {
	var size model.Configuration
	switch failed := r.failuresWithoutSuccess(); {
	case r.suspectsCrash() && !r.hasControls():
		size = r.nearestToOwn(r.isUntried)
	case r.awaitsWitness():
		size = r.witnessSize()
	case r.isStudy() && len(failed) == maxFailedTrials-1:
		wanted := failed[len(failed)-1].Configuration
		wanted.ScaleOut *= 2
		if own := r.Launch.Launcher.Own; r.isUntried(own) {
			wanted = own
		}
		size = r.nearestTo(wanted, r.isUntried)
	}
	if size.ScaleOut == 0 {
		return nil
	}
	return wire.FromConfiguration(size)
}

// witnessGrowth is how many times as large as its trials a job without a baseline is tried. It is a search's usual step.
const witnessGrowth = 4

// witnessSize returns the size on which a job is most likely to do its work, or the zero value. That is its baseline.
// A job without one has a larger size instead, unless peers' runs have allowed its search to end early.
func (r *Runner) witnessSize() model.Configuration {
	if r.Baseline != nil {
		return configuration(r.Baseline)
	}
	if r.state.GetPeers() != "" {
		return model.Configuration{}
	}
	wanted := configuration(r.state.GetIncumbent().GetConfiguration())
	wanted.ScaleOut *= witnessGrowth
	return r.nearestTo(wanted, r.isUntried)
}

// awaitsWitness reports whether a search is about to end without a run on [Runner.witnessSize], although its trials are
// no faster on larger sizes. Only that run shows whether they have all crashed, or the job merely does not scale.
func (r *Runner) awaitsWitness() bool {
	next, witness := r.state.GetNext(), r.witnessSize()
	isLastChance := next.GetStop() || configuration(next.GetPrediction().GetConfiguration()) == witness // the daemon has taken up the control
	if !isLastChance || r.isStudy() || !r.isUntried(witness) {
		return false
	}
	if r.state.GetInDoubt() {
		mayBeExempt := func(d *karasuv1.Doubt) bool { return d.GetKind() == "flat" && len(d.GetExemptSizes()) > 0 }
		return r.Baseline != nil && slices.ContainsFunc(r.state.GetDoubts(), mayBeExempt)
	}
	return r.isLevelBelow(witness)
}

// isLevelBelow reports whether the search has completed only below a size, and was equally fast everywhere. It may have
// too few sizes for the doubt of a flat curve: one early crash makes a job seem too cheap for a second trial.
func (r *Runner) isLevelBelow(size model.Configuration) bool {
	const noise = 1.05
	// Only a baseline is known to work. And peers lead a search straight to several good machine types, whose runtimes are alike.
	comparesTypes := r.Baseline != nil && r.state.GetPeers() == ""
	fastest, slowest := math.Inf(1), 0.0
	for _, step := range r.state.GetSteps() {
		run := step.GetRun()
		if run.GetOutcome() != karasuv1.Outcome_OUTCOME_OK {
			continue
		}
		c := configuration(run.GetConfiguration())
		if c.MachineType != size.MachineType && !comparesTypes || c.ScaleOut >= size.ScaleOut {
			return false
		}
		fastest, slowest = min(fastest, run.GetRuntimeSeconds()), max(slowest, run.GetRuntimeSeconds())
	}
	return slowest > 0 && slowest <= noise*fastest
}

// failuresWithoutSuccess returns the failed trials of a job that has never completed, smallest first.
func (r *Runner) failuresWithoutSuccess() []*trial {
	if fastestSeconds(r.state) > 0 {
		return nil
	}
	failed := slices.DeleteFunc(r.presentTrials(), func(t *trial) bool { return t.Outcome != model.Failed && !t.crashed() })
	slices.SortStableFunc(failed, func(a, b *trial) int { return a.Configuration.ScaleOut - b.Configuration.ScaleOut })
	return failed
}

// isUntried reports whether a size has no run, and can have a trial.
func (r *Runner) isUntried(c model.Configuration) bool {
	return c.Validate() == nil && len(stepsOn(r.state, c)) == 0 && !r.excluded(c) && r.available(c)
}

func (r *Runner) nearestToOwn(qualifies func(model.Configuration) bool) model.Configuration {
	return r.nearestTo(r.Launch.Launcher.Own, qualifies)
}

// nearestTo returns the search's size that qualifies and is nearest to one, or the zero value. It prefers the same machine type.
func (r *Runner) nearestTo(wanted model.Configuration, qualifies func(model.Configuration) bool) (nearest model.Configuration) {
	shortest := math.Inf(1)
	for _, listed := range r.review.GetListed() {
		c := configuration(listed)
		distance := math.Abs(math.Log(float64(c.ScaleOut) / float64(max(wanted.ScaleOut, 1))))
		if c.MachineType != wanted.MachineType {
			distance += math.Log(model.MaxScaleOut)
		}
		if distance <= shortest && qualifies(c) {
			nearest, shortest = c, distance
		}
	}
	return nearest
}
