package wrapper

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/node/platform/slurm"
	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/production/usage"
	"github.com/karasu-project/karasu/node/report"
)

// timing is what a job's search implies for its time limit and its memory. It is a part of the [sizing], so that it
// also applies while the daemon is unreachable.
type timing struct {
	Curve      handover.Curve
	IsWholeRun bool
	// Result is the search's best size.
	Result int
	// FitsTime is true if the curve is one of whole trials.
	FitsTime bool `json:",omitempty"`
	// FitsMemory is true if release 0.11.0 has given the result less memory than the script has, because a whole trial needed no more.
	FitsMemory bool `json:",omitempty"`
	// PeakMiB is the highest memory that the trials have used on one node, or 0.
	PeakMiB uint32 `json:",omitempty"`
	slurm.Allowance
	// Searched is what the search's command asked for.
	Searched resourceRequest
	// LatestScript is the digest of the script that the search has last seen. Searched keeps that of its trials.
	LatestScript string `json:",omitempty"`
	// EarlierRequest covers the commands of the same search before that one.
	EarlierRequest largestRequest `json:",omitzero"`
}

// resourceRequest is what a command says about its time limit and its memory.
type resourceRequest struct {
	Size    int
	Seconds float64
	// IsTyped is true for a limit on the command line, which is never raised.
	IsTyped, IsChain bool
	Stop             slurm.Stop   `json:",omitzero"`
	Memory           slurm.Memory `json:",omitzero"`
	// IsOneProcess is as in [slurmCommand.startsOneProcess].
	IsOneProcess bool `json:",omitempty"`
	// Script is the digest of the script's commands. It is "" for a search of 0.10.0 or earlier.
	Script string `json:",omitempty"`
}

func (c *slurmCommand) request(machineType string) resourceRequest {
	return resourceRequest{
		Size: c.layoutFor(machineType).Own, Seconds: c.own.TimeLimitSeconds(), IsTyped: c.own.StatesTimeLimit(),
		IsChain: c.own.IsChain(), Stop: c.own.Stop(), Memory: c.own.Memory(), Script: c.scriptDigest(), IsOneProcess: c.startsOneProcess(),
	}
}

// timingOn returns nil unless there is one for a machine type. The sizing may be nil.
func (s *sizing) timingOn(machineType string) *timing {
	if s == nil || !strings.EqualFold(s.MachineType, machineType) {
		return nil
	}
	return s.Timing
}

// lacksTiming reports whether short trials on one machine type have stored no timing. The sizing may be nil.
func (s *sizing) lacksTiming() bool {
	if s == nil || s.MachineType == "" || s.comparesGPUs() {
		return false
	}
	return s.hasShortTrials && s.Timing == nil
}

// isUnproven reports whether the result comes from short trials or imported runs. The timing may be nil.
func (t *timing) isUnproven() bool { return t != nil && !t.FitsTime }

func (t *timing) isEdited(r resourceRequest) bool {
	return t.Searched.Script != "" && t.Searched.Script != r.Script
}

// hasNotSeen reports whether a script has been edited, and the search has not been repeated since.
func (t *timing) hasNotSeen(script string) bool {
	return t.isEdited(resourceRequest{Script: script}) && script != t.LatestScript
}

// hasWholeTrialsOf reports whether the curve's sizes have completed the commands of a script.
func (t *timing) hasWholeTrialsOf(r resourceRequest) bool { return t.FitsTime && !t.isEdited(r) }

// showsScaling reports whether the job is clearly faster on a larger size than on the size 1, or needs a larger one.
func (t *timing) showsScaling() bool {
	const clearSpeedUp = 1.15
	first := t.Curve[0]
	return first.Size > 1 || slices.ContainsFunc(t.Curve, func(p handover.Point) bool { return clearSpeedUp*p.Seconds <= first.Seconds })
}

func (t *timing) limitOf(r resourceRequest) handover.Limit {
	if r.IsChain {
		return handover.Limit{}
	}
	l := handover.Limit{
		Seconds: cmp.Or(r.Seconds, t.DefaultSeconds), MaxSeconds: t.MaxSeconds, Stop: r.Stop,
		OwnSize: r.Size, Curve: t.Curve, IsWholeRun: t.IsWholeRun && !t.isEdited(r),
		HasWholeTrials: t.hasWholeTrialsOf(r), RaisesOnlyIfNeeded: t.HasHiddenLimits,
	}
	if r.IsTyped {
		l.MaxSeconds = l.Seconds
		return l
	}
	// A longer limit in the script may be the only sign that an input file has more steps.
	if isLonger := t.Searched.Seconds > 0 && r.Seconds > t.Searched.Seconds; isLonger && !l.HasWholeTrials {
		l.Curve = l.Curve.Times(r.Seconds / t.Searched.Seconds)
	}
	return l
}

// resources are the time and the memory of a job on sizes below its own. The zero value changes nothing.
type resources struct {
	handover.Request
	// isEdited is true if the script has other commands than its trials had.
	isEdited bool
	peakMiB  uint32
}

// resourcesOf applies the timing, which must exist, to a request.
func (s *sizing) resourcesOf(r resourceRequest, layout slurm.Layout) resources {
	t := s.Timing
	out := resources{isEdited: t.isEdited(r), peakMiB: t.PeakMiB}
	out.OwnSize, out.Curve, out.Limit = r.Size, t.Curve, t.limitOf(r)
	out.Memory = handover.Memory{Request: r.Memory, Allowance: t.Allowance, Layout: layout, Node: s.Node, RaisesOnlyIfFree: t.FitsMemory && !out.isEdited}
	out.IsSingleProcess = r.IsOneProcess && !layout.OneNode && !t.showsScaling()
	return out
}

// resourcesOn goes by the command as it is now.
func (c *slurmCommand) resourcesOn(machineType string) resources {
	if c.site.sizing.timingOn(machineType) == nil {
		return resources{}
	}
	r := c.request(machineType)
	if c.keepsPartition { // its maximums are unknown, so nothing is raised
		r.IsTyped = true
		r.Memory = cmp.Or(r.Memory, c.site.sizing.Timing.DefaultMemory)
		r.Memory.IsTyped = true
	}
	return c.site.sizing.resourcesOf(r, c.layoutFor(machineType))
}

// resourcesOn goes by the present script if that has been read, and otherwise by the command of the search.
func (s Searched) resourcesOn(machineType string) resources {
	t := s.sizing.timingOn(machineType)
	if t == nil {
		return resources{}
	}
	return s.sizing.resourcesOf(*cmp.Or(s.present, &t.Searched), s.sizing.Layout)
}

// options returns those that a size needs beside its counts, each as --NAME=VALUE.
func (r resources) options(size int) (words []string) {
	if seconds := r.Limit.SecondsOn(size); seconds > r.Limit.Seconds {
		words = append(words, "--time="+slurm.Minutes(seconds))
	}
	if memory, isRaised := r.Memory.RequestOn(size); isRaised {
		words = append(words, memory.String())
	}
	return words
}

// describe explains why a job gets a size in place of a search's result, and its options there.
func (r resources) describe(result, size int) (notes []string) {
	if why := r.whyNotUsed(result); why != "" && size != result {
		notes = append(notes, fmt.Sprintf("the size %d is not used, because %s", result, why))
	}
	l := r.Limit
	if seconds := l.SecondsOn(size); seconds > l.Seconds {
		notes = append(notes, fmt.Sprintf("the size %d is slower than the script's own, %d, so it gets --time=%s instead of %s",
			size, l.OwnSize, slurm.Minutes(seconds), report.Counted(int(l.Seconds/60), "minute")))
	}
	if share := l.ShareOn(size); share < 1 {
		notes = append(notes, fmt.Sprintf("the size %d has time for only %s of the work that fits on the script's own, because its limit cannot be raised further", size, report.Percent(share)))
	}
	memory, isRaised := r.Memory.RequestOn(size)
	switch share := r.Memory.ShareOn(size); {
	case share < 1:
		notes = append(notes, fmt.Sprintf("the size %d has only %s of the total memory of the script's own, %d, which may not be enough for every input",
			size, report.Percent(share), r.OwnSize))
	case isRaised:
		notes = append(notes, fmt.Sprintf("the size %d gets %s, which keeps the job's total memory", size, memory))
	}
	return notes
}

// whyNotUsed returns "" if production can have a size.
func (r resources) whyNotUsed(size int) string {
	switch {
	case r.IsSingleProcess && size > 1:
		return singleProcess
	case r.IsTooSlow(size):
		return r.whyTooSlow(size)
	case r.IsDearer(size):
		return r.whyDearer(size)
	}
	return ""
}

func (r resources) whyDearer(size int) string {
	why := fmt.Sprintf("Slurm would bill %.2f times as much for a run there", r.BilledRatio(size))
	paying := uint32(r.PayingMiB(size))
	switch {
	case paying == 0 && r.Memory.Layout.HoldsNodes:
		return why + ", since the job gets whole nodes"
	case paying == 0:
		return why
	case paying < r.peakMiB:
		return fmt.Sprintf("%s; it would pay only up to %s, and the job uses more", why, usage.MemoryOption(paying))
	}
	return fmt.Sprintf("%s; it pays once the script asks for %s or less, and the next run then gets it", why, usage.MemoryOption(paying))
}

func (r resources) whyTooSlow(size int) string {
	bound := "the job's longest time limit, " + report.Seconds(max(r.Limit.Seconds, r.Limit.MaxSeconds))
	if r.Limit.StopsEarly(size) {
		bound = "its -maxh allows"
	}
	note := "it may need more than " + bound
	switch {
	case r.isEdited:
		return note + "; the script has changed since its trials, so repeat karasu search run with --restart"
	case !r.Limit.IsWholeRun:
		return note + "; to judge that by the length of a real run, repeat karasu search run with --work, which needs no new trial"
	}
	return note
}
