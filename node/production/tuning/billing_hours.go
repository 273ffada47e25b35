package tuning

import (
	"cmp"
	"math"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/sizing/goal"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A run without a price is accounted in the job's unit of hours, by the same rules as one in dollars. The job's table of
// rates follows its script and the site's weights, so each entry keeps the two rates of its own time.

const (
	unrecordedReason      = "the run was reported without Slurm's billing"
	unknownBaselineReason = "the baseline's rate at that time is unknown"
	// rateTolerance is the share by which a rate may differ from Slurm's. The table interpolates those of large sizes.
	rateTolerance = 0.01
)

func checkBillingRate(rate float64) error {
	if rate >= 0 && rate <= math.MaxUint64 { // the range of Slurm's counters
		return nil
	}
	return invalid("billing_rate", "must be a number from 0 to %g", float64(math.MaxUint64))
}

// recordRates stores what Slurm has billed for a run that has just been reported. The baseline's rate comes from the job's
// table, but only if that is right about the run. It is outdated if Slurm has not shown its weights since an edit.
func (l *ledger) recordRates(e *karasuv1.TunedRun, r *karasuv1.FinishRunRequest) {
	e.BillingRate, e.BaselineBillingRate = nil, nil
	if r.BillingRate == nil {
		return
	}
	bill := jobs.Rebilled(l.jobs.Bill(l.status.GetJob()), l.billing)
	listed, isListed := bill.Rate(jobs.Configuration(e.GetConfiguration()))
	agrees := isListed && math.Abs(listed-r.GetBillingRate()) <= rateTolerance*listed
	if r.GetBillingRate() > 0 || agrees { // Slurm records no billing for a free job, but may also just hide it
		e.BillingRate = r.BillingRate
	}
	hasPresentBaseline := e.GetGeneration() == l.state.GetGeneration()
	if rate, isKnown := bill.Rate(jobs.Configuration(l.status.GetBaseline())); isKnown && agrees && hasPresentBaseline {
		e.BaselineBillingRate = &rate
	}
}

// unitOfHours returns the unit of an entry without a price. It is "" if the entry has a price, or nothing that could be counted.
func (b biller) unitOfHours(e *karasuv1.TunedRun) goal.Unit {
	size := jobs.Configuration(e.GetConfiguration())
	if unit := b.job.UnitOn(size); e.CostUsd == nil && unit != goal.USD && b.job.Machine(size).VCPUs > 0 {
		return unit
	}
	return ""
}

// inHours returns an entry's tariff in [biller.unitOfHours].
func (b biller) inHours(e *karasuv1.TunedRun) tariff {
	size, baseline := jobs.Configuration(e.GetConfiguration()), b.job.History.Baseline
	unit := b.job.UnitOn(size)
	// Slurm also bills the time of an allocation that a stated runtime leaves out. The baseline would have had it too.
	var untimedSeconds float64
	if held := float64(e.GetUsage().GetElapsedSeconds()); held > 0 && unit == goal.BillingHours {
		untimedSeconds = max(held-e.GetRuntimeSeconds(), 0)
	}
	on := func(c model.Configuration, billingRate *float64) func(workers, seconds float64) *float64 {
		return func(workers, seconds float64) *float64 {
			if seconds == 0 || b.job.UnitOn(c) != unit || b.job.Machine(c).VCPUs == 0 {
				return nil
			}
			hours := (seconds + untimedSeconds) / time.Hour.Seconds()
			switch {
			case unit == goal.CoreHours:
				return new(workers * b.job.Machine(c).VCPUs * hours)
			case unit == goal.GPUHours:
				_, gpuHours := b.job.MeterOn(c).Hours(seconds)
				return gpuHours
			case billingRate == nil:
				return nil
			}
			return new(*billingRate * hours)
		}
	}
	return tariff{own: on(size, e.BillingRate), baseline: on(baseline, e.BaselineBillingRate)}
}

// label gives an entry's amounts in hours their unit, and explains those that lack a rate.
func (b biller) label(e *karasuv1.TunedRun, hours *karasuv1.RunCost) *karasuv1.RunCost {
	if hours.CostUnit = string(b.unitOfHours(e)); b.unitOfHours(e) != goal.BillingHours || e.GetRuntimeSeconds() == 0 {
		return hours
	}
	if e.BillingRate == nil {
		hours.WithheldReason = cmp.Or(hours.GetWithheldReason(), unrecordedReason)
	} else if hours.BaselineCost == nil && e.BaselineBillingRate == nil {
		hours.WithheldReason = cmp.Or(hours.GetWithheldReason(), unknownBaselineReason)
	}
	return hours
}
