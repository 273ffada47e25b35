package advisor

import (
	"context"
	"hash/maphash"
	"sync"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/peers/prediction"
	"github.com/karasu-project/karasu/store/private"
)

var revisionSeed = maphash.MakeSeed()

// modelled are the workloads behind the general model of a scope. They are read-only.
type modelled struct {
	workloads []private.WorkloadCount
	revision  uint64
}

type modelledKey struct{}

// ForManyJobs returns the context for a request about many jobs. It lists each program's workloads once, and not once
// for each of its jobs, so it sees only those changes that preceded that listing.
func ForManyJobs(ctx context.Context) context.Context {
	return context.WithValue(ctx, modelledKey{}, new(sync.Map))
}

// ModelRevision returns a number that changes whenever the runs may have changed to which the general model of a
// scope is fitted. It is the one rule for everything that is kept of such a model, and is valid only in this process.
func (a *Advisor) ModelRevision(ctx context.Context, of prediction.Scope) (uint64, error) {
	m, err := a.modelledIn(ctx, of)
	return m.revision, err
}

func (a *Advisor) modelledIn(ctx context.Context, of prediction.Scope) (m modelled, err error) {
	of.Without, of.WithoutJobs, of.Accelerated = "", "", false // they select among the runs of the same workloads
	listed, isForMany := ctx.Value(modelledKey{}).(*sync.Map)
	if isForMany {
		if earlier, found := listed.Load(of); found {
			return earlier.(modelled), nil
		}
	}
	if m.workloads, err = a.workloadsOfScope(ctx, of); err != nil {
		return m, err
	}
	if m.revision, err = a.revisionOf(ctx, m.workloads); err != nil || !isForMany {
		return m, err
	}
	first, _ := listed.LoadOrStore(of, m)
	return first.(modelled), nil
}

// revisionOf changes with the set of some workloads, with each one's own revision, and with the catalog.
func (a *Advisor) revisionOf(ctx context.Context, workloads []private.WorkloadCount) (uint64, error) {
	var h maphash.Hash
	h.SetSeed(revisionSeed)
	maphash.WriteComparable(&h, a.Catalog.Version())
	for i := range workloads {
		w := &workloads[i].Workload
		maphash.WriteComparable(&h, [...]string{w.Infrastructure, w.Framework, w.Algorithm, w.Job, w.Dataset})
		maphash.WriteComparable(&h, workloads[i].Revision)
		if isDerived := workloads[i].Revision == 0; !isDerived {
			continue
		}
		// The few runs that are derived from training jobs have no revision.
		runs, err := a.Runs.Runs(ctx, private.Filter{Job: w.Job, Workload: w})
		if err != nil {
			return 0, err
		}
		for _, r := range runs {
			maphash.WriteComparable(&h, r.ID())
			maphash.WriteComparable(&h, r.RuntimeSeconds)
		}
	}
	return h.Sum64(), nil
}

func (a *Advisor) workloadsOfScope(ctx context.Context, of prediction.Scope) ([]private.WorkloadCount, error) {
	if of.Job != "" {
		return a.Runs.SelectWorkloads(ctx, private.Filter{Job: of.Job, Framework: of.Framework, Algorithm: of.Algorithm})
	}
	return a.modelledWorkloads(ctx, model.Workload{Framework: of.Framework, Algorithm: of.Algorithm}, of.User)
}
