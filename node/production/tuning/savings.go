package tuning

import (
	"cmp"
	"fmt"

	"github.com/karasu-project/karasu/node/advisor/advice"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/runs/rationale"
	"github.com/karasu-project/karasu/optimizer/sizing/harm"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/savings"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// repricedRuns is the number of latest runs whose amounts are revised. It spans two control runs.
// Older amounts are final, so new prices do not rewrite the past.
const repricedRuns = 64

const ceilingReason = "the size is only a maximum until an event log shows the executors held; import the job's logs"

// account prices the runs and adds up the savings.
func (l *ledger) account(v *view) {
	entries, bill, comparisons := l.status.GetHistory(), l.biller(v.class(history.Ordinary)), v.comparisons()
	total := report.AddSavings(&karasuv1.RealisedSavings{}, l.state.GetArchived())
	for i, e := range entries {
		// revise returns the entry's amounts in one unit, given those that it had in that unit.
		revise := func(amounts *karasuv1.RunCost, tariffOf func(*karasuv1.TunedRun) tariff) *karasuv1.RunCost {
			current := e.GetGeneration() == l.state.GetGeneration() && !(e.GetForgiven() && e.GetMissedDeadline() && amounts.BaselineCost != nil)
			if amounts.Cost == nil || current && (amounts.BaselineCost == nil || i >= len(entries)-repricedRuns) {
				var comparison savings.Comparison
				if current {
					comparison = comparisons[v.stored[e.GetStoredRunId()]]
				}
				if current && e.GetPricing() == nil { // older clients did not send it
					e.Pricing = l.state.GetSettings().GetPricing()
				}
				if !bill.keepsAmounts(e, amounts, comparison) {
					amounts = bill.price(e, comparison, tariffOf(e))
				}
			}
			if e.GetState() == jobs.SecondChoice { // its size is not tuning's doing, so it neither saves nor loses
				amounts.BaselineCost, amounts.Margin = amounts.Cost, 0
			}
			if sizeUnknown(e) != "" {
				amounts.Cost, amounts.BaselineCost = nil, nil
			}
			return amounts
		}
		usd := revise(dollarsOf(e), bill.inDollars)
		e.CostUsd, e.BaselineCostUsd, e.MarginUsd, e.UnpricedReason = usd.Cost, usd.BaselineCost, usd.GetMargin(), usd.GetWithheldReason()
		switch unit, had := bill.unitOfHours(e), e.GetHours(); {
		case unit == "":
			e.Hours = nil
		case had.GetCostUnit() == string(unit):
			e.Hours = bill.label(e, revise(had, bill.inHours))
		case had.GetCost() == 0: // other amounts stay in their unit, so that a saving keeps the total of which it is a share
			e.Hours = bill.label(e, revise(&karasuv1.RunCost{}, bill.inHours))
		}
		total = report.AddSavings(total, savingsOf(e))
	}
	l.status.Savings, l.status.PeerOutcomes = total, advice.PeerOutcomes(entries)
	if v.guard.InDoubt { // a run that crashed unseen has saved nothing
		l.status.Savings = &karasuv1.RealisedSavings{
			Runs: total.GetRuns(), Trials: total.GetTrials(), Failures: total.GetFailures(), DeadlineMisses: total.GetDeadlineMisses(),
			UnpricedRuns: total.GetRuns(), WithheldReason: rationale.Doubtful.Clause(), UncomparedReason: rationale.Doubtful.Clause(),
		}
	}
}

func dollarsOf(e *karasuv1.TunedRun) *karasuv1.RunCost {
	return &karasuv1.RunCost{Cost: e.CostUsd, BaselineCost: e.BaselineCostUsd, Margin: e.GetMarginUsd(), WithheldReason: e.GetUnpricedReason()}
}

// sizeUnknown says why the size that a run was billed for is unknown, or is "".
func sizeUnknown(e *karasuv1.TunedRun) string {
	switch {
	case e.GetSizeIsCeiling() && !e.GetImported() && e.BilledScaleOut == nil:
		return ceilingReason
	case e.GetSizeUnconfirmed() && !e.GetOnBaseline():
		return "no log or placeholder shows that the size was applied"
	case e.GetConfiguration() == nil:
		return "the job's size is unknown"
	}
	return ""
}

// savingsOf returns one run's contribution; nil while it is running, or if it never started.
func savingsOf(e *karasuv1.TunedRun) *karasuv1.RealisedSavings {
	if e.GetResult() == running || e.GetNotStarted() {
		return nil
	}
	lostOnTunedSize := e.GetVerdict() == string(harm.Lost) && !e.GetOnBaseline()
	lost := e.GetResult() == failed || e.GetResult() == excused || e.GetTimedOut() || lostOnTunedSize
	out := &karasuv1.RealisedSavings{Runs: 1, Trials: one(e.GetState() == stateTrial), Failures: one(lost), DeadlineMisses: one(e.GetMissedDeadline())}
	usd, reason := contribution(e, dollarsOf(e))
	out.CostUsd, out.BaselineCostUsd, out.SavedUsd, out.MarginUsd = usd.GetCost(), usd.GetBaselineCost(), usd.GetSaved(), usd.GetMargin()
	out.UnpricedRuns, out.WallTimeRuns, out.WithheldReason, out.UncomparedReason = one(reason != ""), usd.GetWallTimeRuns(), reason, reason
	if e.GetHours() == nil {
		return out
	}
	var hours *karasuv1.SavedHours
	if hours, out.UncomparedReason = contribution(e, e.GetHours()); hours != nil {
		out.Hours = append(out.Hours, hours)
	}
	return out
}

// contribution returns what an entry's amounts add to the totals of their unit, which is nil if its cost is unknown.
// The reason is "" if it has been compared with the baseline.
func contribution(e *karasuv1.TunedRun, c *karasuv1.RunCost) (_ *karasuv1.SavedHours, reason string) {
	switch {
	case e.GetRuntimeSeconds() == 0:
		return nil, "the runtime is unknown"
	case c.Cost == nil:
		return nil, cmp.Or(sizeUnknown(e), c.GetWithheldReason(), "the catalog has no price for the machine type")
	}
	hasOnlyWallTime := c.GetCost() > 0 && !jobs.ExcludesOverhead(e) && !e.GetExcludesQueue()
	out := &karasuv1.SavedHours{CostUnit: c.GetCostUnit(), Cost: c.GetCost(), BaselineCost: c.GetCost(), WallTimeRuns: one(hasOnlyWallTime)}
	if c.BaselineCost == nil { // leaving out its cost, often a peak's, would overstate the percentage saved
		return out, cmp.Or(c.GetWithheldReason(), fmt.Sprintf("a saving needs %d baseline runs with similar input", params.MinBaselineRuns))
	}
	out.ComparedRuns, out.BaselineCost, out.Saved, out.Margin = 1, c.GetBaselineCost(), c.GetBaselineCost()-c.GetCost(), c.GetMargin()
	return out, ""
}

func one(when bool) uint32 {
	if when {
		return 1
	}
	return 0
}
