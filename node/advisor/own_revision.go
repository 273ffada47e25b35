package advisor

import (
	"context"
	"hash/maphash"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/peers/prediction"
	"github.com/karasu-project/karasu/store/private"
)

var revisionSeed = maphash.MakeSeed()

// ModelRevision returns a number that changes whenever the runs may have changed to which the general model of a
// scope is fitted. It is the one rule for everything that is kept of such a model, and is valid only in this process.
// The runs change with the set of the scope's workloads, with each one's own revision, and with the catalog.
func (a *Advisor) ModelRevision(ctx context.Context, of prediction.Scope) (uint64, error) {
	workloads, err := a.workloadsOfScope(ctx, of)
	if err != nil {
		return 0, err
	}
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
