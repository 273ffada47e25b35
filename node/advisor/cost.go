package advisor

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
)

// billed returns the task's candidate at the infrastructure's billing rate instead of the
// list price.
func (a *Advisor) billed(t *task, choice catalog.Choice) search.Candidate {
	c, r := t.candidate(choice), a.Catalog.LoggedRate(t.workload.Infrastructure, choice.Machine, t.billing())
	c.USDPerHour, c.DriverUSDPerHour, c.MinimumSeconds = r.WorkerUSDPerHour, r.DriverUSDPerHour, r.MinimumSeconds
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
	return a.Catalog.LoggedCostBasis(infrastructure, m, t.billing())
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
