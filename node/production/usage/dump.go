package usage

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// severalSamplesSeconds is the runtime within which Slurm has sampled a job's memory several times.
const severalSamplesSeconds = 120

// CountedPeak rounds a tiny peak up to the lowest that counts, if the job's CPU time shows that Slurm has sampled its program.
func CountedPeak(peakMiB uint32, elapsedSeconds float64, keptCoresBusy bool) uint32 {
	if sawProgram := keptCoresBusy && elapsedSeconds >= severalSamplesSeconds; sawProgram && peakMiB > 0 {
		return max(peakMiB, MinPeakMiB)
	}
	return peakMiB
}

// OfDump returns the usage of a row of Slurm's accounting. node describes the whole node on which it ran, and may be zero.
func OfDump(r *model.Run, node model.Resources, hasGPUs bool) *karasuv1.ResourceUsage {
	a, limit := r.Allocation, uint32(r.TimeLimitSeconds)
	u := &karasuv1.ResourceUsage{
		FromDump: true, JobId: a.JobID, Ending: endingOf(r), ElapsedSeconds: uint32(r.RuntimeSeconds),
		GrantedSeconds: limit, ScriptSeconds: limit,
		GrantedMib: uint32(a.MemoryMiB), ScriptMib: uint32(a.MemoryMiB), MaxMib: uint32(node.MemoryGiB * 1024),
		// A dump does not show whether the script fixes the tasks on each node.
		UnevenNodes: a.Nodes != 1,
	}
	if a.Tasks > 0 { // otherwise, the peak may be that of one task among many
		u.PeakMib = CountedPeak(inMiB(r.Use.PeakBytes), r.RuntimeSeconds, r.BusyCores() > 0)
	}
	if a.Nodes == 1 && !hasGPUs && !r.Use.IsPartial {
		u.CpuSeconds, u.Cpus, u.Tasks = r.Use.CPUSeconds, uint32(a.CPUs), uint32(a.Tasks)
	}
	return u
}

// OfAttempt returns the usage of a row that was cancelled, preempted or still running. It is a lower bound.
func OfAttempt(a *karasuv1.StoredAttempt) *karasuv1.ResourceUsage {
	return &karasuv1.ResourceUsage{FromDump: true, JobId: a.GetJobId(), ElapsedSeconds: uint32(a.GetRuntimeSeconds()), PeakMib: inMiB(a.GetPeakBytes())}
}

func inMiB(bytes float64) uint32 { return uint32(min(math.Ceil(bytes/(1<<20)), model.MaxNodeMiB)) }

func endingOf(r *model.Run) karasuv1.UsageEnding {
	switch {
	case r.LackedMemory:
		return outOfMemory
	case r.Outcome == model.Timeout:
		return timedOut
	case r.Outcome == model.OK && !r.Timing.Partial():
		return completed
	case r.Outcome == model.Failed && r.Allocation.Steps == model.StepSignalled:
		return killed
	}
	return karasuv1.UsageEnding_USAGE_ENDING_UNSPECIFIED
}

// hidesPeak reports whether dumps lack the memory of a run that may be the job's largest: a completed one that Slurm has
// sampled, or one that has lasted longer than all of those. A run under karasu run shows the memory instead.
func hidesPeak(runs []*karasuv1.ResourceUsage) bool {
	longest := uint32(0)
	for _, run := range runs {
		if !run.GetFromDump() {
			return false
		}
		if run.GetEnding() == completed {
			longest = max(longest, run.GetElapsedSeconds())
		}
	}
	return slices.ContainsFunc(runs, func(run *karasuv1.ResourceUsage) bool {
		mayBeLargest := run.GetEnding() == completed || run.GetElapsedSeconds() > longest
		return run.GetPeakMib() == 0 && run.GetElapsedSeconds() >= severalSamplesSeconds && mayBeLargest
	})
}

// minChainParts is the number of timeouts in a row, at one limit, from which a job is taken to be meant to reach it.
const minChainParts = 3

// endsAsChain reports whether a job's latest runs are from a dump, which does not show that a script submits itself again.
func endsAsChain(runs []*karasuv1.ResourceUsage) bool {
	if len(runs) < minChainParts {
		return false
	}
	latest := runs[len(runs)-1]
	for _, run := range runs[len(runs)-minChainParts:] {
		if !run.GetFromDump() || run.GetEnding() != timedOut || run.GetGrantedSeconds() != latest.GetGrantedSeconds() {
			return false
		}
	}
	return true
}
