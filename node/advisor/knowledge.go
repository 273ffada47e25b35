package advisor

import (
	"context"
	"slices"
	"sync"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/peers/peerindex"
	"github.com/karasu-project/karasu/optimizer/search"
)

// maxSupports bounds what is handed to a method; each method takes the first that
// it has use for.
const maxSupports = 128

// knowledge keeps the summaries of own workloads, so that a question pays only for what is new since the last.
type knowledge struct {
	mu sync.Mutex
	// own caches supports by workload identity.
	own map[string]ownSupport
}

// supports returns the most promising of the workloads that the organisation or its
// peers know of, for a target and its runs so far.
func (a *Advisor) supports(ctx context.Context, p *search.Problem, target model.Workload, observed []search.Observation) ([]search.Support, error) {
	own, err := a.otherOwnWorkloads(ctx, target, kindsOf(p.Candidates))
	if err != nil {
		return nil, err
	}
	published, err := a.peers.Of(a.programOf(target))
	if err != nil {
		return nil, err
	}
	all := slices.Concat(own, published.Sample(peerindex.SampledJobs))
	// Other programs' jobs come after the program's own, so a well-known program leaves no place for them.
	comparing := len(published.Jobs) - published.Gaps.OneConfiguration
	if comparing < peerindex.SampledJobs || model.IsFallbackAlgorithm(target.Algorithm) {
		others, err := a.peers.Others(published.Name)
		if err != nil {
			return nil, err
		}
		all = append(all, others...)
	}
	all = a.peers.Named(all, target.Infrastructure)
	match := a.matcher(target)
	for i := range all {
		all[i].Match = match(all[i].Summary.Topic)
	}
	return search.SelectSupports(p, kindsOf(p.Candidates).supports(all), observed, maxSupports), nil
}

// otherOwnWorkloads returns the own workloads nearest to a target, without the target.
func (a *Advisor) otherOwnWorkloads(ctx context.Context, target model.Workload, among kinds) (out []search.Support, err error) {
	a.known.mu.Lock()
	defer a.known.mu.Unlock()
	own, err := a.ownSupports(ctx, target, among)
	for _, o := range own {
		if !isSameWorkload(o.workload, target) {
			o.support.SameJob = target.Job != "" && o.workload.Job == target.Job
			out = append(out, o.support)
		}
	}
	return out, err
}

// PeerRevisions returns a non-zero number for each topic in which peers have published runs
// on several configurations. The number changes when those records do.
func (a *Advisor) PeerRevisions() (map[model.Topic]uint64, error) { return a.peers.Revisions() }
