package cluster

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// Machine is what the catalog knows of a machine type; the zero value is nothing.
type Machine struct {
	model.Resources
	Rate catalog.Rate
	// MinNodes and MaxNodes bound the size of one job in a partition. Both are 0 for other machine types.
	MinNodes, MaxNodes int
	// Logged, if set, returns the rate given what a log states.
	Logged func(model.Billing) catalog.Rate
}

// Catalog looks up a machine type.
type Catalog func(machineType string) Machine

// Billed returns the machine at the rate that a log implies.
func (m Machine) Billed(b model.Billing) Machine {
	if m.Logged != nil {
		m.Rate = m.Logged(b)
	}
	return m
}

// Cost returns the cost in USD of holding a mean number of workers for a time; nil is unknown.
func (m Machine) Cost(workers, seconds float64) *float64 {
	if m.Rate.Known() && seconds > 0 {
		return new(m.Rate.Cost(workers, seconds))
	}
	return nil
}

// Spent returns the cost in USD of a run on this machine type; nil is unknown.
func (m Machine) Spent(r *model.Run) *float64 {
	return m.Billed(r.Billing).Cost(r.MeanScaleOut(), r.RuntimeSeconds)
}
