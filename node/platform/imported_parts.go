package platform

import (
	"cmp"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// CountNodes makes the variables describe the whole nodes that hold the plan's size, if that counts parts only because
// of an import. A later import can change such a unit, and a script would then rent a machine for each core. Parts
// that any of a job's runs state themselves, as those of a search do, are what its script counts. A run in
// production merely got its size from the import.
func (p *Plan) CountNodes(runs []model.Run) {
	statesParts := func(r model.Run) bool {
		return !r.Allocation.IsKnown() && catalog.IsPart(r.Configuration.MachineType) && !job.IsProduction(r.Origin)
	}
	isDerived := func(r model.Run) bool { return r.Allocation.IsKnown() }
	if !slices.ContainsFunc(runs, isDerived) || slices.ContainsFunc(runs, statesParts) {
		return
	}
	part, err := p.machines.Lookup(cmp.Or(p.Infrastructure, runs[0].Workload.Infrastructure), p.configuration.GetMachineType())
	if err != nil || part.PerNode == 0 || catalog.IsOnHost(part.Name) {
		return
	}
	p.TrialEnvironment = func(size *karasuv1.Configuration) []string {
		units := int(size.GetScaleOut())
		nodes := &karasuv1.Configuration{MachineType: dumpLayout{machine: part}.partition(), ScaleOut: uint32((units + part.PerNode - 1) / part.PerNode)}
		return EnvironmentOn(nodes, units)
	}
}
