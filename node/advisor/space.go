package advisor

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

const (
	// maxKnownTypes bounds the machine types that a default space takes from runs of
	// the same framework and algorithm, beside the catalog's nine.
	maxKnownTypes = 9
)

// defaultSpace is the catalog's, and what others who ran the same framework and
// algorithm ran it on: knowledge of a machine type is worth most on that type.
func (a *Advisor) defaultSpace(t *task, need catalog.Need, known []string) ([]catalog.Choice, error) {
	infrastructure := t.workload.Infrastructure
	out, err := a.Catalog.DefaultSpace(infrastructure, need)
	if err != nil {
		return nil, err
	}
	in := map[string]bool{}
	for _, c := range out {
		in[c.Machine.Name] = true
	}
	for _, name := range known {
		m, err := a.Catalog.Lookup(infrastructure, name)
		if err != nil || in[m.Name] || m.Executor() {
			continue
		}
		in[m.Name] = true
		for _, n := range m.ScaleOuts() {
			out = append(out, catalog.Choice{Configuration: model.Configuration{MachineType: m.Name, ScaleOut: n}, Machine: m})
		}
	}
	return a.withOwnSizes(t, out, need.Accelerators), nil
}

// followed returns the machine types that a default space takes beside the catalog's, and
// whether all have accelerators. Where the search did not begin with them but most of its
// runs were on them, its candidates follow the runs.
func (a *Advisor) followed(t *task) (types []string, accelerated bool) {
	if with, _ := a.mostlyOn(t.runs); !with || t.accelerated {
		return t.knownTypes, t.accelerated
	}
	for i := range t.runs {
		m, err := a.Catalog.Lookup(t.workload.Infrastructure, t.runs[i].Configuration.MachineType)
		if err == nil && m.Accelerated && !slices.Contains(types, m.Name) && len(types) < maxKnownTypes {
			types = append(types, m.Name)
		}
	}
	return types, true
}

// mostlyOn reports whether most of the runs were on machines with accelerators; known is
// false where the catalog knows none of their machine types.
func (a *Advisor) mostlyOn(runs []model.Run) (accelerated, known bool) {
	with, all := 0, 0
	for i := range runs {
		m, err := a.Catalog.Lookup(runs[i].Workload.Infrastructure, runs[i].Configuration.MachineType)
		if err != nil {
			continue
		}
		all++
		if m.Accelerated {
			with++
		}
	}
	return 2*with > all, all > 0
}

// freeze writes a default space into the settings, so that what peers share later
// does not change the candidates of a search that runs. Where the job runs on accelerators,
// that is also done where scale-outs are given.
func (a *Advisor) freeze(ctx context.Context, t *task) error {
	s := t.settings
	if len(s.GetConfigurations())+len(s.GetMachineTypes()) > 0 {
		return nil
	}
	var err error
	t.knownTypes, t.accelerated, err = a.knownTypes(ctx, t)
	extendsDefaults := len(s.GetScaleOuts()) == 0 && len(t.knownTypes)+len(t.history) > 0
	if err != nil || !t.accelerated && !extendsDefaults {
		return err
	}
	choices, err := a.space(t)
	if err != nil {
		return err
	}
	s.ScaleOuts = nil
	for _, c := range choices {
		s.Configurations = append(s.Configurations, wire.FromConfiguration(c.Configuration))
	}
	return nil
}

// knownTypes lists the machine types on which the own organisation or, unless the search is solo, peers
// completed the same framework and algorithm; those with the most votes first. It says whether they have
// accelerators, which all or none do.
func (a *Advisor) knownTypes(ctx context.Context, t *task) (types []string, accelerated bool, err error) {
	own, err := a.ownWithLabel(ctx, t.workload)
	if err != nil {
		return nil, false, err
	}
	var peers []search.Support
	if !t.settings.GetSolo() {
		programs, err := a.peers()
		if err != nil {
			return nil, false, err
		}
		peers = programs.of(a.programOf(t.workload)).sample(sampledJobs)
	}
	if accelerated, err = a.accelerates(ctx, t, own, peers); err != nil {
		return nil, false, err
	}
	votes := typeVotes(slices.Concat(own, peers))
	maps.DeleteFunc(votes, func(name string, _ float64) bool {
		m, err := a.Catalog.Lookup(t.workload.Infrastructure, name)
		return err != nil || m.Accelerated != accelerated
	})
	rounded := func(name string) float64 { return math.Round(votes[name] / voteTolerance) }
	names := slices.SortedFunc(maps.Keys(votes), func(x, y string) int {
		return cmp.Or(cmp.Compare(rounded(y), rounded(x)), cmp.Compare(x, y))
	})
	return names[:min(len(names), maxKnownTypes)], accelerated, nil
}

// ownWithLabel returns the own workloads with a target's framework and algorithm, including the target.
func (a *Advisor) ownWithLabel(ctx context.Context, target model.Workload) (out []search.Support, err error) {
	a.known.mu.Lock()
	defer a.known.mu.Unlock()
	nearest, err := a.ownSupports(ctx, target)
	for _, o := range nearest {
		if a.programOf(o.workload) == a.programOf(target) {
			out = append(out, o.support)
		}
	}
	return out, err
}

// accelerates says whether default candidates have accelerators: as the configuration that
// they are compared with, or else as the job's newest run, or else as most of the own
// workloads of the framework and algorithm, or else as the peers vote.
func (a *Advisor) accelerates(ctx context.Context, t *task, own, peers []search.Support) (bool, error) {
	if current := t.compared.MachineType; current != "" {
		return a.Catalog.Accelerated(t.workload.Infrastructure, current), nil
	}
	if t.workload.Job != "" {
		runs, err := a.Runs.Runs(ctx, private.Filter{Job: t.workload.Job, Latest: maxSteps})
		if err != nil {
			return false, err
		}
		runs = slices.DeleteFunc(runs, func(r model.Run) bool {
			return r.Workload.Framework != t.workload.Framework || r.Workload.Algorithm != t.workload.Algorithm
		})
		// The newest is one run, or all where nobody knows when they started.
		first := slices.IndexFunc(runs, func(r model.Run) bool { return r.Start.Equal(runs[len(runs)-1].Start) })
		if with, known := a.mostlyOn(runs[max(first, 0):]); known {
			return with, nil
		}
	}
	if accelerated, known := acceleratedByVote(own); known {
		return accelerated, nil
	}
	accelerated, _ := acceleratedByVote(peers)
	return accelerated, nil
}

// mostlyAccelerated reports whether more than half of a workload's configurations have
// accelerators.
func mostlyAccelerated(s *model.Summary) bool {
	n := 0
	for i := range s.Points {
		if s.Points[i].Resources.Accelerated {
			n++
		}
	}
	return 2*n > len(s.Points)
}
