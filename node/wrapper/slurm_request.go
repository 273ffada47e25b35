package wrapper

import (
	"cmp"
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/versions"
	"github.com/karasu-project/karasu/node/platform/slurm"
	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/production/usage"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// memoryOn returns the script's request for memory on a machine type, with as much of the site's limits as is known.
func (c *slurmCommand) memoryOn(machineType string) handover.Memory {
	m := handover.Memory{Request: c.own.Memory(), Layout: c.layoutFor(machineType), Allowance: c.site.sizing.knownAllowance()}
	m.Node, _ = c.site.nodeOf(machineType)
	return m
}

// usageOf returns what a job has asked for, got and used on a machine type, which may be "". It is nil unless the job has run.
func (c *slurmCommand) usageOf(end Ending, machineType string, limits slurm.Allowance) *karasuv1.ResourceUsage {
	r := end.Slurm
	if r == nil || !end.Kind.isRun() {
		return nil
	}
	memory := c.memoryOn(machineType)
	memory.Allowance = limits
	memory.Node.MemoryGiB = cmp.Or(r.Node.MemoryGiB, memory.Node.MemoryGiB)
	scriptMiB := memory.OwnMiB()
	if ranAsWritten := c.site.sizing == nil && memory.Request.Per != slurm.PerNode; ranAsWritten { // only Slurm knows the default
		scriptMiB = r.GrantedMiB()
	}
	// Slurm may spread the tasks of the next run differently, unless the script fixes them.
	maySpread := r.Nodes > 1 || memory.Layout.Own > memory.Layout.PerNode && !memory.Layout.OneNode
	maxMiB := memory.MaxNodeMiB()
	if withAllCPUs := limits.MaxMiBPerCPU * r.Node.VCPUs; withAllCPUs > 0 {
		maxMiB = min(maxMiB, withAllCPUs)
	}
	largest := c.site.sizing.largestRequest()
	u := &karasuv1.ResourceUsage{
		Ending: usageEndingOf(end), ElapsedSeconds: uint32(r.ElapsedSeconds),
		PeakMib: peakOf(end), GrantedMib: uint32(r.GrantedMiB()), MaxMib: uint32(cmp.Or(maxMiB, limits.MaxMiBPerNode)),
		GrantedSeconds: uint32(r.LimitSeconds), MaxSeconds: uint32(limits.MaxSeconds),
		LargestScriptMib: uint32(largest.MiB), LargestScriptSeconds: uint32(largest.Seconds),
		ScriptMib: uint32(scriptMiB), ScriptSeconds: uint32(cmp.Or(c.own.TimeLimitSeconds(), memory.Allowance.DefaultSeconds)),
		MemoryPerCpu: memory.Request.Per == slurm.PerCPU, MemoryPerGpu: memory.Request.Per == slurm.PerGPU,
		UnevenNodes: maySpread && !c.own.FixesTasksPerNode(), RunsUntilLimit: c.own.IsChain() || c.own.Stop().Seconds > 0,
	}
	if hasGPUs := cmp.Or(r.GPUs, memory.Layout.GPUs) > 0 || r.GPUModel != ""; r.Nodes == 1 && !hasGPUs {
		u.CpuSeconds, u.Cpus, u.Tasks = r.CPUSeconds, uint32(r.CPUs), uint32(c.own.Tasks())
	}
	return u
}

func peakOf(end Ending) uint32 {
	return usage.CountedPeak(uint32(end.Slurm.PeakMiB), end.Slurm.ElapsedSeconds, SizedEnding{Ending: end}.busyCPUs() > 0)
}

func usageEndingOf(end Ending) karasuv1.UsageEnding {
	isWhole := end.Timing != model.TimingExtrapolated && end.Timing != model.TimingRestarted
	switch {
	case end.LackedMemory, end.Slurm.StepLackedMemory: // the request was too small even if the script has recovered
		return karasuv1.UsageEnding_USAGE_ENDING_OUT_OF_MEMORY
	case end.Slurm.TimedOut:
		return karasuv1.UsageEnding_USAGE_ENDING_TIMED_OUT
	case end.Kind == Completed && isWhole:
		return karasuv1.UsageEnding_USAGE_ENDING_COMPLETED
	case end.Kind == Failed && (end.Confirmed || end.Slurm.FailedStepCode == exitKilled):
		return karasuv1.UsageEnding_USAGE_ENDING_KILLED
	}
	return karasuv1.UsageEnding_USAGE_ENDING_UNSPECIFIED
}

// addUsage completes the report of a Slurm job. A part of a chain ends at its time limit on any size, so that is not held
// against the result of its search.
func (j *Job) addUsage(ctx context.Context, a *attempt, end ending) {
	c, onSlurm := a.command.(*slurmCommand)
	if !onSlurm || end.onSlurm == nil {
		return
	}
	r := a.report
	r.GpuNode = c.gpuNodeOfRun(*end.onSlurm, r.GetConfiguration().GetMachineType())
	c.addAllocation(r, *end.onSlurm)
	if record := end.onSlurm.Slurm; record != nil {
		r.BillingRate = new(record.Billing)
	}
	if r.Usage = c.usageOf(*end.onSlurm, r.GetConfiguration().GetMachineType(), c.limitsOfRun(ctx, *end.onSlurm)); r.Usage != nil {
		r.Usage.JobId = end.onSlurm.JobID
	}
	if r.GetUsage().GetEnding() == karasuv1.UsageEnding_USAGE_ENDING_COMPLETED && r.GetCrashDigest() != "" {
		r.Usage.Ending = karasuv1.UsageEnding_USAGE_ENDING_UNSPECIFIED
	}
	isOnResult := j.baselineFromSearch && r.GetOnBaseline()
	endsPartOfChain := r.GetTimedOut() && c.own.IsChain()
	if isOnResult && endsPartOfChain {
		r.Result, r.TimedOut, r.Note = karasuv1.RunResult_RUN_RESULT_EXCUSED, false, "this part of the chain reached its time limit"
	}
}

// limitsOfRun returns those of the partition in which a production run has ended. They are zero if the site hides them.
func (c *slurmCommand) limitsOfRun(ctx context.Context, end Ending) slurm.Allowance {
	known := c.site.sizing.knownAllowance()
	hasRun := end.Slurm != nil && end.Kind.isRun()
	if isOfPartition := known.Billing.IsKnown && !c.keepsPartition; isOfPartition || !hasRun {
		return known
	}
	ctx, cancel := context.WithTimeout(ctx, busyTimeout)
	defer cancel()
	if limits, err := c.client().Allowance(ctx, c.own, end.Slurm.Partition); err == nil {
		return limits
	}
	return known
}

// largestRequest is the most memory for a node, and the most time, that a script has asked for in its search.
type largestRequest struct {
	MiB     int
	Seconds float64
}

// largestRequest is zero until the search has a curve. The sizing may be nil.
func (s *sizing) largestRequest() largestRequest {
	if s == nil || s.Timing == nil {
		return largestRequest{}
	}
	searched := s.resourcesOf(s.Timing.Searched, s.Layout)
	earlier := s.Timing.EarlierRequest
	return largestRequest{max(earlier.MiB, searched.Memory.OwnMiB()), max(earlier.Seconds, searched.Limit.Seconds)}
}

// knownAllowance is zero if the site's limits have not been read. The sizing may be nil.
func (s *sizing) knownAllowance() slurm.Allowance {
	switch {
	case s == nil:
		return slurm.Allowance{}
	case s.present != nil:
		return *s.present
	case s.Timing != nil:
		return s.Timing.Allowance
	}
	return slurm.Allowance{}
}

// RequestTerms adds to a search's terms what follows from the request of a Slurm job: the bill of the listed sizes, the size
// that production can get, and the usage of the trials, which are oldest first.
func (l *Launcher) RequestTerms(ctx context.Context, terms *karasuv1.TrialTerms, search *karasuv1.SearchState, listed []*karasuv1.Configuration, trials []SizedEnding) {
	own, onSlurm := l.command.(*slurmCommand)
	if !onSlurm || own.site.sizing == nil || own.site.sizing.MachineType == "" {
		return
	}
	if own.site.sizing.comparesGPUs() {
		terms.Script.BillingRates = l.BillingRates(ctx, listed)
		return
	}
	c := *own
	c.site.sizing = own.timedSizing(ctx, search)
	machineType := c.site.sizing.MachineType
	memory := c.memoryOn(machineType)
	terms.ScriptHasNoSize = memory.Layout.Own == 0 && !c.hasNodes()
	terms.Script.SizeIsStated = c.own.StatesSize(memory.Layout)
	terms.Script.BillingFactors = billingFactors(handover.Request{OwnSize: memory.Layout.Own, Memory: memory}, listed)

	result := int(search.GetIncumbent().GetConfiguration().GetScaleOut())
	check := search.GetCheck()
	isRemeasuring := check.GetKnownChange() != "" && check.GetOutcome() == string(versions.Pending)
	switch {
	case isRemeasuring && own.site.sizing.Timing != nil: // production still follows the earlier trials
		terms.ProductionScaleOut = uint32(own.resourcesOn(machineType).Size(own.site.sizing.Timing.Result))
	case !isRemeasuring && result > 0:
		terms.ProductionScaleOut = uint32(c.resourcesOn(machineType).Size(result))
	}
	for _, t := range trials {
		mayBeUsed := result == 0 || slices.Contains([]int{result, int(terms.GetProductionScaleOut()), memory.Layout.Own}, t.Size)
		u := c.usageOf(t.Ending, machineType, memory.Allowance)
		if u == nil || !mayBeUsed {
			continue
		}
		// Production would get more memory or time on such a size, so the script's request is not at fault.
		wasTooSmall := t.HadLessMemory || t.Slurm.TimedOut && t.Size < memory.Layout.Own
		if wasTooSmall {
			u.Ending = karasuv1.UsageEnding_USAGE_ENDING_UNSPECIFIED
		}
		terms.Usages = append(terms.Usages, u)
	}
	const maxUsages = 64
	terms.Usages = terms.GetUsages()[max(len(terms.GetUsages())-maxUsages, 0):]
}

// billingFactors omits the sizes whose bill follows their core hours.
func billingFactors(r handover.Request, listed []*karasuv1.Configuration) map[uint32]float64 {
	factors := map[uint32]float64{}
	for _, size := range listed {
		if factor := r.BillingFactor(int(size.GetScaleOut())); factor != 1 {
			factors[size.GetScaleOut()] = factor
		}
	}
	return factors
}

// HasFixedMemory reports whether a Slurm job asks for the same memory on every size. A trial may still get less: see [Ending].
func (l *Launcher) HasFixedMemory() bool {
	c, onSlurm := l.command.(*slurmCommand)
	if !onSlurm || !l.StaysOnOneNode() {
		return false
	}
	return cmp.Or(c.own.Memory(), c.site.sizing.knownAllowance().DefaultMemory).Per == slurm.PerNode
}
