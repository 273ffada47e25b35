package advisor

import (
	"context"
	"maps"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Bounds of [Advisor.Infrastructures]; commons.proto states them for clients.
const maxInfrastructures, maxOwnTypes = 20, 30

// Infrastructures lists where a new job of a framework can be sized. The user's own come first, then those of peers'
// infrastructures that the catalog knows, and then the catalog's clouds.
func (a *Advisor) Infrastructures(ctx context.Context, framework string, ofPeers []string) ([]*karasuv1.SizingInfrastructure, error) {
	own, err := a.ownMachineTypes(ctx)
	if err != nil {
		return nil, err
	}
	hasDefaults := func(name string) bool {
		return len(a.Catalog.MachineTypes(name)) > 0 || a.Catalog.SizedInExecutors(name, framework)
	}
	var out []*karasuv1.SizingInfrastructure
	for _, name := range slices.Sorted(maps.Keys(own))[:min(len(own), maxInfrastructures)] {
		types := slices.Compact(slices.Sorted(slices.Values(own[name])))
		out = append(out, &karasuv1.SizingInfrastructure{Name: name, Own: true, HasDefaults: hasDefaults(name), MachineTypes: types[:min(len(types), maxOwnTypes)]})
	}
	var others []string
	for _, name := range slices.Concat(ofPeers, a.Catalog.Clouds()) {
		isListed := own[name] != nil || slices.Contains(others, name)
		if len(others) < maxInfrastructures && !isListed && hasDefaults(name) {
			others, out = append(others, name), append(out, &karasuv1.SizingInfrastructure{Name: name, HasDefaults: true})
		}
	}
	return out, nil
}

// ownMachineTypes returns, by infrastructure, the types in the user's runs and catalog files. A type may repeat.
func (a *Advisor) ownMachineTypes(ctx context.Context) (map[string][]string, error) {
	workloads, err := a.otherOwnWorkloads(ctx, model.Workload{}, anyKind)
	if err != nil {
		return nil, err
	}
	types := map[string][]string{}
	for i := range workloads {
		s := &workloads[i].Summary
		for _, p := range s.Points {
			types[s.Topic.Infrastructure] = append(types[s.Topic.Infrastructure], p.Configuration.MachineType)
		}
	}
	for _, m := range a.Catalog.MachineTypes("") {
		if m.Source != catalog.SourceBuiltin {
			types[m.Cloud] = append(types[m.Cloud], m.Name)
		}
	}
	return types, nil
}
