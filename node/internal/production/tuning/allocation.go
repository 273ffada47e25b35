package tuning

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// A Slurm job that is never resized reports its allocation as its only possible size, and its run is stored with that size.
// A job that states no number of nodes stays without a baseline. A single process has its part of the node as its baseline.

// allocationOrigin begins the origin of such a run. Nobody has chosen its size, so tuning must not start from it.
const allocationOrigin = jobs.ReportOrigin + "allocation/"

func hasSizeOfAllocation(r model.Run) bool { return strings.Contains(r.Origin, allocationOrigin) }

// onlySize returns nil unless a request's command can have exactly one size.
func onlySize(r *karasuv1.BeginRunRequest) *karasuv1.Configuration {
	possible := r.GetPossibleSizes()
	if len(possible.GetScaleOuts()) != 1 || r.GetVaryMachineType() {
		return nil
	}
	return &karasuv1.Configuration{MachineType: possible.GetMachineType(), ScaleOut: possible.GetScaleOuts()[0]}
}

func limitedTo(size *karasuv1.Configuration) *karasuv1.PossibleSizes {
	return &karasuv1.PossibleSizes{MachineType: size.GetMachineType(), ScaleOuts: []uint32{size.GetScaleOut()}}
}

// isWithinNode reports whether a size is a single node, or one part of it.
func isWithinNode(size, node *karasuv1.Configuration) bool {
	part, _ := catalog.ParsePart(size.GetMachineType())
	hasItsType := size.GetMachineType() == node.GetMachineType() || part.Node == node.GetMachineType()
	return hasItsType && size.GetScaleOut() == 1 && node.GetScaleOut() == 1
}

// baselineIsAllocation reports whether the baseline is the part that the job has got of the one node that it asks for.
func (l *ledger) baselineIsAllocation() bool {
	baseline, asked := l.status.GetBaseline(), l.state.GetSettings().GetBaseline()
	isPartOfAsked := catalog.IsPart(baseline.GetMachineType()) && !catalog.IsPart(asked.GetMachineType()) && isWithinNode(baseline, asked)
	return isPartOfAsked && !l.state.GetBaselineFromSearch()
}

// recordAllocation gives an entry the size that its report shows it to have had, if the job is never resized.
func (l *ledger) recordAllocation(e *karasuv1.TunedRun, report *karasuv1.FinishRunRequest) {
	got, err := l.spelled(onlySize(report.GetRun()))
	isOnPresentBaseline := e.GetOnBaseline() && e.GetGeneration() == l.state.GetGeneration()
	reportsAllocation := err == nil && got != nil && report.GetUsage() != nil
	if !reportsAllocation || !isOnPresentBaseline {
		return
	}
	switch {
	case l.status.GetBaseline() == nil:
	case l.takesAllocation(got):
		l.correctBaseline(got)
	default:
		return
	}
	e.Configuration, l.state.Settings.PossibleSizes = got, limitedTo(got)
}

// takesAllocation reports whether an allocation replaces the baseline. A job with runs on whole nodes keeps that unit,
// since its history, its pin and its published records have it.
func (l *ledger) takesAllocation(got *karasuv1.Configuration) bool {
	asked := l.state.GetSettings().GetBaseline()
	if !isWithinNode(got, asked) || l.state.GetBaselineFromSearch() {
		return false
	}
	isOnWholeNodes := func(r model.Run) bool { return r.Configuration.MachineType == asked.GetMachineType() }
	isNewToNode := proto.Equal(l.status.GetBaseline(), asked) && !slices.ContainsFunc(l.comparableRuns(), isOnWholeNodes)
	return isNewToNode || l.baselineIsAllocation()
}

// followAllocation keeps advice to a job's latest allocation. A single process counts nodes again once a request shows that
// it can be resized, or comes from a client that would ask Slurm for the earlier allocation.
// The request's settings and its baseline must be stored.
func (l *ledger) followAllocation(r *karasuv1.BeginRunRequest) {
	given, latest := l.state.GetSettings(), l.latest()
	switch {
	case l.status.GetBaseline() == nil && latest != nil && hasSizeOfAllocation(*latest):
		given.PossibleSizes = limitedTo(wire.FromConfiguration(latest.Configuration))
	case !l.baselineIsAllocation():
	case r.GetAcceptsAllocation() && isWithinNode(onlySize(r), given.GetBaseline()):
		given.PossibleSizes = limitedTo(l.status.GetBaseline())
	default:
		l.correctBaseline(proto.CloneOf(given.GetBaseline()))
		l.state.Generation++
	}
}
