package searches

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/goal"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	// maxUsages and maxUsageBytes bound the measurements in a search's terms.
	maxUsages, maxUsageBytes = 64, 200
	maxBillingFactor         = 1e9
	// rateTolerance is the relative error of an interpolated rate.
	rateTolerance = 0.02
)

// Billing returns the rates that this request's client has sent, or nil.
func (s *Search) Billing() *karasuv1.BillingRates { return s.billing }

// takeBilling returns terms without their rates, which belong to the job. A client that has got no answer from Slurm
// sends none, so the terms then keep those of the earlier ones.
func (s *Search) takeBilling(terms *karasuv1.TrialTerms) *karasuv1.TrialTerms {
	terms = proto.CloneOf(terms)
	s.billing, terms.Billing = terms.GetBilling(), nil
	if script := terms.GetScript(); script != nil && s.billing == nil {
		script.BillingRates = s.logbook.GetTerms().GetScript().GetBillingRates()
	}
	return terms
}

// WasRankedByOtherRates reports whether the search seeks the lowest bill, and its latest client knew other rates than
// the job has now. A production run brings new ones after a change of Slurm's weights.
func (s *Search) WasRankedByOtherRates(now goal.Bill) bool {
	script, objective := s.logbook.GetTerms().GetScript(), search.Objective(s.Settings.GetObjective())
	seeksLowestBill := s.Settings.GetMinEfficiency() == 0 && (objective == search.Cost || objective == search.CoreHours)
	if script == nil || !seeksLowestBill || len(now) == 0 {
		return false
	}
	then := jobs.BillOf(script.GetBillingRates())
	for size, earlier := range then {
		if rate, isKnown := now.Rate(size); isKnown && math.Abs(rate-earlier) > rateTolerance*earlier {
			return true
		}
	}
	return len(then) == 0 // its rates followed the cores
}

// BillingFactor returns the [search.Candidate.BillingFactor] of a size whose job has no bill, because it has prices or
// was last searched by an earlier release. It accounts for the memory within one machine type.
func (g Gate) BillingFactor(c model.Configuration) float64 { return billingFactor(g.script(), c) }

func billingFactor(script *karasuv1.ScriptRequest, c model.Configuration) float64 {
	if c.MachineType != script.GetMachineType() {
		return 1
	}
	return cmp.Or(script.GetBillingFactors()[uint32(c.ScaleOut)], 1)
}

// secondsToCostOf returns the time after which a trial has used as much of the objective as an amount on a step's size, or +Inf.
func (l limits) secondsToCostOf(step *karasuv1.SearchStep, amount float64, t *karasuv1.LoggedTrial) float64 {
	script := l.terms().GetScript()
	rate, hasRate := script.GetBillingRates()[sizeOf(t).String()]
	if hasRate && step.BillingHours != nil && step.GetCoreHours() > 0 {
		return secondsUntil(amount*step.GetBillingHours()/step.GetCoreHours(), rate/time.Hour.Seconds())
	}
	amount *= billingFactor(script, sizeOfStep(step)) / billingFactor(script, sizeOf(t))
	return secondsUntil(amount, t.GetEstimate().GetObjectivePerSecond())
}

// inCostUnit adds what the trials have cost in an evaluation's unit to their spending, unless that is the unit of its cost.
func inCostUnit(spent *karasuv1.TrialSpending, logbook *karasuv1.Logbook, state *karasuv1.SearchState) *karasuv1.TrialSpending {
	total := func(recorded func(*karasuv1.LoggedTrial) float64, stated func(*karasuv1.SearchStep) float64) (hours float64) {
		for _, t := range chargedTrials(logbook) {
			// Not every site records both units, and earlier releases stored neither. A run on the same size has their ratio.
			perCoreHour := 0.0
			for _, step := range state.GetSteps() {
				if isBetter := perCoreHour == 0 || sizeOfStep(step) == sizeOf(t); isBetter && step.GetCoreHours() > 0 {
					perCoreHour = stated(step) / step.GetCoreHours()
				}
			}
			hours += cmp.Or(recorded(t), perCoreHour*t.GetCost())
		}
		return hours
	}
	switch goal.Unit(state.GetCostUnit()) {
	case goal.BillingHours:
		spent.BillingHours = new(total((*karasuv1.LoggedTrial).GetBillingHours, (*karasuv1.SearchStep).GetBillingHours))
		for _, t := range chargedTrials(logbook) {
			spent.AssumesRates = spent.GetAssumesRates() || t.GetBillingHours() == 0 && t.GetCost() > 0
			spent.HadOtherRates = spent.GetHadOtherRates() || hadOtherRate(t, state.GetSteps())
		}
	case goal.GPUHours:
		spent.GpuHours = new(total((*karasuv1.LoggedTrial).GetGpuHours, (*karasuv1.SearchStep).GetGpuHours))
	}
	return spent
}

// hadOtherRate reports whether Slurm has billed a core hour of a trial otherwise than the steps on its size state.
func hadOtherRate(t *karasuv1.LoggedTrial, steps []*karasuv1.SearchStep) bool {
	at := slices.IndexFunc(steps, func(step *karasuv1.SearchStep) bool { return sizeOfStep(step) == sizeOf(t) && step.GetCoreHours() > 0 })
	if at < 0 || t.GetBillingHours() == 0 {
		return false
	}
	stated := t.GetCost() * steps[at].GetBillingHours() / steps[at].GetCoreHours()
	return math.Abs(stated-t.GetBillingHours()) > rateTolerance*t.GetBillingHours()
}

// checkRequest validates what the terms say about the bill and the usage of a Slurm job.
func checkRequest(terms *karasuv1.TrialTerms) error {
	factors := terms.GetScript().GetBillingFactors()
	isOversized := func(u *karasuv1.ResourceUsage) bool { return proto.Size(u) > maxUsageBytes }
	switch {
	case len(terms.GetUsages()) > maxUsages, slices.ContainsFunc(terms.GetUsages(), isOversized):
		return invalid("terms", fmt.Sprintf("can have at most %d usages of %d bytes", maxUsages, maxUsageBytes))
	case len(factors) > search.MaxCandidates:
		return invalid("terms", fmt.Sprintf("can have at most %d billing factors", search.MaxCandidates))
	case terms.GetProductionScaleOut() > model.MaxScaleOut:
		return invalid("terms", fmt.Sprintf("can have a production_scale_out of at most %d", model.MaxScaleOut))
	}
	for size, factor := range factors {
		if !(factor > 0 && factor <= maxBillingFactor) {
			return invalid("terms", fmt.Sprintf("need a positive billing factor for the size %d: %g", size, factor))
		}
	}
	return cmp.Or(jobs.CheckRates("terms", terms.GetScript().GetBillingRates()), jobs.CheckRates("terms", terms.GetBilling().GetRates()))
}
