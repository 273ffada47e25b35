package facts

import (
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/goal"
)

// freeRate stands for the rate of a size that is not billed, so that such sizes are still ranked among themselves.
const freeRate = 1e-6

// asked returns the goal that decides the unit. A prediction has none of its own, and follows the job's search.
func (j *Job) asked() goal.Goal {
	if j.IsPrediction {
		return j.History.Goal.Searched
	}
	return j.Goal.Goal
}

// asksForCoreHours reports whether the user has named core hours, which otherwise only stand in for the cost.
func (j *Job) asksForCoreHours() bool {
	return slices.Contains(j.asked().Objectives, search.CoreHours) && !j.CostReplaced
}

// findBill returns the rates that stand for the job's cost. Prices take their place, and so does a request for core
// hours. The job may also have moved to an infrastructure that lacks their machine types.
func (j *Job) findBill() goal.Bill {
	if j.asksForCoreHours() {
		return nil
	}
	var found goal.Bill
	for size := range j.History.Goal.Bill {
		switch m := j.Machine(size); {
		case m.Rate.Known():
			return nil
		case m.VCPUs > 0:
			found = j.History.Goal.Bill
		}
	}
	return found
}

// IsBilled reports whether Slurm's bill stands for the job's cost.
func (j *Job) IsBilled() bool { return len(j.bill) > 0 }

// HasRate reports whether the cost of a size follows from a price or from Slurm's bill.
func (j *Job) HasRate(c model.Configuration) bool {
	_, isBilled := j.bill.Rate(c)
	return isBilled || j.Machine(c).Rate.Known()
}

// BillingFactor returns what Slurm bills for a core hour on a size, or 1 if it has a price or the job no bill. Every
// ranking of sizes without a price multiplies their core hours by it. A machine type without a rate gets the highest
// factor of the others, so that it is not chosen for its core hours alone.
func (j *Job) BillingFactor(c model.Configuration) (factor float64) {
	if !j.IsBilled() || j.Machine(c).Rate.Known() {
		return 1
	}
	if rate, isKnown := j.bill.Rate(c); isKnown {
		return max(rate, freeRate) / j.VCPUs(c)
	}
	for size := range j.bill {
		factor = max(factor, j.BillingFactor(size))
	}
	return factor
}

// UnitOn returns the unit in which the cost of a size is stated. GPU hours apply to a study of GPUs, and to the
// machine types of a table of GPUs, whose CPUs are unknown and count as one for each GPU. A job on whole nodes of a
// partition need not have asked for their GPUs, so it has core hours.
func (j *Job) UnitOn(c model.Configuration) goal.Unit {
	m := j.Machine(c)
	isWholeNode := m.MaxNodes > 0 && !catalog.IsPart(c.MachineType)
	countsGPUs := m.Accelerators > 0 && !isWholeNode && (j.asked().IsStudy() || m.VCPUs == float64(m.Accelerators))
	isStandInForGPU := c.MachineType == "gpu" && m.VCPUs == 1
	switch {
	case m.Rate.Known():
		return goal.USD
	case j.IsBilled():
		return goal.BillingHours
	case (countsGPUs || isStandInForGPU) && !j.asksForCoreHours():
		return goal.GPUHours
	}
	return goal.CoreHours
}

// Meter turns the runtimes of one size into costs. The zero value has no unit.
type Meter struct {
	unit    goal.Unit
	perHour float64
}

// MeterOn returns that of a size.
func (j *Job) MeterOn(c model.Configuration) Meter {
	unit := j.UnitOn(c)
	if rate, isKnown := j.bill.Rate(c); isKnown {
		return Meter{unit, rate}
	}
	if unit == goal.GPUHours && !IsStandInForCPU(c.MachineType) {
		return Meter{unit, float64(max(j.Machine(c).Accelerators, 1)) * float64(c.ScaleOut)}
	}
	return Meter{}
}

var standInForCPU = lazyregexp.New(`^other-(none$|.*(cpu|xeon|epyc))`)

// IsStandInForCPU reports whether a machine type is that of the row for a CPU in a table of GPUs. It is compared as one
// device, but has no GPU hours, and a job cannot be given several of it.
func IsStandInForCPU(machineType string) bool { return standInForCPU.MatchString(machineType) }

// Hours returns the cost of a run in the size's unit. Both results are nil if that is dollars or core hours.
func (m Meter) Hours(seconds float64) (billingHours, gpuHours *float64) {
	hours := m.perHour * seconds / time.Hour.Seconds()
	switch {
	case seconds == 0:
	case m.unit == goal.BillingHours:
		return &hours, nil
	case m.unit == goal.GPUHours:
		return nil, &hours
	}
	return nil, nil
}

// DepartsFromBill reports whether the goal asks for core hours, although the job's search was ranked by Slurm's bill.
// The two then have the same objective in their settings, but not the same answer.
func (j *Job) DepartsFromBill() bool {
	stored := j.History.Goal
	return j.asksForCoreHours() && stored.Unpriced && len(stored.Bill) > 0
}
