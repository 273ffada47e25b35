package usage

import (
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// This file converts a run on a size that the job has left to evidence for its present size. In both functions, share is
// the run's number of nodes over the present one, and at most 1.

// OnMoreNodes converts a run that had the script's request. A program may need as much on each of more nodes, so the run
// counts in full, unless the user has shown otherwise by completing one of the present runs with less than it needed.
// It then counts with its share: a peak of 40G on one node counts as 10G once the job has completed with 16G on each of four.
func OnMoreNodes(run *karasuv1.ResourceUsage, share float64, present []*karasuv1.ResourceUsage) *karasuv1.ResourceUsage {
	if share == 1 {
		return run
	}
	completedWithin := func(needed uint32, limitOf func(*karasuv1.ResourceUsage) uint32) bool {
		return slices.ContainsFunc(present, func(r *karasuv1.ResourceUsage) bool {
			return r.GetEnding() == completed && limitOf(r) > 0 && limitOf(r) <= needed
		})
	}
	neededMiB, neededSeconds := run.GetPeakMib(), run.GetElapsedSeconds()
	switch {
	case run.GetEnding() == outOfMemory:
		neededMiB = max(neededMiB, run.GetGrantedMib())
	case lackedTime(run):
		neededSeconds = max(neededSeconds, grantedSeconds(run))
	}
	out := proto.CloneOf(run)
	if completedWithin(neededMiB, (*karasuv1.ResourceUsage).GetGrantedMib) {
		out.PeakMib, out.GrantedMib = scaled(run.GetPeakMib(), share), scaled(run.GetGrantedMib(), share)
	}
	if completedWithin(neededSeconds, grantedSeconds) {
		out.ElapsedSeconds, out.GrantedSeconds = scaled(run.GetElapsedSeconds(), share), scaled(grantedSeconds(run), share)
	}
	return out
}

// PeakOnly converts a run on a size that Karasu has chosen. It keeps the share of its peak, as a lower bound.
func PeakOnly(run *karasuv1.ResourceUsage, share float64) *karasuv1.ResourceUsage {
	out := proto.CloneOf(run)
	out.Ending, out.PeakMib = karasuv1.UsageEnding_USAGE_ENDING_UNSPECIFIED, scaled(run.GetPeakMib(), share)
	out.ElapsedSeconds, out.UnevenNodes = 0, false
	return out
}

func scaled(amount uint32, share float64) uint32 { return uint32(math.Ceil(float64(amount) * share)) }
