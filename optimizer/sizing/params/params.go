// Package params holds the parameters of the sizing engine: every threshold and margin that is a
// judgement rather than a fact. Facts about Spark are in package sparklog, and the hyperparameters
// of the runtime models are with those models.
//
// After changing one, run the scenarios with -rewrite and read the diff.
package params

import "time"

// Units.
const (
	Day = 24 * time.Hour
	MiB = 1 << 20
	GiB = 1 << 30
)

// Which runs are examined.
const (
	// Window is how far before its latest run a job's history is examined. It contains a quarter end.
	Window = 100 * Day
	// SpendDays is the period over which costs are totalled.
	SpendDays = 30
	// RecentRuns is the number of latest runs that describe the job as it is now.
	RecentRuns = 20
	// SampledRuns is the number of latest runs that every sample of logs contains.
	SampledRuns = 40
	// UsualRuns is the number of runs that define a job's usual work.
	UsualRuns = 9
	// ConfirmingStreak is the number of consecutive unusual runs that show that the job has changed.
	ConfirmingStreak = 3
	// MinRepeats is the number of repeated runs from which a job's noise counts as measured.
	MinRepeats = 2
	// SimilarInput is the factor within which a run's input shows how a size copes with another.
	SimilarInput = 2
	// SameInput is the ratio of inputs up to which runtimes are compared without a model.
	SameInput = 1.1
	// AdjacentInput is the ratio between two inputs that may each be the same as a third.
	AdjacentInput = SameInput * SameInput
	// BurstRuns that overlap are a backfill, unless over MaxBurstShare of the job's runs overlap like that.
	BurstRuns     = 3
	MaxBurstShare = 0.3
	// MaxInputGrowth is how much larger than a run's input a planned input may be for the run to
	// apply. More input means more tasks, which fill the idle slots.
	MaxInputGrowth = 1.5
)

// When a successful run counts as incomplete. Shares are of the job's usual runs.
const (
	// IncompleteSpeedup is the factor by which fewer machines cannot make a run without a log faster.
	IncompleteSpeedup = 3
	// IncompleteSeconds is the time that must be missing too, so that short jobs are left alone.
	IncompleteSeconds = 60
	// A run is incomplete with FewStages of the stages and LittleWork of the task time.
	FewStages  = 0.75
	LittleWork = 0.5
	// A run on a tuned size is incomplete with FewStagesTuned of the stages, with FewStagesUnreported
	// if only its log reports the outcome, or with LittleWorkTuned of the task time.
	FewStagesTuned      = 0.8
	FewStagesUnreported = 0.95
	LittleWorkTuned     = 0.2
)

// Peaks.
const (
	// A run is a peak if its load exceeds the usual one by PeakSDs standard deviations of the job's
	// log load, and at the latest from PeakLoad times the usual one. It is quiet if it falls short by QuietSDs.
	PeakSDs  = 4
	QuietSDs = 2
	PeakLoad = 1.8
	// MinLoadRuns is the minimum number of runs that define the usual load of a period.
	MinLoadRuns = 5
	// MinLoadContrast is the minimum factor between the usual load and that of a peak or a quiet run.
	MinLoadContrast = 1.15
	// A slot is recognised once it had a peak on MinPeakRepeats of its RecentOccasions, or was quiet
	// on all of its last QuietOccasions.
	MinPeakRepeats  = 2
	RecentOccasions = 4
	QuietOccasions  = 3
	// QuietSpread is the maximum factor between the loads of quiet slots that share a size.
	QuietSpread = 1.5
	// MaxRaisedShare is the share of the runs between two peaks that may be heavier than usual too.
	MaxRaisedShare = 2.0 / 3
	// MaxSlotShare is the maximum share of all runs that one slot may contain.
	MaxSlotShare = 0.55
	// PeakConcentration is how many times as common as overall peaks must be in a slot where they are a minority.
	PeakConcentration = 2
	// CentredSlotBonus breaks ties between overlapping slots in favour of the one centred on the peaks.
	CentredSlotBonus = 0.05
	// UsualStartTolerance is how early or late a run may be and still be at its usual time.
	UsualStartTolerance = 90 * time.Minute
	// PeakMargin allows for the next peak being larger than the few that are stored.
	PeakMargin = 1.15
	// OrdinarySlowdown is the slowdown of a run, against the typical one, that is attributed to noise.
	OrdinarySlowdown = 1.3
	// TrendRuns is the number of latest runs in which a trend of the input is looked for. Each third of
	// them must have TrendGrowth times the input of the one before.
	TrendRuns   = 21
	TrendGrowth = 1.03
	// NotableGrowth is the growth of the input over NotableGrowthDays or more that gets a warning.
	NotableGrowth     = 1.5
	NotableGrowthDays = 7
)

// Forecasts. Standard deviations are of log runtime.
const (
	// MaxSmoothing is how far the job model may move a size's runtime from its runs with similar input.
	MaxSmoothing = 0.15
	// MinMeasurementSD is the error of a tried size's runtime, however often it was repeated.
	MinMeasurementSD = 0.01
	// InputSlopeSD is the error of a size's runtime per unit of ln(input) that it is extrapolated over.
	InputSlopeSD = 0.15
	// TrendSpan is the factor of vCPUs from which two measured sizes show a trend.
	TrendSpan = 1.2
	// MaxTriedSizes bounds the work for a job that ran on very many sizes. The nearest are used.
	MaxTriedSizes = 128
	// A memory cliff is one-sided: less memory never speeds a job up, and more never slows it down.
	// StarvedSD and RelievedSD apply per unit of vCPUs per GiB. Going from 4 to 2 GiB per vCPU adds
	// 0.3 × 0.25 to the slow side.
	StarvedSD  = 0.3
	RelievedSD = 0.7
	// ResizedSD is that of a slowdown, per squared log distance from the node sizes that were tried.
	ResizedSD = 0.05
	// Errors follow Student's t, with heavier tails on untried sizes.
	TriedFreedom   = 10
	UntriedFreedom = 5
	// GeneralModelRuns is the number of a size's latest runs that a general runtime model sees.
	GeneralModelRuns = 5
	// SearchLevelSD is wide because the runs that give a search the job's level are observations too.
	SearchLevelSD = 3
)

// Constraints.
const (
	// DefaultConfidence is the probability with which a proposal must meet its limits.
	DefaultConfidence = 0.9
	// MaxUnprovenChance limits that probability for a size that may meet a memory cliff.
	// Such sizes were in time about that often when their curve gave them 90% or more: 91% on scout, 88% on Lumos,
	// 86% on CherryPick and 75% on the multi-cloud table.
	// It is not below DefaultConfidence, so such a size can still be proposed.
	MaxUnprovenChance = 0.9
	// MinApplicationShare is the share of a deadline that is left to the application, however long
	// submitting it takes.
	MinApplicationShare = 0.1
	// MinBacktestRuns is the number of stored runs from which their punctuality limits a probability.
	MinBacktestRuns = 5
	// ToleratedMisses is how many of HarmWindow runs may be expected to be late by chance: half of the bound.
	ToleratedMisses = MaxHarmed / 2.0
	// SlowDayMargin is how clearly the baseline must have missed a deadline too, by estimate, to excuse a late run.
	SlowDayMargin = 1.05
	// MaxExtraLateness is the factor by which a size may slow a run that is late anyway.
	MaxExtraLateness = 1.1
	// A run without a target is late once it exceeds the default slowdown by the job's noise, or
	// MaxLateFactor. At a noise of 0.05 that is 1.58 baseline runtimes. A size that is not confirmed
	// gets only the noise beyond UsualNoise.
	UsualNoise    = 0.1
	MaxLateFactor = 2
	// SlowdownMargin is how far a size's measured slowdown must stay below the default limit.
	SlowdownMargin = 1.03
	// LimitInputExponent relates the default deadline to somewhat more input than expected. On an
	// oversized baseline, about half of the runtime depends on the input.
	LimitInputExponent = 0.5
	// TimeoutConfidence is the probability with which a smaller size must finish before a timeout.
	TimeoutConfidence = 0.99
	// ToleratedFailureRate is the share of bad runs that a tuned size may have, unless two of them
	// are among its last UsualRuns. An occasional bad day does not discard a long record.
	ToleratedFailureRate = 0.05
	// A size of the user's is rejected if over MostlyFailing of its runs failed, and over
	// BackgroundFailureFactor times as many as on the current size.
	MostlyFailing           = 0.5
	BackgroundFailureFactor = 2
	// MaxMemoryStep is the factor by which a trial may reduce the memory that has worked, unless the
	// job's stages show that it neither caches nor spills.
	MaxMemoryStep = 2
	// RetryGrowth is the factor by which a job that has never completed grows after a failure or a timeout.
	RetryGrowth = 2
	// ConclusiveFailures is the number of failed runs from which a guard no longer assumes chance.
	ConclusiveFailures = 2
	// CliffMargin is the factor by which a tuned size must exceed the memory with which a run met a cliff.
	CliffMargin = 1.2
	// CliffSlowdown is the multiple of its forecast from which a run is taken to have met one.
	CliffSlowdown = 2
	// NominalMemory is how much machine types of one nominal size differ, such as 7.5 and 8 GiB.
	NominalMemory = 1.1
	// SameMemoryPerCore is the share of the memory per vCPU that still counts as the same.
	SameMemoryPerCore = 0.9
	// DiskMargin allows for shuffle files being spread unevenly.
	DiskMargin = 1.1
	// A size was applied if it changed the log runtime by MinResponse and ResponseSDs times the noise.
	MinResponse = 0.1
	ResponseSDs = 3
	// MixedJobRuns is the number of runs of another program that keep a job mixed, however old they are.
	MixedJobRuns = 3
)

// Different work under one name.
const (
	// UnlikeWork is the factor in task time from which runs that alternate between sizes are two workloads.
	UnlikeWork = 3
	// A size that had only two turns alternates if it has MinWorkloadShare of the runs. It has stopped
	// after MissedTurns of its usual intervals.
	MinWorkloadShare = 0.25
	MissedTurns      = 2
	// MinComparedSessions is the number of sessions on each of two setups from which they are compared.
	MinComparedSessions = 3
)

// Following up changes. Standard deviations are of log cost.
const (
	// MaxFollowedChanges is how often a setting may change within the Window. Beyond, it is set for each run.
	MaxFollowedChanges = 8
	// ComparedStages is the number of a run's longest stages that are compared with other runs'.
	ComparedStages = 16
	// A job's noise is PriorNoise with the weight of PriorNoiseRuns, until its runs show otherwise.
	PriorNoise     = 0.08
	PriorNoiseRuns = 2
	// InputSlope is the prior exponent of the input in the cost, and InputSlopePriorSD its uncertainty.
	InputSlope        = 0.75
	InputSlopePriorSD = 0.3
	// An effect is confirmed at EffectSDs standard errors. With one run on each side, that is a factor of 1.66.
	EffectSDs = 3
	// DriftSDs and RiseSDs are higher, because a change of runtime or cost is looked for at every run.
	DriftSDs = 4
	RiseSDs  = 5
	// NotableInputChange is the factor from which figures at equal input are labelled as estimates.
	NotableInputChange = 1.1
	// MinShuffledBytes is the shuffle from which its size reflects the data, rather than the number of partitions.
	MinShuffledBytes = 64 * MiB
	// MinExplainedShare is the share of a change that a stage or the input must account for to be named.
	MinExplainedShare = 0.4
)

// Evidence from related jobs.
const (
	// SeveralOrganisations is how many must vouch for a risky change that the job has not tried.
	SeveralOrganisations = 3
	// MaxUnprovenGrowth is the factor by which a job may grow to save money without such evidence.
	MaxUnprovenGrowth = 2
	// ConclusiveGrowth is the factor of vCPUs from which a run that is no faster shows that a job has stopped scaling.
	ConclusiveGrowth = 1.5
	// CoarseWitnesses is how many must have compared a machine type, if jobs share only a class such as sql.
	CoarseWitnesses = 2
	// MaxRelatedTypes bounds the machine types that are taken from related jobs.
	MaxRelatedTypes = 16
	// MaxCoreRounding is how many more vCPUs than intended a size of larger machines may have.
	MaxCoreRounding = 1.5
)

// Executor memory.
const (
	// MemoryHeadroom multiplies measured peaks, which are samples and grow with the input.
	MemoryHeadroom = 1.3
	// MinSampledSeconds of stages give three samples at Spark's default heartbeat of 10 s.
	MinSampledSeconds = 30
	// MinHeapPerCore is the minimum heap that is proposed.
	MinHeapPerCore = 512 * MiB
	// AmpleHeapPerCore is the heap from which GC time or spill alone do not call for more.
	AmpleHeapPerCore = 8 * GiB
	// MaxHeap is the maximum heap that is proposed; beyond it, workers rarely have capacity.
	MaxHeap = 64 * GiB
	// TightGCShare is the share of task time in GC from which more heap is worth a trial.
	TightGCShare = 0.2
	// MemoryGrowth multiplies a pool that is short, and FatalMemoryGrowth one that made a run fail.
	MemoryGrowth      = 1.5
	FatalMemoryGrowth = 2
	// MinMemoryGrowth is the increase below which a change is not worth making.
	MinMemoryGrowth = 1.1
	// MaxTunedMemoryGrowth bounds what tuning gives an executor, relative to the user's own.
	MaxTunedMemoryGrowth = 2
	// SpareHeap is the share of the heap that must suffice for a smaller one to be proposed.
	SpareHeap = 0.8
	// MinMemorySaving is the share of a run's cost that a smaller heap must save.
	MinMemorySaving = 0.05
)

// Releasing idle workers.
const (
	// IdleTimeoutSeconds is the pause after which a session is proposed to end.
	IdleTimeoutSeconds = 1800
	// A new executor takes at least ExecutorStartSeconds, and a new machine MachineStartSeconds.
	ExecutorStartSeconds = 20
	MachineStartSeconds  = 180
	// WaitMargin allows for executors arriving later than they did at the start of a run.
	WaitMargin = 2
	// MinReleaseLead is the share of the cost that a release must save beyond a plain resize, since
	// it has prerequisites.
	MinReleaseLead = 0.03
	// ReplayTolerance is the error in runtime and executor time up to which a replay reproduces a run.
	ReplayTolerance = 0.15
	// MaxReplayedSlots bounds the memory of a replay of single tasks.
	MaxReplayedSlots = 1 << 16
)

// What is reported about a log.
const (
	// MinDriverShare and MinIdleShare are the shares of time from which driver work and idle slots are reported.
	MinDriverShare = 0.25
	MinIdleShare   = 0.3
	// MinStageShare is the share of the runtime that a stage must account for.
	MinStageShare = 0.1
	// A task is skewed if it takes MinSkew times the mean of the others and MinSkewSeconds longer.
	// The first task on a cold JVM is often a few seconds slower.
	MinSkew        = 3
	MinSkewSeconds = 10
	// MinDataSkew is how many times as much as the others a slow task must read for its data to be the cause.
	MinDataSkew = 2
	// MinSpillBytes is the spill to disk that is worth a mention. MinSpillShare of the stage's data is worth a remedy.
	MinSpillBytes = 64 * MiB
	MinSpillShare = 0.05
	// MinGCShare is where the Spark UI highlights GC time. Below MinGCSeconds in total it is JVM start-up.
	MinGCShare   = 0.1
	MinGCSeconds = 30
)

// The bound on harm: of any HarmWindow runs of a job, at most MaxHarmed are lost or late on a size
// that Karasu chose, and at most MaxWithExcused if excused runs are included. A job that reaches it is
// suspended for HarmWindow runs, and for twice as many each further time.
const (
	HarmWindow     = 60
	MaxHarmed      = 3
	MaxWithExcused = 5
)

// Failures without a known cause.
const (
	// A job's own failure rate starts at one in PriorRunsPerFailure, with the weight of as many runs.
	PriorRunsPerFailure = 50
	// Losses confirm each other if so many are less likely than FailureSignificance at that rate. At a rate
	// of 2%, that takes two more in the 11 tuned runs after the first.
	FailureSignificance = 0.02
	// LateRetryAfter replaces RetryAfter for a lost trial of a late job, which misses its target while it waits.
	LateRetryAfter = 3
	// AdjacentSize is the ratio of nodes up to which a size that works stands in for the test of one that failed.
	AdjacentSize = 1.1
)

// Trials.
const (
	// MaxTrials bounds the distinct sizes that are tried within HarmWindow runs.
	MaxTrials = 20
	// LastingShare is the part of the horizon for which a trial's gain counts, since later trials supersede it.
	LastingShare = 0.7
	// MinTrialGain is the expected saving below which a trial does not pay. MinStepGain applies on
	// the same machine type, where a small step also opens the way to the next.
	MinTrialGain = 0.02
	MinStepGain  = 0.01
	// Trials consider every size within a factor of StepReach, or StepReachWithStages, of the best so far.
	StepReach           = 2.0
	StepReachWithStages = 1.2
	// MinTunedSaving is the forecast saving from which a job with stages tries another size.
	MinTunedSaving = 0.02
	// MissPenalty is what a late run is taken to cost, in runs of the baseline.
	MissPenalty = 2
	// ConfirmingRuns is how often a size is run before a saving within noise is given up.
	ConfirmingRuns = 4
	// RetryAfter is the number of runs after which a trial that may have met a slow day, or failed by chance, is repeated.
	RetryAfter = 10
	// ErraticSpread is the ratio of the longest to the shortest baseline run from which a job is erratic.
	ErraticSpread = 2
	// SafeTrialRisk is the risk of being late that a trial may have if the bound allows only one more miss.
	SafeTrialRisk = 0.01
	// AcceptedChance is the probability of being in time that a search requires of its result.
	AcceptedChance = 0.5
	// AcceptedMissPenalty is what a late run on such a result is taken to cost, in further runs.
	AcceptedMissPenalty = 1
	// ClearlySlower is the ratio of runtimes from which one late size is worse than another. It is twice the usual noise.
	ClearlySlower = 1.1
	// ClearlyLikelier is the difference in the probability of being in time from which one late size is better than another.
	ClearlyLikelier = 0.15
	// A run whose typical runtime is e times its target is OvershootWeight times as bad again as one that just misses it.
	OvershootWeight = 2
	// SimilarLateness is the difference in expected lateness within which sizes are equally late.
	SimilarLateness = 0.05
	// HarmWeight is the extra price of the first miss that counts towards the bound on harm, in late runs.
	// That of the nth is n² times as high.
	HarmWeight = 0.25
	// MinOnsetSlowdown is the slowdown from which two late runs in a row are taken for a change of the job.
	MinOnsetSlowdown = 1.2
	// MaxExtrapolation is how many times the difference between two measured sizes is extended to a third.
	MaxExtrapolation = 1.5
	// RescueChance is the probability of being in time from which a late, enlarged job may try a size beyond its budget.
	RescueChance = 2.0 / 3
	// A probe for a memory cliff has ProbeMemory times the memory, and is expected to save CliffGain of the
	// cost of later runs. It is not needed once ProbedMemory times the memory has been tried.
	ProbeMemory  = 2
	CliffGain    = 0.0125
	ProbedMemory = 1.5
	// UnseenInput is the multiple of the baseline's largest input from which a run gets the baseline.
	UnseenInput = 2
)

// Control runs and savings.
const (
	// MinBaselineRuns is the number of comparable baseline runs that a saving needs. The median of
	// three is not moved by a cold cache or a backlog.
	MinBaselineRuns = 3
	// DecidingBaselineRuns are made if most of the first ones were slow. Their median withstands two slow days.
	DecidingBaselineRuns = 5
	// The baseline is measured again after ControlInterval tuned runs. If a size is new, it is after
	// FirstControl, and after EarlyControl if the job may have changed with it.
	ControlInterval = 30
	FirstControl    = 15
	EarlyControl    = 5
	// ControlTolerance is how far the modelled runtime of the baseline may exceed that of the nearest control runs.
	ControlTolerance = 1.05
	// SurprisingSpeed is the share of its usual runtime below which a run suggests that the job has changed.
	SurprisingSpeed = 0.85
	// MaxColdSlowdown is how many times as long as usual a cold cache, a backlog or a slow night is assumed to make a run at most.
	MaxColdSlowdown = 3
	// MinMeasuredSaving allows for the best of several tried sizes having been lucky.
	MinMeasuredSaving = 0.05
)
