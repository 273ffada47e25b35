// Package usage turns what Slurm has measured of a job into advice on its --mem, its --time and its CPUs. Nothing applies that
// advice, because the next input may be larger. It does no input or output.
//
// Taking the advice must not change what the evidence advises, so the present request does not bound it.
//
// The evidence is the job's present version. It outlasts a study, and edits of the script's CPUs, partition, --mem or
// --time.
package usage

import (
	"cmp"
	"fmt"
	"math"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	// A request is a multiple of the highest measurement, plus a constant. docs/benchmarks/tuning.md replays these.
	memoryFactor, spareMiB   = 1.25, 256
	timeFactor, spareSeconds = 2, 1800
	// MinPeakMiB is the lowest peak that counts. With less, Slurm may have seen only the script's shell.
	MinPeakMiB = 32
	// maxRounding is the share that a request may grow in order to be a whole number of GiB.
	maxRounding = 0.02
	// guessFactor multiplies a limit that has ended a run, which does not show how much more the run needed.
	guessFactor = 2
	// clearRise is the factor by which advice must exceed a request to be printed unasked. Up to there, the next
	// input can still need 19% more memory than the largest so far.
	clearRise = 1.05
	// tightShare is the part of a limit from which a growing job is warned, if the advice cannot rise.
	tightShare = 0.75
	// growthFactor times its highest use is what that warning suggests, which leaves room for a few larger inputs.
	growthFactor = 1.75
	// fullShare is the part of its memory from which a job's peak may only be the file cache.
	fullShare = 0.97
	unlimited = math.MaxInt32

	completed   = karasuv1.UsageEnding_USAGE_ENDING_COMPLETED
	outOfMemory = karasuv1.UsageEnding_USAGE_ENDING_OUT_OF_MEMORY
	timedOut    = karasuv1.UsageEnding_USAGE_ENDING_TIMED_OUT
	killed      = karasuv1.UsageEnding_USAGE_ENDING_KILLED
)

// resource is what a job's runs show of its memory in MiB, or of its time in seconds. An amount of 0 is unknown.
type resource struct {
	// highest is the most that any run has used, and highestOfWhole the most that a completed one has.
	highest, highestOfWhole uint32
	// hasGrown is true if the latest run used clearly more than the first measured one, and more than any other.
	hasGrown bool
	first    uint32
	// lacked is the largest limit that has ended a run.
	lacked uint32
	// requested is in the present script, granted is what the latest run had, and largest is the highest request so far.
	requested, granted, largest uint32
	// allowed is the partition's limit.
	allowed uint32
}

func (r *resource) add(used uint32, isWhole bool) {
	r.first = cmp.Or(r.first, used)
	r.hasGrown = used > r.highest && float64(used) > clearRise*float64(r.first)
	r.highest = max(r.highest, used)
	if isWhole {
		r.highestOfWhole = max(r.highestOfWhole, used)
	}
}

// bound limits an amount to the job's largest request, unless a lost run has shown the need for more. The file cache
// fills any memory, so that advice without this bound would rise after every run.
func (r resource) bound(amount float64) uint32 {
	ceiling := max(float64(r.largest), guessFactor*float64(r.lacked))
	return uint32(min(amount, ceiling, float64(cmp.Or(r.allowed, unlimited))))
}

// afterLoss returns the request that follows a run which this limit has ended. It is 0 if the partition allows no more.
func (r resource) afterLoss(coveringAllRuns float64) uint32 {
	guess := r.bound(max(guessFactor*float64(r.granted), coveringAllRuns))
	if guess <= r.granted || r.granted == 0 {
		return 0
	}
	return guess
}

func (r resource) rises(advised uint32) bool {
	return r.requested > 0 && float64(advised) > clearRise*float64(r.requested)
}

func (r resource) halves(advised uint32) bool { return advised > 0 && advised <= r.requested/2 }

// isRunningOut reports whether the job is growing towards its limit, and the advice does not make up for that.
func (r resource) isRunningOut(advised uint32) bool {
	isTight := r.granted > 0 && float64(r.highest) > tightShare*float64(r.granted)
	return advised > 0 && r.hasGrown && isTight && !r.rises(advised)
}

func (r resource) isNotable(advised uint32) bool {
	return r.rises(advised) || r.halves(advised) || r.isRunningOut(advised)
}

// evidence summarises a job's runs. One that did not complete is a lower bound, so it can only raise the advice.
type evidence struct {
	// latest has the present request.
	latest       *karasuv1.ResourceUsage
	wholeRuns    int
	memory, time resource
	isUneven     bool
	hidesPeak    bool
	// noun is what the text calls a run.
	noun string
}

func summarise(runs []*karasuv1.ResourceUsage) evidence {
	latest := runs[len(runs)-1]
	e := evidence{
		latest: latest, noun: "run",
		hidesPeak: hidesPeak(runs),
		memory:    resource{requested: latest.GetScriptMib(), granted: latest.GetGrantedMib(), allowed: latest.GetMaxMib()},
		time:      resource{requested: latest.GetScriptSeconds(), granted: grantedSeconds(latest), allowed: latest.GetMaxSeconds()},
	}
	// The limits are cautious estimates, and Slurm has evidently allowed what the latest run had.
	for _, r := range []*resource{&e.memory, &e.time} {
		if r.allowed > 0 {
			r.allowed = max(r.allowed, r.granted)
		}
	}
	e.memory.largest, e.time.largest = LargestRequests(runs)
	for _, run := range runs {
		isWhole := run.GetEnding() == completed
		switch {
		case isWhole:
			e.wholeRuns++
		case run.GetEnding() == outOfMemory:
			e.memory.lacked = max(e.memory.lacked, run.GetGrantedMib())
		case lackedTime(run):
			e.time.lacked = max(e.time.lacked, grantedSeconds(run))
		}
		if run.GetPeakMib() >= MinPeakMiB {
			e.memory.add(run.GetPeakMib(), isWhole)
		}
		e.time.add(run.GetElapsedSeconds(), isWhole)
		e.isUneven = e.isUneven || run.GetUnevenNodes()
	}
	return e
}

// LargestRequests returns the most that a job's script has asked for, in some runs and in those that they remember.
func LargestRequests(runs []*karasuv1.ResourceUsage) (mib, seconds uint32) {
	for _, run := range runs {
		if statesNoRequest := run.GetFromDump() && run.GetEnding() == karasuv1.UsageEnding_USAGE_ENDING_UNSPECIFIED && run.GetScriptSeconds() == 0; statesNoRequest {
			continue
		}
		mib = max(mib, run.GetLargestScriptMib(), cmp.Or(run.GetScriptMib(), unlimited))
		seconds = max(seconds, run.GetLargestScriptSeconds(), cmp.Or(run.GetScriptSeconds(), unlimited))
	}
	return mib, seconds
}

// lackedTime is false for a chain, which is meant to reach its limit.
func lackedTime(run *karasuv1.ResourceUsage) bool {
	return run.GetEnding() == timedOut && !run.GetRunsUntilLimit()
}

// grantedSeconds infers the limit of a timeout if Slurm's controller had already forgotten the job.
func grantedSeconds(run *karasuv1.ResourceUsage) uint32 {
	if run.GetGrantedSeconds() > 0 || !lackedTime(run) {
		return run.GetGrantedSeconds()
	}
	wholeMinutes := max(run.GetElapsedSeconds()/60, 1)
	return max(60*wholeMinutes, run.GetScriptSeconds())
}

// Advise returns the advice for the runs of one job, oldest first. It is nil if they show nothing.
func Advise(runs []*karasuv1.ResourceUsage) *karasuv1.RequestAdvice {
	if len(runs) == 0 || endsAsChain(runs) {
		return nil
	}
	e := summarise(runs)
	advice := &karasuv1.RequestAdvice{PeakMib: e.memory.highest}
	switch {
	case e.latest.GetEnding() == outOfMemory:
		if !e.latest.GetUnevenNodes() { // otherwise no single amount suits all nodes
			advice.MemoryMib = e.memory.afterLoss(e.coveringMiB())
		}
		advice.Text, advice.Notable = e.describeKill("The job", advice.GetMemoryMib()), true
	case lackedTime(e.latest):
		advice.TimeSeconds = e.time.afterLoss(e.coveringSeconds())
		advice.Text, advice.Notable = e.describeTimeout("The job", advice.GetTimeSeconds()), true
	case e.wholeRuns > 0:
		advice.MemoryMib, advice.TimeSeconds = e.memoryMiB(), e.timeSeconds()
		advice.Notable = e.memory.isNotable(advice.GetMemoryMib()) || e.time.isNotable(advice.GetTimeSeconds())
		advice.Text = e.describe(advice)
		if c := adviseCores(runs); c.advised > 0 && advice.GetText() != "" {
			advice.Cpus, advice.Notable = new(c.advised), true
			advice.Text += " " + c.describe(e.latest, advice.GetMemoryMib())
		}
	case e.memory.highest > 0:
		advice.Text = fmt.Sprintf("The job used at least %s. Only a whole run can show how much it needs.", describeMiB(e.memory.highest))
	}
	if advice.GetText() == "" {
		return nil
	}
	return advice
}

// coveringMiB returns a request that would have sufficed for every run, with a margin.
func (e evidence) coveringMiB() float64 {
	mib := math.Ceil(memoryFactor*float64(max(e.memory.highest, e.memory.lacked)) + spareMiB)
	if rounded := 1024 * math.Ceil(mib/1024); rounded <= (1+maxRounding)*mib {
		return rounded
	}
	return mib
}

// coveringSeconds is as [evidence.coveringMiB].
func (e evidence) coveringSeconds() float64 {
	return 60 * math.Ceil((timeFactor*float64(max(e.time.highest, e.time.lacked))+spareSeconds)/60)
}

func (e evidence) memoryMiB() uint32 {
	if e.memory.highestOfWhole == 0 || e.isUneven || e.hidesPeak {
		return 0
	}
	mib := e.memory.bound(e.coveringMiB())
	// An unexplained SIGKILL may have come from a spike between two of Slurm's samples.
	if e.latest.GetEnding() == killed && mib <= e.memory.granted {
		return 0
	}
	return mib
}

func (e evidence) timeSeconds() uint32 {
	if e.latest.GetRunsUntilLimit() {
		return 0
	}
	return e.time.bound(e.coveringSeconds())
}
