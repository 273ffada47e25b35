package model

import "cmp"

// Use is what a run's processes have consumed. A figure of 0 is unknown. It is private, and no part of a run's ID.
type Use struct {
	// CPUSeconds is the user and system time of all processes.
	CPUSeconds float64
	// PeakBytes is the most memory that they held on one node.
	PeakBytes float64
	// HadSeveralNodes is true if the run had more than one node. Its source may then have seen only the first.
	HadSeveralNodes bool
	// IsPartial is true if some process was never waited for, such as an orphan. CPUSeconds is then only a lower bound.
	IsPartial bool
}

const (
	// MinBusyCores is the lowest figure that counts. With less, the source has probably missed the job's processes.
	MinBusyCores = 0.5
	// MinSeenCores is the lowest figure that shows idle cores. With less, a parent may have spent much of the run waiting
	// for workers that nobody has counted, as Slurm misses those of a Python pool.
	MinSeenCores = 0.9
	// maxUse is far above the CPU seconds and the bytes of any run.
	maxUse = 1e18
)

// IsKnown reports whether anything was measured.
func (u Use) IsKnown() bool { return u.CPUSeconds > 0 || u.PeakBytes > 0 }

// Or fills in the unknown figures from another source of the same run.
func (u Use) Or(other Use) Use {
	if u.CPUSeconds == 0 {
		u.CPUSeconds, u.IsPartial = other.CPUSeconds, other.IsPartial
	}
	u.PeakBytes, u.HadSeveralNodes = cmp.Or(u.PeakBytes, other.PeakBytes), u.HadSeveralNodes || other.HadSeveralNodes
	return u
}

// Validate checks that both figures are finite, and not negative.
func (u Use) Validate() error {
	if !(u.CPUSeconds >= 0 && u.CPUSeconds <= maxUse) {
		return invalid("CPU seconds", "must be between 0 and %g: %g", maxUse, u.CPUSeconds)
	}
	if !(u.PeakBytes >= 0 && u.PeakBytes <= maxUse) {
		return invalid("peak memory", "must be between 0 and %g bytes: %g", maxUse, u.PeakBytes)
	}
	return nil
}

// BusyCores returns the mean number of cores that the run kept busy, or 0 if that is unknown. A lower bound would pass for idle cores.
func (r Run) BusyCores() float64 {
	if r.RuntimeSeconds == 0 || r.Use.IsPartial || r.Use.CPUSeconds < MinBusyCores*r.RuntimeSeconds {
		return 0
	}
	return r.Use.CPUSeconds / r.RuntimeSeconds
}

// Shown returns the busy cores and the peak memory that may be presented as the job's. A source that has missed its CPU time
// has missed its memory too.
func (r Run) Shown() (busyCores, peakBytes float64) {
	if r.Use.CPUSeconds > 0 && r.BusyCores() == 0 && !r.Use.IsPartial {
		return 0, 0
	}
	return r.BusyCores(), r.Use.PeakBytes
}

// BusyCoresOfOneNode is [Run.BusyCores] for a run whose idle cores show that it needs no more. That takes a completed run
// on a single node without GPUs, since a job may hold cores for its GPUs, and accounting may miss the ranks on other nodes.
func (r Run) BusyCoresOfOneNode(node Resources) float64 {
	hasGPUs := node.Accelerated || r.Allocation.GPUs > 0 || r.GPUModel != ""
	if r.Outcome != OK || hasGPUs || r.Use.HadSeveralNodes || r.BusyCores() < MinSeenCores {
		return 0
	}
	return r.BusyCores()
}

// IdleShare is the share of its cores below which a job cannot use more. Leaving half of them idle is common, for memory
// bandwidth or because Slurm counts both threads of a core.
const IdleShare = 0.25
