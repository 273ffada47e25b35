// Package facts derives what a job's own runs show: which of them count, which sizes have worked,
// how its runtime has changed, and when it has peaks. It predicts nothing about untried sizes.
//
// Three configurations have names. The current one is that of the latest completed run in
// production or, for a job with only trials, the best size of its search. The
// baseline is what a tuned job runs on without Karasu. The job's own is the baseline if it is
// tuned, and else the current one.
package facts

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/goal"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
)

// Goal is what a request asks for. The zero value is the cheapest size for any run of the job.
type Goal struct {
	// Without a deadline, the slowdown is limited to [scaling.MaxSlowdown]. Confidence 0 is [params.DefaultConfidence].
	goal.Goal
	// InputBytes is the input to plan for; 0 covers all that the job has had.
	InputBytes float64
	Arguments  model.Arguments
	Stance     Stance
	// IsSearched is true if the answer is a trial of a search, and no advice or forecast for production.
	IsSearched bool
	// IsPrediction is true if the answer only forecasts, so that its objective is not the user's.
	IsPrediction bool
	// CostReplaced is true if the objective of core hours stands in for cost.
	CostReplaced bool
}

// Stance is how much evidence a proposal needs.
type Stance int

const (
	// Conservative proposals are based on the job's own runs or on related jobs.
	Conservative Stance = iota
	// Speculative ones may be based on the prior alone, unless they risk a memory cliff.
	Speculative
	// Experimental ones are guarded trials, which is how a job gets evidence of its own.
	Experimental
)

// ArgumentEffect is the change of log runtime under arguments that the job never had, and its uncertainty.
type ArgumentEffect struct{ LogFactor, SD float64 }

// Job is a history prepared for one goal. Its fields are read-only. It is not safe for concurrent use.
type Job struct {
	*job.Model
	Goal
	History history.History
	Effect  ArgumentEffect
	// All are copies of the history's runs, in the same order.
	All []history.Run
	// Counted are the runs that count, oldest first, and Window those of the last [params.Window].
	Counted, Window []*history.Run
	// Cases are the completed runs that the goal has to cover: all, or those with about its input.
	Cases []*history.Run
	// Latest is [history.History.Latest]. It defines the current
	// configuration and settings.
	Latest *history.Run
	// TriedSizes are the configurations on which the job has completed, smallest first.
	TriedSizes []model.Configuration
	// PeakInput is the largest input that a proposal must cope with; 0 is unknown.
	PeakInput float64
	// Recurring is true if enough runs were repeated to measure the noise.
	Recurring bool

	onsets onsets
	logged bool
	bill   goal.Bill
	mixed  func() bool
	quota  func() float64
	losses func() []*history.Run
	// lackingMemory are those of [Job.LatestFailures] that ran out of memory.
	lackingMemory func() []*history.Run
	// otherWorkload are the logged runs of a second workload under the job's name.
	otherWorkload []*history.Run
	spells        func() []history.Spell
	reallocated   func() time.Time
	on            map[model.Configuration][]*history.Run
	catalog       cluster.Catalog
	machines      map[string]cluster.Machine
}

// New fits the job model to a history, which may be empty.
func New(h history.History, wanted Goal, catalog cluster.Catalog, effect ArgumentEffect) *Job {
	j := Select(h, wanted, catalog)
	j.Effect = effect
	j.excludeSlowTrials()
	j.fitChanges()
	j.findCases()
	j.losses = sync.OnceValue(j.findLosses)
	j.lackingMemory = sync.OnceValue(j.findLackingMemory)
	j.mixed = sync.OnceValue(j.findMixed)
	j.quota = sync.OnceValue(j.findQuota)
	j.spells, j.reallocated = sync.OnceValue(j.findSpells), sync.OnceValue(j.findReallocated)
	return j
}

// Select is the part of [New] that gives the verdicts for which no model is needed. The job has no model.
func Select(h history.History, wanted Goal, catalog cluster.Catalog) *Job {
	wanted.Confidence = cmp.Or(wanted.Confidence, params.DefaultConfidence)
	j := &Job{Goal: wanted, History: h.Screened(catalog), catalog: catalog, machines: map[string]cluster.Machine{}}
	runs := j.copyRuns()
	j.onsets = j.findOnsets(runs)
	j.onsets.admit(runs)
	j.selectRuns(runs)
	j.bill = j.findBill()
	return j
}

// copyRuns fills [Job.All], and returns its runs, oldest first.
func (j *Job) copyRuns() []*history.Run {
	j.All = make([]history.Run, len(j.History.Runs))
	var runs []*history.Run
	for i, original := range j.History.Runs {
		j.All[i] = *original
		r := &j.All[i]
		r.Adjusted = r.RuntimeSeconds
		if r.Verdict == history.Incomplete && r.Lost && !r.Forgiven {
			r.Outcome, r.Verdict = model.Failed, history.Counts
		}
		j.logged = j.logged || r.Logged()
		runs = append(runs, r)
	}
	return history.Chronological(runs)
}

func (j *Job) selectRuns(runs []*history.Run) {
	j.Latest = history.Latest(runs)
	runs = slices.DeleteFunc(runs, (*history.Run).Ignored)
	j.Window = history.InWindow(runs)
	failures := initialFailures(runs)
	history.Exclude(history.InitialFailure, runs[:failures]...)
	j.excludePassedPeaks(runs)
	j.excludeConfounded(runs[failures:])
	j.excludeUnrelated(runs)
	j.Counted = history.With(runs, history.Counts)
}

// initialFailures counts the runs that failed before the job's first success, if the next run on each of their
// configurations completed. The job was then corrected, and its size was not at fault.
func initialFailures(runs []*history.Run) int {
	first := slices.IndexFunc(runs, func(r *history.Run) bool { return r.Outcome != model.Failed || r.Start.IsZero() })
	if first < 0 || runs[first].Start.IsZero() || runs[first].Outcome != model.OK {
		return 0
	}
	later := runs[first:]
	completedNext := func(failure *history.Run) bool {
		next := slices.IndexFunc(later, func(r *history.Run) bool { return r.Configuration == failure.Configuration })
		return next >= 0 && later[next].Outcome == model.OK
	}
	if !calc.All(runs[:first], completedNext) {
		return 0
	}
	return first
}

func (j *Job) fit(knownChanges []time.Time) {
	vcpus := func(name string) float64 { return j.Machine(model.Configuration{MachineType: name}).VCPUs }
	// Tuning has few repeats off its baseline, and its safeguards rely on the wider estimate of noise.
	// The model relates machine types by their vCPUs, though, so it would take the differences between GPUs for noise.
	fromRepeats := !j.History.IsTuning() || j.hasSeveralKindsOfGPU()
	options := job.Options{Arguments: j.Goal.Arguments, VCPUs: vcpus, NoiseFromRepeats: fromRepeats, KnownChanges: knownChanges}
	options.CliffsInInput = j.History.IsTuning() && !j.logged
	j.Model = job.Fit(warmed(history.Plain(j.Counted), j.History.Baseline), options)
	j.on = map[model.Configuration][]*history.Run{}
	for i, adjusted := range j.Adjusted(j.InputBytes) {
		r := j.Counted[i]
		j.on[r.Configuration] = append(j.on[r.Configuration], r)
		if r.Outcome != model.Failed {
			r.Adjusted = calc.Possible(j.limitByOnset(r, adjusted.RuntimeSeconds) * math.Exp(j.Effect.LogFactor))
		}
	}
	j.TriedSizes = calc.Filter(j.AttemptedSizes(), func(c model.Configuration) bool { return j.Tried(c) > 0 })
	j.Recurring = j.Runs()-len(j.TriedSizes) >= params.MinRepeats
}

func (j *Job) hasSeveralKindsOfGPU() bool {
	kinds := map[string]bool{}
	for _, r := range history.Completed(j.Counted) {
		if j.Machine(r.Configuration).Accelerated {
			kinds[j.KindOfGPU(r.Configuration)] = true
		}
	}
	return len(kinds) > 1
}

func (j *Job) findCases() {
	j.Cases, j.PeakInput = history.Completed(j.Window), j.InputBytes
	if production := history.Production(j.Cases); len(production) > 0 {
		j.Cases = production
	}
	if j.InputBytes == 0 {
		j.PeakInput = slices.Max(append(calc.Map(j.Cases, (*history.Run).Input), 0))
	} else if similar := calc.Filter(j.Cases, j.Similar); len(similar) > 0 {
		j.Cases = similar
	}
}

// Judged returns the runs of [Job.All], which have their final verdicts.
func (j *Job) Judged() []*history.Run {
	runs := make([]*history.Run, len(j.All))
	for i := range runs {
		runs[i] = &j.All[i]
	}
	return runs
}

// On returns the counted runs on a configuration, oldest first.
func (j *Job) On(c model.Configuration) []*history.Run { return j.on[c] }

// Finished returns the runs that did the job's work, oldest first, including outdated and excused ones.
func (j *Job) Finished() []*history.Run {
	didTheWork := func(r *history.Run) bool {
		return r.Completed() || r.Verdict.Is(history.Outdated, history.SlowDay) || r.LateAnyway
	}
	return history.Chronological(calc.Filter(j.Judged(), didTheWork))
}

// AttemptedSizes returns the configurations of all counted runs, completed or not, smallest first.
func (j *Job) AttemptedSizes() []model.Configuration {
	return slices.SortedFunc(maps.Keys(j.on), cluster.BySize)
}

// Current returns the configuration of [Job.Latest].
func (j *Job) Current() model.Configuration { return j.Latest.Configuration }

// CurrentIsAssumed reports whether the job has run on several sizes, and no start time shows which came last.
// No command states a saving against such a size.
func (j *Job) CurrentIsAssumed() bool {
	return j.Latest.Start.IsZero() && j.Tried(j.Current()) < j.Runs()
}

// Own returns the configuration that the user chose: a tuned job's baseline, else the current one.
func (j *Job) Own() model.Configuration {
	if j.Tuned() {
		return j.History.Baseline
	}
	return j.Current()
}

// Tuned reports whether the job is under tuning and has completed on its baseline in production.
func (j *Job) Tuned() bool {
	return slices.ContainsFunc(j.On(j.History.Baseline), func(r *history.Run) bool { return r.Completed() && !r.Trial })
}

// Logged reports whether the job has Spark event logs.
func (j *Job) Logged() bool { return j.logged }

// InProduction is false for a job that is known only from profiling runs. Those may fail or be
// slow, so the job needs no backtest and may grow in large steps.
func (j *Job) InProduction() bool {
	recursInProduction := j.Recurring && !j.Latest.Trial
	return j.Runs() > 0 && (j.logged || recursInProduction || j.Tuned())
}

// OnNodes reports whether the job is sized in machines rather than executors.
func (j *Job) OnNodes() bool { return !cluster.InExecutors(j.Current()) }

// CoarselyLabelled reports whether the job's algorithm is only a class, such as sql, not a program.
func (j *Job) CoarselyLabelled() bool { return model.IsFallbackAlgorithm(j.Latest.Workload.Algorithm) }

// Input is the input size at which runs are compared; 0 is unknown.
func (j *Job) Input() float64 { return cmp.Or(j.InputBytes, j.TypicalInput()) }

// InputSD is the standard deviation that input and arguments add to the next run's log runtime.
func (j *Job) InputSD() float64 { return math.Hypot(j.Spread(j.InputBytes), j.Effect.SD) }

// DescribesRun reports whether the goal is for one run with a given input or arguments, not for any run.
func (j *Job) DescribesRun() bool { return j.InputBytes > 0 || len(j.Goal.Arguments) > 0 }

// ApplicationSeconds returns the part of the deadline that is left for the application itself; +Inf is no limit.
func (j *Job) ApplicationSeconds() float64 {
	if j.Deadline == 0 {
		return math.Inf(1)
	}
	return max(j.Deadline-j.History.Overhead, params.MinApplicationShare*j.Deadline)
}

// Similar reports whether a run had about [Job.Input].
func (j *Job) Similar(r *history.Run) bool { return j.SimilarInput(r.Input()) }

// SimilarInput reports whether an input is about [Job.Input], or either is unknown.
func (j *Job) SimilarInput(bytes float64) bool {
	return calc.LogDistance(bytes, j.Input()) <= math.Log(params.SimilarInput)
}

// BeyondGoal reports whether a run had far more input than is planned for, so that its trouble does not apply.
func (j *Job) BeyondGoal(r *history.Run) bool {
	return calc.Ratio(r.Input(), j.InputBytes) > params.SimilarInput
}

// Proven reports whether the job has completed on a configuration with about the largest input
// to plan for, since the user last changed its baseline. Tuning cannot wait for a peak that follows
// no pattern, so there the usual input suffices, and the backtest covers the peak.
func (j *Job) Proven(c model.Configuration) bool {
	input := j.PeakInput
	if j.Stance == Experimental {
		input = j.Input()
	}
	proves := func(r *history.Run) bool { return j.StillValid(r) && r.Covers(input) }
	return c == j.Own() || j.Tried(c) > 0 && slices.ContainsFunc(j.on[c], proves)
}

// StillValid reports whether a run completed since the user last changed the baseline, and shows what
// its size can do. A run that was not sized for a peak may look like one only because its size is small.
func (j *Job) StillValid(r *history.Run) bool {
	sizedForLess := r.Chosen && !r.Class.AtPeak()
	onlyLooksHeavy := j.History.Class.AtPeak() && sizedForLess && r.OnlyRuntimeKnown()
	return r.Completed() && !r.Start.Before(j.History.Since) && !onlyLooksHeavy
}

// Reliable reports whether the job has completed on a configuration, and does not mostly fail or time out there.
func (j *Job) Reliable(c model.Configuration) bool {
	outcomes := map[model.Outcome]int{}
	for _, r := range j.on[c] {
		outcomes[r.Outcome]++
	}
	return j.Tried(c) > 0 && model.PrevailingOutcome(outcomes[model.OK], outcomes[model.Failed], outcomes[model.Timeout]) == model.OK
}

// IsStudyOfOneSize reports whether a study has completed on only one size. It has no curve without another, which
// justifies a trial that will probably fail.
func (j *Job) IsStudyOfOneSize() bool { return j.IsStudy() && len(j.TriedSizes) == 1 }

// HasFailed reports whether a run that counts has failed.
func (j *Job) HasFailed() bool {
	return slices.ContainsFunc(j.Counted, func(r *history.Run) bool { return r.Outcome == model.Failed })
}

// TriedType reports whether the job has completed on a configuration's machine type.
func (j *Job) TriedType(c model.Configuration) bool {
	return slices.ContainsFunc(j.TriedSizes, func(tried model.Configuration) bool { return tried.MachineType == c.MachineType })
}

// SuccessRate is the share of recent runs that completed on a configuration or, if it has none,
// on the job's own.
func (j *Job) SuccessRate(c model.Configuration) float64 {
	runs := calc.Filter(j.on[c], func(r *history.Run) bool { return !j.StoppedEarly(r) && !j.MayRetest(r) })
	if len(runs) == 0 {
		runs = calc.Filter(j.on[j.Own()], func(r *history.Run) bool {
			return !j.remedies(c, r) && !slices.Contains(j.Losses(), r)
		})
	}
	runs = calc.Last(runs, params.RecentRuns)
	return float64(calc.Count(runs, (*history.Run).Completed)) / float64(len(runs))
}

// Busiest returns the log with the most work of the recent runs on the current configuration,
// or else that of the latest run, which may be nil.
func (j *Job) Busiest() *sparklog.Log {
	changed := j.Changed()
	runs := calc.Filter(calc.Last(j.on[j.Current()], params.RecentRuns), func(r *history.Run) bool {
		return r.Completed() && r.Profiled() && !r.Start.Before(changed) && j.AllocatedAsNow(r)
	})
	if len(runs) == 0 {
		return j.Latest.Log
	}
	return slices.MaxFunc(runs, history.ByWork).Log
}
