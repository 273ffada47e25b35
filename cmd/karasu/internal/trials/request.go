package trials

import (
	"context"

	"github.com/karasu-project/karasu/node/wrapper"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// SeeksLowestCost reports whether that is the search's goal, for which core hours may only stand in.
func (r *Runner) SeeksLowestCost() bool {
	objective := search.Objective(r.state.GetSettings().GetObjective())
	return !r.isStudy() && (objective == search.Cost || objective == search.CoreHours && !r.CountsCoreHours)
}

// BillingRates returns [wrapper.Launcher.BillingRates] for the search's sizes, unless prices or another goal rank them.
func (r *Runner) BillingRates(ctx context.Context) map[string]float64 {
	if Priced(r.state) {
		return nil
	}
	return r.Launch.Launcher.BillingRates(ctx, r.billedSizes())
}

// AppliesBillingRates is false if the daemon has got none, or is too old for them.
func (r *Runner) AppliesBillingRates() bool { return r.review.GetBillingRates() > 0 }

// billedSizes returns the sizes of a search that ranks by Slurm's bill, and otherwise nil.
func (r *Runner) billedSizes() (sizes []*karasuv1.Configuration) {
	if !r.SeeksLowestCost() {
		return nil
	}
	if r.review != nil {
		return r.review.GetListed()
	}
	for _, c := range r.candidates() {
		sizes = append(sizes, wire.FromConfiguration(c))
	}
	return sizes
}

// endings returns those of the trials that have added a run. A trial that may not have done all its work counts as stopped.
func (r *Runner) endings() (all []wrapper.SizedEnding) {
	for _, t := range r.presentTrials() {
		end := t.ending
		wasCut := t.Short != nil && t.Short.WasCut()
		if end.Kind == wrapper.Completed && (wasCut || t.crashStatus() != noCrash) {
			end.Kind = wrapper.Stopped
		}
		if t.Outcome != 0 {
			all = append(all, wrapper.SizedEnding{Ending: end, Size: t.Configuration.ScaleOut})
		}
	}
	return all
}

// lackOfMemory describes a job that has never completed, and has run out of memory that no other size would add to.
// More threads than its script has may need more memory, so such a trial shows nothing.
func (r *Runner) lackOfMemory() futility {
	launcher := r.Launch.Launcher
	if !launcher.HasFixedMemory() {
		return futility{}
	}
	for _, t := range r.failuresWithoutSuccess() {
		isPresentScript := t.Fingerprint == launcher.Fingerprint()
		lackedScriptsMemory := t.ending.LackedMemory && !t.ending.HadLessMemory
		if lackedScriptsMemory && isPresentScript && t.Configuration.ScaleOut <= max(launcher.Own.ScaleOut, 1) {
			return futility{"the job ran out of memory, and no other size would get more; raise its --mem", seeOutput(t)}
		}
	}
	return futility{}
}
