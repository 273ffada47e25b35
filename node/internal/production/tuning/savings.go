package tuning

import (
	"cmp"
	"fmt"

	"github.com/karasu-project/karasu/node/internal/production/advice"
	"github.com/karasu-project/karasu/node/internal/runs/jobs"
	"github.com/karasu-project/karasu/node/internal/sizing/harm"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
	"github.com/karasu-project/karasu/node/internal/sizing/savings"
	"github.com/karasu-project/karasu/node/report"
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
		current := e.GetGeneration() == l.state.GetGeneration() && !(e.GetForgiven() && e.GetMissedDeadline() && e.BaselineCostUsd != nil)
		if e.CostUsd == nil || current && (e.BaselineCostUsd == nil || i >= len(entries)-repricedRuns) {
			var comparison savings.Comparison
			if current {
				comparison = comparisons[v.stored[e.GetStoredRunId()]]
			}
			if current && e.GetPricing() == nil { // older clients did not send it
				e.Pricing = l.state.GetSettings().GetPricing()
			}
			if !bill.keepsAmounts(e, comparison) {
				bill.price(e, comparison)
			}
		}
		if e.GetState() == jobs.SecondChoice { // its size is not tuning's doing, so it neither saves nor loses
			e.BaselineCostUsd, e.MarginUsd = e.CostUsd, 0
		}
		if sizeUnknown(e) != "" {
			e.CostUsd, e.BaselineCostUsd = nil, nil
		}
		total = report.AddSavings(total, savingsOf(e))
	}
	l.status.Savings, l.status.PeerOutcomes = total, advice.PeerOutcomes(entries)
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
	one := func(when bool) uint32 {
		if when {
			return 1
		}
		return 0
	}
	lostOnTunedSize := e.GetVerdict() == string(harm.Lost) && !e.GetOnBaseline()
	lost := e.GetResult() == failed || e.GetResult() == excused || e.GetTimedOut() || lostOnTunedSize
	out := &karasuv1.RealisedSavings{Runs: 1, Trials: one(e.GetState() == stateTrial), Failures: one(lost), DeadlineMisses: one(e.GetMissedDeadline())}
	switch {
	case e.GetRuntimeSeconds() == 0:
		out.WithheldReason = "the runtime is unknown"
	case e.CostUsd == nil:
		out.WithheldReason = cmp.Or(sizeUnknown(e), e.GetUnpricedReason(), "the catalog has no price for the machine type")
	case e.BaselineCostUsd == nil: // leaving out its cost, often a peak's, would overstate the percentage saved
		out.CostUsd, out.BaselineCostUsd = e.GetCostUsd(), e.GetCostUsd()
		out.WithheldReason = cmp.Or(e.GetUnpricedReason(), fmt.Sprintf("a saving needs %d baseline runs with similar input", params.MinBaselineRuns))
	default:
		out.CostUsd, out.BaselineCostUsd, out.SavedUsd, out.MarginUsd = e.GetCostUsd(), e.GetBaselineCostUsd(), e.GetBaselineCostUsd()-e.GetCostUsd(), e.GetMarginUsd()
	}
	out.UnpricedRuns = one(out.GetWithheldReason() != "")
	out.WallTimeRuns = one(out.GetCostUsd() > 0 && !jobs.ExcludesOverhead(e) && !e.GetExcludesQueue())
	return out
}
