package report

import (
	"fmt"
	"strings"
	"time"

	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// FindingKind is the kind of an AnalysisFinding. The comment on each lists its figures, which
// are in seconds, bytes or shares of 1.
type FindingKind string

// What limits a job.
const (
	FindingDriverTime = FindingKind(finding.DriverTime) // share, seconds
	FindingIdleSlots  = FindingKind(finding.IdleSlots)  // share, slots
	FindingFewTasks   = FindingKind(finding.FewTasks)   // tasks, slots, seconds
	FindingSkew       = FindingKind(finding.Skew)       // seconds of the longest task, mean of the others
	FindingSpill      = FindingKind(finding.Spill)      // bytes, tasks
	FindingGC         = FindingKind(finding.GC)         // share
	FindingNoAQE      = FindingKind(finding.NoAQE)
	FindingLongStage  = FindingKind(finding.LongStage) // seconds, share of the task time, tasks
	FindingFailure    = FindingKind(finding.Failure)   // runs, start of the latest in Unix seconds
)

// Reasons for advice on size.
const (
	FindingCheapest        = FindingKind(finding.Cheapest)      // runtime limit
	FindingDeadline        = FindingKind(finding.Deadline)      // deadline, upper bound now
	FindingDeadlineUnmet   = FindingKind(finding.DeadlineUnmet) // deadline, best scale-out, its upper bound
	FindingNoSaving        = FindingKind(finding.NoSaving)      // minimum saving, runtime limit
	FindingSmallest        = FindingKind(finding.Smallest)
	FindingMemoryBound     = FindingKind(finding.MemoryBound)
	FindingPeakBound       = FindingKind(finding.PeakBound)
	FindingFailureBound    = FindingKind(finding.FailureBound) // share, seconds
	FindingBarrier         = FindingKind(finding.Barrier)
	FindingUnsafeNow       = FindingKind(finding.UnsafeNow)
	FindingNoStages        = FindingKind(finding.NoStages)
	FindingNoSuccess       = FindingKind(finding.NoSuccess)
	FindingLocal           = FindingKind(finding.Local)
	FindingStreaming       = FindingKind(finding.Streaming)
	FindingMixedJob        = FindingKind(finding.MixedJob)
	FindingMixedExecutors  = FindingKind(finding.MixedExecutors)
	FindingDiskBound       = FindingKind(finding.DiskBound)
	FindingUnfinishedBound = FindingKind(finding.UnfinishedBound)
	FindingLogTruncated    = FindingKind(finding.LogTruncated)
	FindingAutoscale       = FindingKind(finding.Autoscale)   // share of the executor time released, added seconds
	FindingIdleTimeout     = FindingKind(finding.IdleTimeout) // share of the runtime, timeout
)

// Reasons for advice on memory.
const (
	FindingHeapOOM            = FindingKind(finding.HeapOOM)      // affected runs, runs
	FindingContainerOOM       = FindingKind(finding.ContainerOOM) // affected runs, runs
	FindingGPUOOM             = FindingKind(finding.GPUOOM)       // affected runs, runs
	FindingMemorySpill        = FindingKind(finding.MemorySpill)  // bytes
	FindingMemoryUnknown      = FindingKind(finding.MemoryUnknown)
	FindingMemoryUnsampled    = FindingKind(finding.MemoryUnsampled)
	FindingMemoryFits         = FindingKind(finding.MemoryFits)         // peak heap, heap
	FindingMemorySpare        = FindingKind(finding.MemorySpare)        // peak heap, heap
	FindingMemorySpareOnNodes = FindingKind(finding.MemorySpareOnNodes) // peak heap, heap
	FindingMemoryPython       = FindingKind(finding.MemoryPython)       // peak heap, heap
)

// Changes outside Spark.
const (
	FindingWorkers             FindingKind = "workers"              // nodes
	FindingDatabricksWorkers   FindingKind = "databricks-workers"   // nodes
	FindingDatabricksAutoscale FindingKind = "databricks-autoscale" // nodes
	FindingMachineType         FindingKind = "machine-type"         // nodes
	FindingLargerWorkers       FindingKind = "larger-workers"
)

// Warnings.
const (
	FindingInDoubt                       = FindingKind(finding.InDoubt)
	FindingReplayDoubt                   = FindingKind(finding.ReplayDoubt)   // replayed seconds and executor seconds, logged ones
	FindingLostExecutors                 = FindingKind(finding.LostExecutors) // executors
	FindingCacheRisk         FindingKind = "cache-risk"
	FindingSpillRisk         FindingKind = "spill-risk" // bytes
	FindingInteractive       FindingKind = "interactive"
	FindingArchitecture      FindingKind = "architecture"
	FindingExecutorsMustFit  FindingKind = "executors-must-fit"
	FindingPeerCliff         FindingKind = "peer-cliff"
	FindingMustFit           FindingKind = "must-fit"
	FindingLatestFailed                  = FindingKind(finding.LatestFailed)
	FindingLostWork          FindingKind = "lost-work"                  // runs, USD
	FindingFailing                       = FindingKind(finding.Failing) // runs
	FindingKilled                        = FindingKind(finding.Killed)  // runs
	FindingGPUUnpriced                   = FindingKind(finding.GPUUnpriced)
	FindingGrantedLess                   = FindingKind(finding.GrantedLess) // runs, executors requested, minimum granted
	FindingInputGrowth                   = FindingKind(finding.InputGrowth) // earlier bytes, latest bytes, days
	FindingShuffleDisk       FindingKind = "shuffle-disk"                   // bytes per worker
	FindingMustShrink        FindingKind = "must-shrink"
	FindingAssumedSize       FindingKind = "assumed-size"
	FindingOtherRuns         FindingKind = "other-runs" // runs
	FindingInactive          FindingKind = "inactive"   // days
	FindingIncomplete        FindingKind = "incomplete" // runs, start of the latest in Unix seconds
	FindingPerStep           FindingKind = "per-step"
	FindingJobless           FindingKind = "jobless" // applications
	FindingSizedPerRun       FindingKind = "sized-per-run"
	FindingNoPrice           FindingKind = "no-price"
	FindingUnknownSize       FindingKind = "unknown-size"
	FindingUnknownOutcome    FindingKind = "unknown-outcome"
	FindingUnsizedRuns       FindingKind = "unsized-runs" // runs
	FindingInputIgnored      FindingKind = "input-ignored"
	FindingInputExtrapolated FindingKind = "input-extrapolated" // requested bytes, typical bytes
)

const findingInputFall = FindingKind(finding.InputFall) // latest bytes, bytes planned for

// findingTexts have one {unit} per figure.
var findingTexts = map[FindingKind]string{
	FindingDriverTime: "The busiest run spent {share} of its time ({time}) outside stages: start-up, planning or driver code.",
	FindingIdleSlots:  "Task slots are idle {share} of the time (peak: {slots}).",
	FindingFewTasks:   "has only {tasks} for {slots} and takes {time}.",
	FindingSkew:       "is skewed: its longest task takes {time}, the others {time} on average.",
	FindingSpill:      "spills {size} to disk in {tasks}.",
	FindingGC:         "Garbage collection takes {share} of task time.",
	FindingNoAQE:      "Adaptive query execution is off. It merges small partitions and splits skewed ones.",
	FindingLongStage:  "takes {time} and {share} of the task time, in {tasks}.",
	FindingFailure:    "{runs} failed, the latest on {date}.",

	FindingCheapest:        "This is the cheapest size whose median runtime is 90% likely to stay within the default slowdown limit ({time}). Single runs vary more; set a deadline with --target.",
	FindingDeadline:        "No clearly cheaper allowed size is likely enough to meet the target of {target}; the current size may take {time}.",
	FindingDeadlineUnmet:   "No allowed size is likely enough to meet the target of {target}. The closest size has {workers}, and may take {time}.",
	FindingNoSaving:        "No other size is expected to save more than {share} and finish within {time}.",
	FindingStudied:         "It is the result of the job's search: the largest size with a parallel efficiency of at least {share}.",
	FindingOpenStudy:       "The job's study has not finished, so a larger size may also have a parallel efficiency of at least {share}. karasu search next names the size to try.",
	FindingSmallest:        "The job already runs on the smallest possible size.",
	FindingMemoryBound:     "Fewer workers could be cheaper, but caching, spill or GC time suggest that the job needs their memory.",
	FindingPeakBound:       "A smaller size would do on a typical day, but would make the job's heaviest runs late. karasu run can size each run separately.",
	FindingBarrier:         "Fewer workers would be cheaper, but a barrier stage needs a slot for each of its tasks.",
	FindingFailureBound:    "The job failed on a smaller size. No cautious step is expected to save more than {share} and finish within {time}.",
	FindingUnsafeNow:       "The current size has failed, or does not cover the job's heaviest runs.",
	FindingNoStages:        "Nothing shows how this job scales: it has run at one size, and no complete log of its stages covers this input.",
	FindingNoSuccess:       "No run succeeded, and no log shows a failure that larger executors would cure.",
	FindingLocal:           "The job runs in local mode, so there are no executors to resize.",
	FindingStreaming:       "This is a streaming job: size it by batch duration and backlog, not by runtime.",
	FindingMixedJob:        "No advice: this job mixes different programs or environments. Separate them with karasu jobs split --job NAME, or give each its own rule or karasu run --job name.",
	FindingMixedExecutors:  "The job uses executors of different sizes, so one executor count does not describe it.",
	FindingDiskBound:       "Fewer workers would be cheaper, but their disks would not hold the job's shuffle files.",
	FindingUnfinishedBound: "A smaller size would do for the completed runs, but not for those that did not complete.",
	FindingLogTruncated:    "The log has more stages or executors than Karasu stores, so the job cannot be replayed.",
	FindingAutoscale:       "Releasing idle executors would save {share} of executor time, and add about {count} s of waiting per run.",
	FindingIdleTimeout:     "The session spends {share} of its time in pauses beyond {time}. A timeout loses its variables and cached data.",

	FindingHeapOOM:            "Executors ran out of heap in {runs} ({count} examined).",
	FindingContainerOOM:       "Executors ran out of memory outside the heap in {runs} ({count} examined).",
	FindingGPUOOM:             "Tasks ran out of GPU memory in {runs} ({count} examined). Use smaller batches, fewer tasks per GPU or a larger GPU.",
	FindingMemorySpill:        "The job spills up to {size} per run. More partitions or a larger heap would reduce that.",
	FindingMemoryUnknown:      "No advice: the logs have no peak memory. On Spark 3 or later, set spark.eventLog.logStageExecutorMetrics=true.",
	FindingMemoryUnsampled:    "No advice: too little successful work was sampled to trust the peak.",
	FindingMemoryFits:         "Keep as is: the heap peaked at {memory} of {memory}.",
	FindingMemorySpare:        "The heap peaked at {memory} of {memory}, with no spill or GC pressure.",
	FindingMemorySpareOnNodes: "The heap peaked at {memory} of {memory}. A worker type with less memory may be cheaper.",
	FindingMemoryPython:       "No advice: the heap peaked at {memory} of {memory}, but Python memory is not logged. Set spark.executor.processTreeMetrics.enabled=true.",

	FindingWorkers:             "Resize the cluster to {workers}.",
	FindingDatabricksWorkers:   "Set the cluster's num_workers to {count}.",
	FindingDatabricksAutoscale: "Set the cluster's autoscale.max_workers to {count}, with autoscale.min_workers no higher.",
	FindingLargerWorkers:       "Use workers with more memory per core, or split the data into more partitions.",

	FindingInDoubt:           "karasu jobs show says why. If the runs are right, confirm them with karasu jobs confirm.",
	FindingReplayDoubt:       "Releasing idle executors may save money, but the amount is unknown: a replay under the job's own settings takes {time} and {time} of executor time, but the log has {time} and {time}.",
	FindingLostExecutors:     "The latest run succeeded, but lost {executors}. Check for spot workers, memory limits and failing hosts.",
	FindingCacheRisk:         "The job caches data. If the cache no longer fits, it can be several times slower than predicted.",
	FindingSpillRisk:         "The job spills up to {size} per run. Fewer workers each need more disk and may be slower than predicted.",
	FindingInteractive:       "This is an interactive session, so the next one may do different work.",
	FindingArchitecture:      "This is another CPU architecture: native libraries and images must support it. Tuning tries it only if karasu tune bounds names the type.",
	FindingExecutorsMustFit:  "If the job sets executor cores or memory, check that they fit and fill the new workers.",
	FindingMustFit:           "Check that the workers have capacity for the larger executors.",
	FindingLostWork:          "In the last 30 days, {runs} failed after completing stages, at a cost of {usd}. To see whether a checkpoint would shorten retries, run karasu checkpoint advise on a failed run's log.",
	FindingLatestFailed:      "The latest run did not succeed. Size and runtime are those of earlier, successful runs.",
	FindingFailing:           "The last {runs} failed.",
	FindingKilled:            "The logs of {runs} just stop, as when a scheduler kills the job.",
	FindingGPUUnpriced:       "The costs exclude the job's GPUs. To include them, give its --machine-type.",
	FindingGrantedLess:       "In {runs}, the cluster granted fewer executors than requested. A request for {executors} got only {count}. Sizes are those granted.",
	FindingInputGrowth:       "The input has grown from {size} to {size} in {days}. Analyze again as it grows.",
	findingInputFall:         "The input has fallen to {size}, but the target must hold for the largest recent one, {size}. To plan for less, state it with --input.",
	FindingShuffleDisk:       "Each worker would hold up to {size} of shuffle files. Check that its disk has the capacity.",
	FindingMustShrink:        "This saves money only if the cluster scales down too, or other jobs use the capacity.",
	FindingAssumedSize:       "The runs have no start times, so the current size is assumed, and no saving is stated. To compare with a size, name it in karasu recommend --baseline.",
	FindingOtherRuns:         "Predictions ignore {runs} of other infrastructure, data or versions.",
	FindingInactive:          "The job has not run for {count} days, so monthly totals exclude it.",
	FindingIncomplete:        "Predictions ignore {runs} that ended without doing the job's usual work, the latest on {date}.",
	FindingPerStep:           "Runtimes and costs are for a fixed number of steps, so no target applies; for those of a real run, repeat karasu search run with --work.",
	FindingJobless:           "Since the latest run, {applications} ran no Spark job. If there was work to do, see the driver's log before changing the size.",
	FindingSizedPerRun:       "karasu run gives light runs a smaller size than peaks. This advice is for one size that covers both.",
	FindingNoPrice:           "The catalog has no price for this machine type, so the size times the runtime stands for the cost.",
	FindingUnknownSize:       "The job was observed, but the number of workers that it held is unknown. Import its event logs, or give it a fixed size.",
	FindingUnknownOutcome:    "The job was observed, but no run is known to have completed. Import its event logs, or wait for the job after submitting it.",
	FindingUnsizedRuns:       "Costs and predictions ignore {runs} of unknown size. Import the job's event logs to include them.",
	FindingInputMemory:       "The job failed with {memory} for {size} of input; if memory was the cause, {size} need more than {memory}, and the current size has {memory}.",
	FindingInputIgnored:      "The input size is ignored, because no run has one.",
	FindingInputExtrapolated: "An input of {size} is far from the typical {size}, so the runtime is an extrapolation. Confirm it with a trial run.",
}

// Finding returns a finding with its text.
func Finding(kind FindingKind, figures ...float64) *karasuv1.AnalysisFinding {
	text := findingTexts[kind]
	for _, v := range figures {
		before, rest, _ := strings.Cut(text, "{")
		unit, after, _ := strings.Cut(rest, "}")
		text = before + inUnit(unit, v) + after
	}
	return &karasuv1.AnalysisFinding{Kind: string(kind), Text: text, Figures: figures}
}

// StageFinding returns a finding about the stage with an ID and a call site, which may be empty.
func StageFinding(kind FindingKind, id uint32, site string, figures ...float64) *karasuv1.AnalysisFinding {
	f := Finding(kind, figures...)
	if site != "" {
		site = " (" + TableName(site) + ")"
	}
	f.Stage, f.Text = &id, fmt.Sprintf("Stage %d%s %s", id, site, f.GetText())
	return f
}

func inUnit(unit string, v float64) string {
	switch unit {
	case "share":
		return Percent(v)
	case "time":
		return Instant(v)
	case "target":
		return Target(v)
	case "usd":
		return Dollars(v)
	case "size":
		return Size(v)
	case "memory":
		return BinarySize(v)
	case "date":
		return time.Unix(int64(v), 0).UTC().Format("2006-01-02 15:04 UTC")
	case "count":
		return fmt.Sprintf("%.0f", v)
	}
	return Counted(int(v), strings.TrimSuffix(unit, "s"))
}
