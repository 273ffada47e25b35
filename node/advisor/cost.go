package advisor

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/jobs"
	"github.com/karasu-project/karasu/node/internal/pricing"
	"github.com/karasu-project/karasu/node/internal/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
)

// machines returns the catalog at the prices that the task's definition states.
func (a *Advisor) machines(t *task) cluster.Catalog {
	return pricing.Apply(t.settings.GetPricing(), jobs.Machines(a.Catalog, t.workload.Infrastructure))
}

// billed returns the task's candidate at the infrastructure's billing rate instead of the
// list price.
func (a *Advisor) billed(t *task, choice catalog.Choice) search.Candidate {
	c, r := t.candidate(choice), a.Catalog.LoggedRate(t.workload.Infrastructure, choice.Machine, t.billing())
	if t.settings.GetPricing() != nil {
		r = a.machines(t)(choice.Machine.Name).Billed(t.billing()).Rate
	}
	c.USDPerHour, c.DriverUSDPerHour, c.MinimumSeconds = r.WorkerUSDPerHour, r.DriverUSDPerHour, r.MinimumSeconds
	if r.Surcharge != nil { // it is fixed for a candidate's size
		c.DriverUSDPerHour += r.Surcharge.USDPerHour(float64(c.Configuration.ScaleOut))
	}
	return c
}

// CostBasis describes what the costs of a machine type include; it is empty without a price.
func (a *Advisor) CostBasis(infrastructure, machineType string) string {
	return a.costBasis(nil, infrastructure, machineType)
}

// costBasis includes what the logs of a task's job state. t may be nil.
func (a *Advisor) costBasis(t *task, infrastructure, machineType string) string {
	m, err := a.Catalog.Lookup(infrastructure, machineType)
	if err != nil {
		return ""
	}
	basis := a.Catalog.LoggedCostBasis(infrastructure, m, t.billing())
	if basis != "" && t != nil && t.settings.GetPricing() != nil {
		return "Costs follow the definition's groups, driver and execution class, at the catalog's rates."
	}
	return basis
}

// billing returns what the logs of the task's job state about the price. t may be nil.
func (t *task) billing() model.Billing {
	if t == nil || t.job == nil {
		return model.Billing{}
	}
	return t.job.Billing()
}

// objectiveValue returns nil if the objective is unknown on the candidate.
func objectiveValue(c *search.Candidate, o search.Objective, seconds float64) *float64 {
	if v, known := c.Value(o, seconds); known {
		return &v
	}
	return nil
}

// runValue is objectiveValue of a finished run, which pays only for the executors it held.
func runValue(c search.Candidate, o search.Objective, r *model.Run) *float64 {
	c.USDPerHour *= r.MeanScaleOut() / float64(r.Configuration.ScaleOut)
	return objectiveValue(&c, o, r.RuntimeSeconds)
}
