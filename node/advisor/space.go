package advisor

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing"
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
		if err != nil || in[m.Name] {
			continue
		}
		in[m.Name] = true
		for _, n := range m.ScaleOuts() {
			out = append(out, catalog.Choice{Configuration: model.Configuration{MachineType: m.Name, ScaleOut: n}, Machine: m})
		}
	}
	return a.withOwnSizes(t, t.peerRange.covering(out), need.Accelerators), nil
}

// need returns what the machine types of a task's default space must have. A job that has run on
// machines, or is compared with some, stays on machines.
func (a *Advisor) need(t *task, accelerated bool) catalog.Need {
	isMachine := func(c model.Configuration) bool {
		_, isShape := model.ParseExecutorShape(c.MachineType)
		return c.MachineType != "" && !isShape
	}
	ranOnMachine := func(r model.Run) bool { return isMachine(r.Configuration) }
	onMachines := isMachine(t.compared) || slices.ContainsFunc(t.history, ranOnMachine) || slices.ContainsFunc(t.runs, ranOnMachine)
	executors := !onMachines && a.Catalog.SizedInExecutors(t.workload.Infrastructure, t.workload.Framework)
	return catalog.Need{Accelerators: accelerated, Executors: executors}
}

// admits reports whether a machine type on which others ran can join a default space.
func (a *Advisor) admits(t *task, need catalog.Need, name string) bool {
	if shape, isShape := model.ParseExecutorShape(name); isShape {
		return need.Executors && sizing.OffersExecutors(t.workload.Infrastructure, shape)
	}
	m, err := a.Catalog.Lookup(t.workload.Infrastructure, name)
	return err == nil && !need.Executors && m.Accelerated == need.Accelerators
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
	listsTypes, listsSizes := len(s.GetMachineTypes()) > 0, len(s.GetScaleOuts()) > 0
	if len(s.GetConfigurations()) > 0 || listsTypes && listsSizes {
		return nil
	}
	types, peers, accelerated, err := a.knownJobs(ctx, t)
	if err != nil {
		return err
	}
	if listsTypes {
		return a.freezeSizes(t, peers)
	}
	t.knownTypes, t.accelerated = types, accelerated
	if a.Catalog.Private(t.workload.Infrastructure) {
		t.peerRange = completedRange(peers, accelerated)
	}
	extendsDefaults := !listsSizes && (len(types)+len(t.history) > 0 || t.peerRange != coreRange{})
	if !accelerated && !extendsDefaults {
		return nil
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

// freezeSizes extends the default sizes of the machine types that the user listed to the range that
// peers measured. That is done only on a private cluster, since few would rent such sizes to try them.
func (a *Advisor) freezeSizes(t *task, peers []search.Support) error {
	if len(peers) == 0 || !a.Catalog.Private(t.workload.Infrastructure) {
		return nil
	}
	choices, err := a.space(t)
	if err != nil {
		return err
	}
	var sizes []uint32
	for _, c := range completedRange(peers, choices[0].Machine.Accelerated).covering(choices) {
		sizes = append(sizes, uint32(c.Configuration.ScaleOut))
	}
	slices.Sort(sizes)
	t.settings.ScaleOuts = slices.Compact(sizes)
	return nil
}

// knownJobs returns the machine types on which the job, and unless the search is solo other jobs of its
// program, have completed; those with the most votes first. It also returns a sample of the peers' jobs,
// and whether the types have accelerators, which all or none do.
func (a *Advisor) knownJobs(ctx context.Context, t *task) (types []string, peers []search.Support, accelerated bool, err error) {
	own, err := a.ownWithLabel(ctx, t.workload, t.settings.GetSolo())
	if err != nil {
		return nil, nil, false, err
	}
	if !t.settings.GetSolo() {
		programs, err := a.peers()
		if err != nil {
			return nil, nil, false, err
		}
		peers = programs.of(a.programOf(t.workload)).sample(sampledJobs)
	}
	if accelerated, err = a.accelerates(ctx, t, own, peers); err != nil {
		return nil, nil, false, err
	}
	votes, need := typeVotes(slices.Concat(own, peers)), a.need(t, accelerated)
	maps.DeleteFunc(votes, func(name string, _ float64) bool { return !a.admits(t, need, name) })
	rounded := func(name string) float64 { return math.Round(votes[name] / voteTolerance) }
	names := slices.SortedFunc(maps.Keys(votes), func(x, y string) int {
		return cmp.Or(cmp.Compare(rounded(y), rounded(x)), cmp.Compare(x, y))
	})
	return names[:min(len(names), maxKnownTypes)], peers, accelerated && !need.Executors, nil
}

// ownWithLabel returns the own workloads with a target's framework and algorithm, including the target.
// With solo, it returns only those of the target's job.
func (a *Advisor) ownWithLabel(ctx context.Context, target model.Workload, solo bool) (out []search.Support, err error) {
	a.known.mu.Lock()
	defer a.known.mu.Unlock()
	nearest, err := a.ownSupports(ctx, target)
	for _, o := range nearest {
		if a.programOf(o.workload) == a.programOf(target) && (!solo || o.workload.Job == target.Job) {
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
