package advisor

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/peers/peerindex"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// maxOwnRelated bounds the organisation's own jobs among the related ones.
const maxOwnRelated = 16

// relatedFor is [Advisor.Related] as the user of a job sees it, whoever asks.
func (a *Advisor) relatedFor(ctx context.Context, w model.Workload) ([]search.Support, error) {
	return a.Related(users.With(ctx, users.Asking(ctx, w.Job)), w.Topic().Workload())
}

// Related returns the jobs of a workload's program, under any label and on any infrastructure, that ran
// on several configurations. Own jobs have their name as pseudonym, and count only if the algorithm
// is more than a coarse class, as do peers' runtime models. Of a large community, it returns a
// representative sample. It does not use the network.
// If the workload names a job, that is left out, because its summary changes with every run.
func (a *Advisor) Related(ctx context.Context, target model.Workload) ([]search.Support, error) {
	if a.Use != nil && !namesNoProgram(target.Topic()) {
		a.Use(target.Topic())
	}
	return a.storedRelated(ctx, target)
}

func namesNoProgram(t model.Topic) bool {
	return t.Framework == jobs.UnknownFramework && t.Algorithm == model.ClassBatch
}

// storedRelated is [Advisor.Related] without marking the program as used, which peers could notice.
func (a *Advisor) storedRelated(ctx context.Context, target model.Workload) ([]search.Support, error) {
	topic := target.Topic()
	if namesNoProgram(topic) {
		return nil, nil
	}
	published, err := a.peers.Of(a.programOf(target))
	if err != nil {
		return nil, err
	}
	out := a.peers.Named(published.Sample(peerindex.SampledJobs), target.Infrastructure)
	out = slices.DeleteFunc(out, func(s search.Support) bool { return len(s.Summary.Points) < 2 })
	if model.IsFallbackAlgorithm(topic.Algorithm) {
		return out, nil
	}
	if out, err = a.withRuntimeModels(out, topic); err != nil {
		return nil, err
	}
	workloads, err := a.workloadsOfProgram(ctx, target)
	if err != nil {
		return nil, err
	}
	workloads = slices.DeleteFunc(workloads, func(w private.WorkloadCount) bool {
		itself := target.Job != "" && w.Workload.Job == target.Job
		return itself || w.Configurations < 2
	})
	a.known.mu.Lock()
	defer a.known.mu.Unlock()
	own, err := a.selectOwn(ctx, workloads, selection{asker: users.Asking(ctx, target.Job), limit: maxOwnRelated, score: configurationCount, among: anyKind})
	for _, o := range own {
		o.support.Summary.Pseudonym = o.workload.Job
		out = append(out, o.support)
	}
	return out, err
}

// Alternatives returns a configuration's machine type and the default ones that could replace it.
func (a *Advisor) Alternatives(infrastructure string, on model.Configuration) []string {
	types := []string{on.MachineType}
	defaults, _ := a.Catalog.DefaultMachineTypes(infrastructure, catalog.Need{Accelerators: a.Catalog.Accelerated(infrastructure, on.MachineType)}) // an infrastructure may have none
	for _, m := range defaults {
		types = append(types, m.Name)
	}
	return types
}

// PeerScaling predicts a stored job's runtime on configurations that the catalog knows, and returns
// each organisation's weight. It returns nil if peers have no weight, and does not use the network.
func (a *Advisor) PeerScaling(ctx context.Context, w model.Workload, on []model.Configuration) (out []scaling.Estimate, weights map[string]float64, err error) {
	w.Dataset = "" // inferred, as for any request that names only the job
	r, err := a.normalize(ctx, &karasuv1.SearchSettings{Workload: wire.FromWorkload(w), Objective: string(search.Runtime)}, true)
	if err != nil {
		return nil, nil, err
	}
	e, err := a.assess(ctx, r, jobRuns{runs: r.past.runs})
	if err != nil || len(e.job.PeerWeights()) == 0 {
		return nil, nil, err
	}
	for _, c := range on {
		out = append(out, e.job.Option(c).Estimate)
	}
	return out, e.job.PeerWeights(), nil
}
