// Package meter measures what a command and all of its descendants consume on this machine, and says what that shows.
package meter

import "github.com/karasu-project/karasu/model"

// Reading is the result of a meter. A figure of 0 is unknown. It can be stored as JSON.
type Reading struct {
	// CPUSeconds includes processes whose parent has ended. PeakBytes counts shared memory once.
	CPUSeconds, PeakBytes float64
	// IsPartial is true if some process was never waited for. CPUSeconds is then only a lower bound.
	IsPartial bool `json:",omitempty"`
	// WaitSeconds is the sum of the times for which the threads could run, but had no core.
	WaitSeconds float64 `json:",omitempty"`
	// OtherSeconds is the CPU time of all other work on the CPUs that the command could use, and OtherSecondsUnderQuota
	// that of the work which shares its cgroup's quota.
	OtherSeconds, OtherSecondsUnderQuota float64 `json:",omitempty"`
	// CPUs and Cores are those of package machine.
	CPUs, Cores int `json:",omitempty"`
	// HasOtherHosts is true if the command has started an MPI launcher that was given other hosts.
	HasOtherHosts bool `json:",omitempty"`
}

// Place is where a command does its job's work.
type Place int

// The places.
const (
	// Unknown is that of a command which ended too soon to tell.
	Unknown Place = iota
	Here
	// Elsewhere is that of a client or a launcher, whose own consumption is not its job's.
	Elsewhere
)

const (
	// shortestSeconds is the runtime below which the start of a process outweighs whatever it does.
	shortestSeconds = 0.2
	// clearlyMore is the ratio of two numbers of threads that is beyond noise.
	clearlyMore = 1.25
)

// Threads returns the mean number of threads that ran or waited for a core during a runtime. Other work does not change it.
func (r Reading) Threads(seconds float64) float64 { return (r.CPUSeconds + r.WaitSeconds) / seconds }

// PlaceOf returns where a job with a runtime was done. That is the runtime which the command has stated, if it has.
func (r Reading) PlaceOf(seconds float64) Place {
	switch {
	case r.HasOtherHosts:
		return Elsewhere
	case seconds < shortestSeconds:
		return Unknown
	case r.Threads(seconds) < model.MinBusyCores:
		return Elsewhere
	}
	return Here
}

// FollowsSize reports whether a command has used the threads of a larger size, given its [Reading.Threads] on both.
// One that only submits a job computes alike on every size. It may sleep less on one, so the gain must exceed one thread.
func FollowsSize(onSmaller, onLarger float64) bool { return onLarger >= clearlyMore*max(onSmaller, 1) }

const (
	// noticeableLoss is the share of its cores that a trial must lose to count as disturbed. Repeats differ by about a third of it.
	noticeableLoss = 0.15
	// minDisturbedCPUSeconds keeps a moment of other work from disturbing a trial that is too short to time anyway.
	minDisturbedCPUSeconds = 1
)

// WasDisturbed reports whether other work has slowed a command that ran for some time. Its threads also wait if they are
// more than the cores, so three things must hold: it got clearly fewer cores than it could have used, other work took at
// least half of that loss, and too few cores were spare. The last two may hold for its CPUs or for its quota.
func (r Reading) WasDisturbed(wallSeconds float64) bool {
	wanted := min(r.Threads(wallSeconds), float64(r.Cores))
	lost := wanted - r.CPUSeconds/wallSeconds
	wasCrowded := func(cores int, otherSeconds float64) bool {
		others := otherSeconds / wallSeconds
		return others >= lost/2 && float64(cores)-others < wanted
	}
	hasLostCores := r.CPUSeconds >= minDisturbedCPUSeconds && lost > noticeableLoss*wanted
	return hasLostCores && (wasCrowded(r.CPUs, r.OtherSeconds) || wasCrowded(r.Cores, r.OtherSecondsUnderQuota))
}
