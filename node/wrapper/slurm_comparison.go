package wrapper

import (
	"cmp"
	"fmt"

	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Before a study concludes on a smaller size, it measures the script's own, which may be far faster than the curve
// suggests. The result is compared with that size (own_size in JSON). If a limit or the listed sizes forbid that
// trial, the study and --format say so.

// Comparison sets a study's result against the size in its script.
type Comparison struct {
	Configuration string `json:"configuration"`
	// Measured is false if the runtime on the script's size is a forecast.
	Measured bool `json:"measured"`
	// TimeRatio is the result's runtime over that of the script's size.
	TimeRatio float64 `json:"time_ratio"`
	// Unit is "core-hours" or "gpu-hours".
	Unit     string  `json:"unit"`
	Cost     float64 `json:"cost"`
	BestCost float64 `json:"best_cost"`
	// BilledRatio is what Slurm bills for a production run on the result, over that on the script's size. It is 0 if that is unknown.
	BilledRatio float64 `json:"billed_ratio,omitempty"`
	// hidesBilling is true if the site does not show how it bills.
	hidesBilling bool
	// billingFactor is as in [handover.Request.BillingFactor].
	billingFactor float64
	// statedBest is the result's cost in the unit of its study, which the text uses.
	statedBest float64
	statedUnit report.CostUnit
}

// CompareWithOwnSize returns nil unless a Slurm job states another size than its study has chosen.
func (l *Launcher) CompareWithOwnSize(study *karasuv1.Scaling) *Comparison {
	c, onSlurm := l.command.(*slurmCommand)
	own, isKnown := l.Searched().OwnSize()
	if !onSlurm || !isKnown {
		return nil
	}
	curve, best := curveThrough(study.GetPoints()), report.ChosenPoint(study)
	hasCurve := curve.IsValid() && len(report.MeasuredPoints(study)) > 1
	differs := best != nil && int(best.GetNodes()) != own.ScaleOut
	if !hasCurve || !differs {
		return nil
	}
	out := &Comparison{
		Configuration: own.String(), Measured: report.ScalingPointAt(study, uint32(own.ScaleOut)).GetRuns() > 0,
		TimeRatio: best.GetRuntimeSeconds() / curve.SecondsOn(own.ScaleOut), Unit: "core-hours", BestCost: best.GetCoreHours(),
	}
	sizeRatio := float64(best.GetNodes()) / float64(own.ScaleOut)
	if _, _, _, gpus := c.own.Stated(); gpus > 0 {
		out.Unit, out.BestCost = "gpu-hours", float64(gpus)*sizeRatio*best.GetRuntimeSeconds()/3600
	}
	out.Cost = out.BestCost / sizeRatio / out.TimeRatio
	request := c.resourcesOn(own.MachineType)
	out.BilledRatio, out.hidesBilling = request.BilledRatio(int(best.GetNodes())), !request.Memory.Allowance.Billing.IsKnown
	if unit, hours := report.CostOf(best); hours != nil {
		out.statedUnit, out.statedBest = unit, *hours
	}
	out.billingFactor = request.BillingFactor(int(best.GetNodes()))
	return out
}

// BillDiffers reports whether the costs would misstate what Slurm bills. The comparison may be nil.
func (c *Comparison) BillDiffers() bool { return c != nil && c.BilledRatio > 0 && c.billingFactor != 1 }

// String returns a sentence.
func (c *Comparison) String() string {
	own, unit, best := c.Configuration, cmp.Or(c.statedUnit, report.CostUnit(c.Unit)), cmp.Or(c.statedBest, c.BestCost)
	if !c.Measured {
		own += " (forecast)"
	}
	text := fmt.Sprintf("Against the script's own size, %s, the best one takes %.2f times as long, and ", own, c.TimeRatio)
	if c.BillDiffers() {
		return text + fmt.Sprintf("Slurm bills %.2f times as much for it with the memory that it gets in production.", c.BilledRatio)
	}
	text += fmt.Sprintf("uses %s instead of %s.", report.CoreHours(best), unit.Amount(c.Cost*best/c.BestCost))
	if c.hidesBilling {
		text += " The site does not show how it bills, so this assumes that memory is free."
	}
	return text
}
