package searches

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	// maxUsages and maxUsageBytes bound the measurements in a search's terms.
	maxUsages, maxUsageBytes = 64, 200
	maxBillingFactor         = 1e9
)

// freeRate stands for the rate of a size that is not billed, so that such sizes are still ranked among themselves.
const freeRate = 1e-6

// BillingFactor returns the [search.Candidate.BillingFactor] of a candidate that has none yet. Where a search has Slurm's
// rate for a size without a price, the factor turns its core hours into billing hours.
func (g Gate) BillingFactor(c *search.Candidate) float64 {
	rate, isBilled := g.script().GetBillingRates()[c.Configuration.String()]
	if coreHours, isKnown := c.Value(search.CoreHours, time.Hour.Seconds()); isBilled && isKnown && c.USDPerHour == 0 {
		return max(rate, freeRate) / coreHours
	}
	return billingFactor(g.script(), c.Configuration)
}

// Bill has Slurm's rates from a search that compared models of GPU, by the size's name. Other searches have none.
type Bill map[string]float64

// Bill returns the rates by which the search ranks its sizes.
func (s *Search) Bill() Bill { return s.logbook.GetTerms().GetScript().GetBillingRates() }

// Apply ranks the unpriced candidates of advice by the bill, and reports whether it covers any of them. Advice may have
// sizes that the search lacked. One of those is billed in proportion to the dearest size of its machine type. A machine
// type without a rate gets the highest factor of the others, so that it is not chosen for its core hours alone.
func (b Bill) Apply(all []search.Candidate) (isApplied bool) {
	perUnit := map[string]float64{}
	for name, rate := range b {
		if size, err := model.ParseConfiguration(name); err == nil {
			perUnit[size.MachineType] = max(perUnit[size.MachineType], rate/float64(size.ScaleOut))
		}
	}
	factors, highest := make([]float64, len(all)), 0.0
	for i, c := range all {
		unitRate, isBilled := perUnit[c.Configuration.MachineType]
		c.BillingFactor = 0
		if coreHours, isKnown := c.Value(search.CoreHours, time.Hour.Seconds()); isBilled && isKnown {
			rate := cmp.Or(b[c.Configuration.String()], unitRate*float64(c.Configuration.ScaleOut))
			factors[i] = max(rate, freeRate) / coreHours
			highest = max(highest, factors[i])
		}
	}
	if highest == 0 {
		return false
	}
	for i := range all {
		all[i].BillingFactor = cmp.Or(factors[i], highest)
	}
	return true
}

func billingFactor(script *karasuv1.ScriptRequest, c model.Configuration) float64 {
	if c.MachineType != script.GetMachineType() {
		return 1
	}
	return cmp.Or(script.GetBillingFactors()[uint32(c.ScaleOut)], 1)
}

// billingRatio returns what Slurm bills for a unit of the objective on a step's size, over what it bills on a trial's.
func (l limits) billingRatio(step *karasuv1.SearchStep, t *karasuv1.LoggedTrial) float64 {
	script := l.terms().GetScript()
	stepRate, isStepBilled := script.GetBillingRates()[sizeOfStep(step).String()]
	trialRate, isTrialBilled := script.GetBillingRates()[sizeOf(t).String()]
	stepHours, trialHours := step.GetCoreHours()/step.GetRun().GetRuntimeSeconds(), t.GetEstimate().GetObjectivePerSecond() // of cores, per second
	if hasRates := isStepBilled && isTrialBilled && !l.isPriced(); hasRates && stepHours > 0 && trialHours > 0 {
		return max(stepRate, freeRate) / stepHours / (max(trialRate, freeRate) / trialHours)
	}
	return billingFactor(script, sizeOfStep(step)) / billingFactor(script, sizeOf(t))
}

// checkRequest validates what the terms say about the bill and the usage of a Slurm job.
func checkRequest(terms *karasuv1.TrialTerms) error {
	factors, rates := terms.GetScript().GetBillingFactors(), terms.GetScript().GetBillingRates()
	isOversized := func(u *karasuv1.ResourceUsage) bool { return proto.Size(u) > maxUsageBytes }
	switch {
	case len(terms.GetUsages()) > maxUsages, slices.ContainsFunc(terms.GetUsages(), isOversized):
		return invalid("terms", fmt.Sprintf("can have at most %d usages of %d bytes", maxUsages, maxUsageBytes))
	case max(len(factors), len(rates)) > search.MaxCandidates:
		return invalid("terms", fmt.Sprintf("can have at most %d billing factors", search.MaxCandidates))
	case terms.GetProductionScaleOut() > model.MaxScaleOut:
		return invalid("terms", fmt.Sprintf("can have a production_scale_out of at most %d", model.MaxScaleOut))
	}
	for size, factor := range factors {
		if !(factor > 0 && factor <= maxBillingFactor) {
			return invalid("terms", fmt.Sprintf("need a positive billing factor for the size %d: %g", size, factor))
		}
	}
	for size, rate := range rates {
		if _, err := model.ParseConfiguration(size); err != nil || !(rate >= 0 && rate <= maxBillingFactor) {
			return invalid("terms", fmt.Sprintf("need a size and a billing rate of at least 0: %q, %g", model.Clip(size), rate))
		}
	}
	return nil
}
