package tuning

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Without a search, tuning resizes neither a Slurm job that states no number of nodes nor a single process. Such a job
// reports its allocation as its only possible size. That size lists and prices the run, and never becomes the baseline,
// because clients request a baseline from Slurm.

// onlySize returns nil unless a request's command can have exactly one size.
func onlySize(r *karasuv1.BeginRunRequest) *karasuv1.Configuration {
	possible := r.GetPossibleSizes()
	if len(possible.GetScaleOuts()) != 1 || r.GetVaryMachineType() {
		return nil
	}
	return &karasuv1.Configuration{MachineType: possible.GetMachineType(), ScaleOut: possible.GetScaleOuts()[0]}
}

// isPartOfOneNode reports whether a size is one part of a single node, as 1xbatch-4cpu is of 1xbatch.
func isPartOfOneNode(size, node *karasuv1.Configuration) bool {
	part, isPart := catalog.ParsePart(size.GetMachineType())
	return isPart && part.Node == node.GetMachineType() && size.GetScaleOut() == 1 && node.GetScaleOut() == 1
}

// isSingleProcess reports whether the job's command can have no other size than the one node that it asks for.
// After an outage, the job's settings are those of a report, which names the part of that node that it has got.
func (l *ledger) isSingleProcess() bool {
	baseline, only := l.status.GetBaseline(), onlySize(l.state.GetSettings())
	staysOnItsNode := baseline.GetScaleOut() == 1 && proto.Equal(only, baseline) || isPartOfOneNode(only, baseline)
	return staysOnItsNode && !l.state.GetBaselineFromSearch()
}

// recordAllocation gives an entry the size that its report shows it to have had, if the job is never resized.
func (l *ledger) recordAllocation(e *karasuv1.TunedRun, report *karasuv1.FinishRunRequest) {
	got, err := l.spelled(onlySize(report.GetRun()))
	if err != nil || got == nil || report.GetUsage() == nil || !e.GetOnBaseline() {
		return
	}
	asked := e.GetConfiguration()
	// A job with runs on whole nodes keeps that unit, since its history and its published records have it.
	isOnWholeNodes := func(r model.Run) bool { return r.Configuration.MachineType == asked.GetMachineType() }
	if asked == nil || isPartOfOneNode(got, asked) && !slices.ContainsFunc(l.comparableRuns(), isOnWholeNodes) {
		e.Configuration = got
	}
}

// dropFormerNode removes the baseline of a Slurm script that stated one node and now states none. Slurm gives it as many
// as it needs, whereas the baseline would hold it in its former partition.
func (l *ledger) dropFormerNode(r *karasuv1.BeginRunRequest) {
	given := l.state.GetSettings()
	hadNodeFromScript := given.GetSizeUnstated() && given.GetBaseline().GetScaleOut() == 1 && l.ranOnSlurm()
	if hadNodeFromScript && r.GetBaseline() == nil && !l.followsStudy() && l.status.GetPin() == nil {
		given.Baseline, l.status.Baseline, l.status.LastGood, l.status.Next = nil, nil, nil, nil
		l.state.Generation++
	}
}
