package trials

import (
	"context"
	"maps"

	"github.com/karasu-project/karasu/node/report"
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

// Bill returns what Slurm bills for the search's sizes. It is empty if they have prices.
func (r *Runner) Bill(ctx context.Context) wrapper.Bill {
	if Priced(r.state) {
		return wrapper.Bill{}
	}
	return r.Launcher.Bill(ctx, r.candidates())
}

// addBill adds the job's rates to some terms.
func (r *Runner) addBill(ctx context.Context, terms *karasuv1.TrialTerms) {
	r.billing = r.Bill(ctx).Rates
	if terms.Billing = r.billing; r.billing == nil || r.billing.GetFollowCores() {
		return
	}
	terms.Script.BillingRates = map[string]float64{}
	for _, size := range r.billedSizes() {
		name := report.Configuration(size)
		if rate, isKnown := r.billing.GetRates()[name]; isKnown {
			terms.Script.BillingRates[name] = rate
		}
	}
}

// Unit returns that of the search's costs.
func (r *Runner) Unit() report.CostUnit { return report.UnitOfSearch(r.state) }

// rates returns the cost of an hour on each size, by its name. It is nil if the search's unit is dollars or core hours.
func (r *Runner) rates() map[string]float64 {
	unit, rates := r.Unit(), map[string]float64{}
	if unit != report.InBillingHours && unit != report.InGPUHours {
		return nil
	}
	// The daemon's figures also cover the job's earlier rates, if Slurm has not answered.
	add := func(size *karasuv1.Configuration, hours *float64, seconds float64) {
		if hours != nil && seconds > 0 {
			rates[report.Configuration(size)] = *hours / seconds * secondsPerHour
		}
	}
	next := r.state.GetNext().GetPrediction()
	add(next.GetConfiguration(), unit.Of(next), next.GetRuntimeSeconds())
	for _, step := range r.state.GetSteps() {
		add(step.GetRun().GetConfiguration(), unit.Of(step), step.GetRun().GetRuntimeSeconds())
	}
	if unit == report.InBillingHours {
		maps.Copy(rates, r.billing.GetRates())
		return rates
	}
	for _, c := range r.candidates() {
		if gpus := r.machineOf(c).Accelerators; gpus > 0 {
			rates[c.String()] = float64(gpus) * float64(c.ScaleOut)
		}
	}
	return rates
}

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
func (s *situation) lackOfMemory() futility {
	launcher := s.Launcher
	if !launcher.HasFixedMemory() {
		return futility{}
	}
	for _, t := range s.failuresWithoutSuccess() {
		isPresentScript := t.Fingerprint == s.fingerprint
		lackedScriptsMemory := t.ending.LackedMemory && !t.ending.HadLessMemory
		if lackedScriptsMemory && isPresentScript && t.Configuration.ScaleOut <= max(launcher.Own.ScaleOut, 1) {
			return futility{"the job ran out of memory, and no other size would get more; raise its --mem", seeOutput(t)}
		}
	}
	return futility{}
}
