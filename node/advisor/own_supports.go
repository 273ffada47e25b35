package advisor

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/store/private"
)

const (
	// maxSupportRuns bounds the runs, newest first, that one own support is based on.
	maxSupportRuns = 2000
	// maxLevelRuns replaces it for a workload on one configuration, which only shows a level.
	maxLevelRuns = 30
	// keptSupports bounds the cache of own supports, each a few kilobytes.
	keptSupports = 32 * maxSupports
)

// ownSupport is one workload of the organisation itself. Its summary has no points if the
// catalog knows none of its machine types.
type ownSupport struct {
	workload model.Workload
	revision uint64
	support  search.Support
	stored   share.StoredSummary
}

// ownSupports summarises the own workloads most relevant to a target, including the target
// itself. It reads only those that changed since they were cached. The caller holds a.known.mu.
func (a *Advisor) ownSupports(ctx context.Context, target model.Workload, among kinds) ([]ownSupport, error) {
	s := selection{asker: users.Asking(ctx, target.Job), limit: maxSupports + 1, among: among}
	workloads, err := a.workloadsOfProgram(ctx, target)
	if err == nil && !s.isFilledBy(workloads) {
		workloads, err = a.Runs.SelectWorkloads(ctx, private.Filter{})
	}
	if err != nil {
		return nil, err
	}
	match := a.matcher(target)
	s.score = func(w *private.WorkloadCount) float64 { return relevance(w, &target, match(w.Workload.Topic())) }
	return a.selectOwn(ctx, withoutUnlabelled(workloads, target), s)
}

// withoutUnlabelled omits other jobs that lack labels. Their tables may be misread, and their machines stand-ins.
func withoutUnlabelled(workloads []private.WorkloadCount, target model.Workload) []private.WorkloadCount {
	return slices.DeleteFunc(slices.Clone(workloads), func(w private.WorkloadCount) bool {
		return !w.Workload.Topic().IsLabelled() && w.Workload.Job != target.Job
	})
}

// summaries returns the supports of own workloads. The caller holds a.known.mu.
func (a *Advisor) summaries(ctx context.Context, workloads []private.WorkloadCount) (_ []ownSupport, err error) {
	if a.known.own == nil || len(a.known.own) > keptSupports {
		a.known.own = map[string]ownSupport{}
	}
	out := make([]ownSupport, 0, len(workloads))
	for _, w := range workloads {
		id := w.Workload.Identity()
		o := a.known.own[id]
		if o.revision != w.Revision || w.Revision == 0 || !o.stored.Matches(o.stored.Runs, a.plainLookup) {
			if o, err = a.summarise(ctx, w); err != nil {
				return nil, err
			}
			a.known.own[id] = o
		}
		if len(o.support.Summary.Points) > 0 {
			out = append(out, o)
		}
	}
	return out, nil
}

func (a *Advisor) summarise(ctx context.Context, w private.WorkloadCount) (ownSupport, error) {
	f := private.Filter{Job: w.Workload.Job, Workload: &w.Workload, Latest: maxSupportRuns}
	if w.Configurations == 1 {
		f.Latest = maxLevelRuns
	}
	var s share.StoredSummary
	if !a.Runs.Cached(private.CachedSummary, w.Workload, w.Revision, &s) || !s.Matches(min(w.Runs(), f.Latest), a.plainLookup) {
		runs, err := a.Runs.Runs(ctx, f)
		if err != nil {
			return ownSupport{}, err
		}
		counted, err := a.judge.Counted(ctx, runs)
		if err != nil || len(counted) == 0 {
			return ownSupport{}, err
		}
		s = share.NewStoredSummary(share.GroupRuns(counted)[0], a.Pseudonyms, a.plainLookup)
		s.Runs = len(runs) // as Matches is asked
		if err := a.Runs.Cache(private.CachedSummary, w.Workload, w.Revision, s); err != nil {
			return ownSupport{}, err
		}
	}
	search.SortPoints(s.Summary.Points)
	support := search.Support{Organisation: a.Organisation, Summary: s.Summary}
	return ownSupport{w.Workload, w.Revision, support.Informative(), s}, nil
}

// plainLookup gives no machine type a pseudonym, since own supports are not published.
func (a *Advisor) plainLookup(infrastructure, name string) (r model.Resources, public, ok bool) {
	r, _, ok = a.Lookup(infrastructure, name)
	return r, true, ok
}

// relevance ranks a workload as a support for a target. Each criterion outweighs all later
// ones. Of another algorithm, a single configuration says nothing about the target.
func relevance(w *private.WorkloadCount, target *model.Workload, match *search.LabelMatch) float64 {
	framework := match.Framework
	algorithm := framework && match.Algorithm && (w.Workload.Job == target.Job || !model.IsFallbackAlgorithm(target.Algorithm))
	score := 0.0
	for _, met := range [...]bool{
		algorithm && w.Workload.Job == target.Job, algorithm, w.Configurations > 1, framework, w.Workload.Infrastructure == target.Infrastructure,
	} {
		if score *= 2; met {
			score += 2
		}
	}
	if w.Workload.InputBytes > 0 && target.InputBytes > 0 {
		score += 1 / (1 + math.Abs(math.Log(w.Workload.InputBytes/target.InputBytes)))
	}
	return score + 1 - 1/float64(w.Configurations)
}

// topWorkloads keeps the limit workloads with the highest scores, in their original order.
func topWorkloads(all []private.WorkloadCount, limit int, score func(*private.WorkloadCount) float64) []private.WorkloadCount {
	if len(all) <= limit {
		return all
	}
	scores, order := make([]float64, len(all)), make([]int, len(all))
	for i := range all {
		scores[i], order[i] = score(&all[i]), i
	}
	slices.SortFunc(order, func(i, j int) int { return cmp.Or(cmp.Compare(scores[j], scores[i]), cmp.Compare(i, j)) })
	slices.Sort(order[:limit])
	out := make([]private.WorkloadCount, limit)
	for k := range out {
		out[k] = all[order[k]]
	}
	return out
}
