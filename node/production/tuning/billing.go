package tuning

import (
	"cmp"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/sizing"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/harm"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/savings"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	unbilledReason         = "the billed time is unknown, since the run may have waited in a queue"
	unbilledBaselineReason = "the billed time of the baseline's runs is unknown"
	uncheckedReason        = "the job may have changed since its last run on the baseline"
	partialReason          = "the runtime may not cover the whole run"
	enlargedReason         = "Karasu has chosen the baseline, because the result of the job's search would have been late"
)

// biller prices the entries of one ledger.
type biller struct {
	job *sizing.Assessment
	// machines has the catalog's rates, before any entry's pricing is applied.
	machines cluster.Catalog
	// controls are the recent successful runs on the baseline.
	controls []*karasuv1.TunedRun
	// baselineBilled is true if the baseline's runtime is known to exclude the time in a queue.
	baselineBilled bool
	// baselineEnlarged is [ledger.hasEnlargedBaseline]. Nobody would have run the job there, so leaving it saves nothing.
	baselineEnlarged bool
}

func (l *ledger) biller(j *sizing.Assessment) biller {
	w, _ := l.workload()
	controls := l.recentControls()
	return biller{
		job: j, machines: jobs.Machines(l.advisor.Catalog, w.Infrastructure),
		controls: controls, baselineBilled: baselineBilled(controls), baselineEnlarged: l.baseline().EnlargedForSeconds > 0,
	}
}

func (l *ledger) recentControls() (controls []*karasuv1.TunedRun) {
	for _, e := range l.current() {
		if e.GetOnBaseline() && e.GetResult() == succeeded {
			controls = append(controls, e)
		}
	}
	return controls[max(0, len(controls)-params.UsualRuns):]
}

// baselineBilled reports whether at least half of the baseline's recent runs have a billed time.
// Savings are based on their lower median, which is then one of those.
func baselineBilled(recent []*karasuv1.TunedRun) bool {
	billed := 0
	for _, e := range recent {
		if jobs.ExcludesOverhead(e) {
			billed++
		}
	}
	return 2*billed >= len(recent)
}

// tariff has the costs of holding a mean number of workers for a time, on an entry's size and on the baseline. Both
// are in one unit, and nil is unknown.
type tariff struct {
	own, baseline func(workers, seconds float64) *float64
}

// inDollars returns an entry's tariff at the catalog's prices.
func (b biller) inDollars(e *karasuv1.TunedRun) tariff {
	machines := platform.ApplyPricing(e.GetPricing(), b.machines)
	return tariff{
		own:      machines(e.GetConfiguration().GetMachineType()).Billed(b.job.Billing()).Cost,
		baseline: machines(b.job.History.Baseline.MachineType).Billed(b.job.Billing()).Cost,
	}
}

// price returns an entry's cost and what it would have cost on the baseline, or leaves them unknown.
// m is the entry's comparison with the job's present baseline, or the zero value.
func (b biller) price(e *karasuv1.TunedRun, m savings.Comparison, t tariff) *karasuv1.RunCost {
	stated, verdict := e.GetPricing(), harm.Verdict(e.GetVerdict())
	out := &karasuv1.RunCost{WithheldReason: platform.UnknownPrice(stated, b.machines)}
	mayIncludeQueue := stated.GetUnbilledQueue() && !jobs.ExcludesOverhead(e)
	// A lost run is charged for all of its time, since leaving it out would overstate the saving.
	if mayIncludeQueue && verdict != harm.Lost {
		out.WithheldReason = cmp.Or(out.GetWithheldReason(), unbilledReason)
	}
	if out.GetWithheldReason() != "" {
		return out
	}

	workers := cmp.Or(e.GetMeanScaleOut(), float64(e.GetConfiguration().GetScaleOut()))
	if e.BilledScaleOut != nil {
		workers = e.GetBilledScaleOut()
	}
	out.Cost = t.own(workers, e.GetRuntimeSeconds())
	switch {
	case verdict == harm.Excused && b.wasEnlarged(e): // the excuse does not cover the further workers
		out.BaselineCost = out.Cost
		if usual := t.baseline(b.baselineWorkers(e, float64(b.job.History.Baseline.ScaleOut)), b.excusingSeconds(e)); usual != nil && *usual < out.GetCost() {
			out.BaselineCost = usual
		}
	case e.GetOnBaseline() || verdict == harm.Excused || verdict == harm.Idle: // it would have happened without tuning
		out.BaselineCost = out.Cost
	case verdict == harm.Lost: // it has to be repeated, so it replaced nothing
		out.BaselineCost = new(float64)
	case model.Timing(e.GetTiming()).Partial():
		out.WithheldReason = partialReason
	case (stated.GetUnbilledQueue() || e.GetBilled()) && !b.baselineBilled:
		out.WithheldReason = unbilledBaselineReason
	case m.Seconds > 0:
		baseline := t.baseline(b.baselineWorkers(e, m.Workers), m.Seconds)
		// A saving has to be confirmed, whereas extra cost is shown at once.
		confirmed := m.BaselineRuns >= params.MinBaselineRuns && verdict != harm.Unverified && !m.Unchecked
		switch costsMore := baseline != nil && *baseline < out.GetCost(); {
		case b.baselineEnlarged && !costsMore:
			out.WithheldReason = enlargedReason
		case costsMore, baseline != nil && confirmed:
			out.BaselineCost, out.Margin = baseline, m.Margin**baseline
		case m.Unchecked:
			out.WithheldReason = uncheckedReason
		}
	}
	return out
}

// excusingSeconds returns what the baseline would have taken in place of an excused run: its forecast or, if both
// that run and the baseline's next one were late, the time of the latter.
func (b biller) excusingSeconds(e *karasuv1.TunedRun) float64 {
	seconds := e.GetExpected().GetBaselineSeconds()
	controls := history.Completed(b.job.On(b.job.History.Baseline))
	next := slices.IndexFunc(controls, func(r *history.Run) bool { return r.Start.After(jobs.Start(e)) })
	if e.GetMissedDeadline() && next >= 0 && controls[next].Late {
		return max(seconds, controls[next].RuntimeSeconds)
	}
	return seconds
}

// keepsAmounts reports whether a priced entry stays as it is, because a change of the job has left it without
// a comparison. Such a change may explain a saving, but does not undo the cost of a larger size.
func (b biller) keepsAmounts(e *karasuv1.TunedRun, had *karasuv1.RunCost, m savings.Comparison) bool {
	hadExtraCost := had.GetBaselineCost() > 0 && had.GetBaselineCost() < had.GetCost()
	lostComparison := m.Seconds == 0 && harm.Verdict(e.GetVerdict()) == harm.Good
	keepsExtraCost := lostComparison && hadExtraCost && b.wasEnlarged(e)
	return had.Cost != nil && (m.Final || keepsExtraCost)
}

// wasEnlarged reports whether an entry had more vCPUs than a baseline whose runtime was known.
func (b biller) wasEnlarged(e *karasuv1.TunedRun) bool {
	hasComparison := !e.GetOnBaseline() && e.GetExpected().GetBaselineSeconds() > 0 && b.job.Tuned()
	return hasComparison && b.job.Grows(jobs.Configuration(e.GetConfiguration()))
}

// recordTime sets an entry's runtime from its report. Time that was not billed is overhead, which
// counts towards the deadline but does not depend on the size.
func recordTime(e *karasuv1.TunedRun, r *karasuv1.FinishRunRequest) {
	wall := r.GetRuntimeSeconds()
	e.Billed = r.GetBilledSeconds() > 0
	e.ExcludesQueue = r.GetExcludesQueue()
	e.RuntimeSeconds, e.Timing = wall, r.GetTiming()
	if e.GetBilled() {
		e.RuntimeSeconds = min(r.GetBilledSeconds(), wall)
	}
	e.OverheadSeconds = wall - e.GetRuntimeSeconds()
}
