package forecast

import (
	"cmp"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/ensemble"
	"github.com/karasu-project/karasu/model/failure"
	"github.com/karasu-project/karasu/optimizer/search"
)

// Failures returns the model of why the job fails on some sizes. The job needs a run, but no completed one.
func (f *Forecaster) Failures() *failure.Model { return f.failures() }

// FailureRisk returns that model's forecast for an untried size.
func (f *Forecaster) FailureRisk(c model.Configuration) failure.Risk {
	risk, isCached := f.risks[c]
	if !isCached {
		risk = f.failures().Risk(failure.Size(f.cluster(c)))
		f.risks[c] = risk
	}
	return risk
}

// OwnFailureRisk is [Forecaster.FailureRisk] without other jobs, which must not be able to hide a size from a search.
func (f *Forecaster) OwnFailureRisk(c model.Configuration) failure.Risk {
	if len(f.known.Siblings) == 0 {
		return f.FailureRisk(c)
	}
	return f.ownFailures().Risk(failure.Size(f.cluster(c)))
}

func (f *Forecaster) fitFailures(siblings []search.Support) *failure.Model {
	j := f.job
	var runs []failure.Run
	for _, r := range j.Counted {
		failed := r.Outcome == model.Failed
		if isExcused := r.Forgiven || j.BeyondGoal(r); failed && isExcused {
			continue
		}
		if r.LackedMemory && j.HasOutgrownMemoryOf(r.Configuration) { // the model assumes that the job's needs never change
			continue
		}
		lackedMemory := r.LackedMemory || r.OutOfMemory || r.RanOutOfMemory()
		runs = append(runs, failure.Run{Size: failure.Size(f.cluster(r.Configuration)), Failed: failed, LackedMemory: lackedMemory})
	}
	var peers []failure.Peer
	for i := range siblings {
		if s := &siblings[i]; !j.CoarselyLabelled() && !f.isItself(s) {
			peers = append(peers, failure.Peer{Owner: s.OwnerID(), Summary: &s.Summary})
		}
	}
	job := failure.Job{
		HasRanks:    failure.HasRanks(f.known.Framework) && !j.Logged(),
		MemoryShare: ensemble.Default().FailureShare,
		InputBytes:  cmp.Or(j.Input(), j.Latest.Input()),
		IsSearched:  j.IsSearched,
	}
	return failure.Fit(job, runs, peers)
}

// ProfilingRisk returns the probability that an untried size makes a job fail whose profiling runs have failed
// elsewhere. A job in production has guards instead, which keep it away from its failures.
func (f *Forecaster) ProfilingRisk(c model.Configuration) float64 {
	j := f.job
	if j.InProduction() || j.Tried(c) > 0 || !j.HasFailed() {
		return 0
	}
	return f.FailureRisk(c).OfSize()
}
