package advisor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/peers/peerindex"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// freeze returns the request with its default space written into the settings, so that what peers share
// later does not change the candidates of a search. If the job runs on accelerators, that is also done
// where scale-outs are given.
func (a *Advisor) freeze(ctx context.Context, r request) (request, error) {
	s := r.settings
	listsTypes, listsSizes := len(s.GetMachineTypes()) > 0, len(s.GetScaleOuts()) > 0
	if len(s.GetConfigurations()) > 0 || listsTypes && listsSizes {
		return r, nil
	}
	types, peers, accelerated, err := a.knownJobs(ctx, r)
	if err != nil {
		return r, err
	}
	if listsTypes {
		return a.freezeSizes(r, peers)
	}
	extra := extension{types: types, accelerated: accelerated}
	if r.startsFromCompared {
		extra.baselineType = r.compared.MachineType
	}
	if a.Catalog.Private(r.workload.Infrastructure) {
		extra.cores = completedRange(peers, accelerated)
	}
	extendsDefaults := !listsSizes && (len(types)+len(r.past.runs) > 0 || extra.cores != coreRange{})
	if !accelerated && !extendsDefaults && !r.startsFromCompared {
		return r, nil
	}
	choices, err := a.space(r, nil, extra)
	if err != nil {
		return r, err
	}
	r.accelerated = accelerated
	sizes := configurationsIn(choices)
	if r.startsFromCompared && !listsSizes && !slices.Contains(sizes, r.compared) {
		sizes = append(sizes, r.compared)
	}
	return r.among(sizes), nil
}

// freezeAround is [Advisor.freeze] for a search with a baseline, which may be nil. The baseline's machine type and
// its scale-out each join the candidates, unless the user has listed others. Default types have GPUs if it has.
func (a *Advisor) freezeAround(ctx context.Context, r request, baseline *karasuv1.Configuration) (request, error) {
	if baseline == nil || len(r.settings.GetConfigurations()) > 0 {
		return a.freeze(ctx, r)
	}
	size, err := a.spelled(r, baseline)
	if listsTypes := len(r.settings.GetMachineTypes()) > 0; listsTypes {
		listsSizes := len(r.settings.GetScaleOuts()) > 0
		if r, err = a.freeze(ctx, r); err != nil || listsSizes {
			return r, err
		}
		return a.withScaleOutOf(r, size)
	}
	if err != nil { // nothing would say whether the job needs GPUs
		return r, fmt.Errorf("baseline: %w", err)
	}
	r.compared, r.startsFromCompared = size, true
	r, err = a.freeze(ctx, r)
	r.compared, r.startsFromCompared = model.Configuration{}, false // later requests of the search have only its settings
	return r, err
}

// withScaleOutOf adds a size's scale-out to the default ones of a request that lists its machine type. A study keeps its steps.
func (a *Advisor) withScaleOutOf(r request, size model.Configuration) (request, error) {
	choices, err := a.space(r, nil, extension{})
	if err != nil {
		return r, err
	}
	sizes := configurationsIn(choices)
	hasType := slices.ContainsFunc(sizes, func(c model.Configuration) bool { return c.MachineType == size.MachineType })
	if !hasType || slices.Contains(sizes, size) || r.goal.IsStudy() {
		return r, nil
	}
	scaleOuts := []uint32{uint32(size.ScaleOut)}
	for _, c := range sizes {
		scaleOuts = append(scaleOuts, uint32(c.ScaleOut))
	}
	slices.Sort(scaleOuts)
	return r.edited(func(s *karasuv1.SearchSettings) { s.ScaleOuts = slices.Compact(scaleOuts) }), nil
}

// freezeSizes extends the default sizes of the machine types that the user listed to the range that
// peers measured. That is done only on a private cluster, since few would rent such sizes to try them.
func (a *Advisor) freezeSizes(r request, peers []search.Support) (request, error) {
	if len(peers) == 0 || !a.Catalog.Private(r.workload.Infrastructure) {
		return r, nil
	}
	choices, err := a.space(r, nil, extension{})
	if err != nil {
		return r, err
	}
	var sizes []uint32
	for _, c := range completedRange(peers, choices[0].Machine.Accelerated).covering(choices) {
		sizes = append(sizes, uint32(c.Configuration.ScaleOut))
	}
	slices.Sort(sizes)
	return r.edited(func(s *karasuv1.SearchSettings) { s.ScaleOuts = slices.Compact(sizes) }), nil
}

// knownJobs returns the machine types on which the job, and unless the search is solo other jobs of its
// program, have completed; those with the most votes first. It also returns a sample of the peers' jobs,
// and whether the types have accelerators, which all or none do.
func (a *Advisor) knownJobs(ctx context.Context, r request) (types []string, peers []search.Support, accelerated bool, err error) {
	own, err := a.ownWithLabel(ctx, r.workload, r.settings.GetSolo())
	if err != nil {
		return nil, nil, false, err
	}
	if !r.settings.GetSolo() {
		published, err := a.peers.Of(a.programOf(r.workload))
		if err != nil {
			return nil, nil, false, err
		}
		peers = a.peers.Named(published.Sample(peerindex.SampledJobs), r.workload.Infrastructure)
	}
	if accelerated, err = a.accelerates(ctx, r, own, peers); err != nil {
		return nil, nil, false, err
	}
	votes, need := peerindex.TypeVotes(slices.Concat(own, peers)), a.need(r, nil, accelerated)
	maps.DeleteFunc(votes, func(name string, _ float64) bool { return !a.admits(r, need, name) })
	rounded := func(name string) float64 { return math.Round(votes[name] / peerindex.VoteTolerance) }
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
	nearest, err := a.ownSupports(ctx, target, anyKind)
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
func (a *Advisor) accelerates(ctx context.Context, r request, own, peers []search.Support) (bool, error) {
	if current := r.compared.MachineType; current != "" {
		return a.Catalog.Accelerated(r.workload.Infrastructure, current), nil
	}
	if r.workload.Job != "" {
		runs, err := a.Runs.Runs(ctx, private.Filter{Job: r.workload.Job, Latest: maxSteps})
		if err != nil {
			return false, err
		}
		runs = slices.DeleteFunc(runs, func(run model.Run) bool {
			return run.Workload.Framework != r.workload.Framework || run.Workload.Algorithm != r.workload.Algorithm
		})
		// A failure without accelerators, as when a script forgets to ask for them, does not end their use.
		failedWithout := func(run model.Run) bool {
			return run.Outcome != model.OK && !a.Catalog.Accelerated(run.Workload.Infrastructure, run.Configuration.MachineType)
		}
		if slices.ContainsFunc(runs, func(run model.Run) bool { return run.Outcome == model.OK }) {
			runs = slices.DeleteFunc(runs, failedWithout)
		}
		// The newest is one run, or all where nobody knows when they started.
		first := slices.IndexFunc(runs, func(run model.Run) bool { return run.Start.Equal(runs[len(runs)-1].Start) })
		if with, known := a.mostlyOn(runs[max(first, 0):]); known {
			return with, nil
		}
	}
	if accelerated, known := peerindex.AcceleratedByVote(own); known {
		return accelerated, nil
	}
	accelerated, _ := peerindex.AcceleratedByVote(peers)
	return accelerated, nil
}
