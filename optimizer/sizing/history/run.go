package history

import (
	"cmp"
	"math"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
)

// Run is a run with all that is known about it.
type Run struct {
	model.Run
	// Log is nil unless the run has a Spark event log and is in the [Sample].
	Log *sparklog.Log
	Tuning
	// Verdict is final only in the runs of an assessment, which are copies.
	Verdict Verdict
	// Lost is true if tuning holds the run against its size. It is then a failure even if it is [Incomplete].
	Lost bool
	// Archived is true if a client's report made the run, and the ledger has since dropped its class and verdict.
	Archived bool
	// OnSearchedSize is true if the run has the size of [History.Search] or, if that has none, the fastest size.
	OnSearchedSize bool
	// storedID is set if the run was changed in a way that changes its ID.
	storedID string
	// Adjusted is the runtime at the input to plan for, under the job's present code. Package facts sets it.
	Adjusted float64
}

// Tuning is what the tuning ledger knows about a run.
type Tuning struct {
	// Chosen is true if Karasu chose the size, and Unconfirmed if the job may have ignored it.
	Chosen, Unconfirmed bool
	// SecondChoice is true if the run got its size only because another was unavailable.
	SecondChoice bool
	// Forgiven is true if the user has resumed tuning since.
	Forgiven bool
	// OutOfTime is true if the scheduler ended the run at its time limit.
	OutOfTime bool
	// OutOfMemory is true if the run ran out of memory, and NotStarted if the scheduler refused its size.
	OutOfMemory, NotStarted bool
	// Excuse is true if the log shows a lost node, or the caller names another cause than the size.
	Excuse bool
	// Reported is true if the outcome is the platform's rather than the log's.
	Reported bool
	// Late is true if the run missed Deadline, which is 0 for the default.
	Late     bool
	Deadline float64
	// Tolerated is true if the run was late, but its verdict is good: the baseline would have been later.
	Tolerated bool
	// LateAnyway is true if the run ended normally, and its lateness is excused: the baseline would have been late too.
	LateAnyway bool
	// Scheduled is zero unless the caller gave it.
	Scheduled time.Time
	// Class and Expected were decided before the run began.
	Class    Class
	Expected Expectation
}

// Wrap converts stored runs to those of a history.
func Wrap(runs []model.Run) []*Run {
	return calc.Map(runs, func(r model.Run) *Run { return &Run{Run: r} })
}

// Plain reverses [Wrap].
func Plain(runs []*Run) []model.Run { return calc.Map(runs, func(r *Run) model.Run { return r.Run }) }

// Completed returns the runs that count as successes.
func Completed(runs []*Run) []*Run { return calc.Filter(runs, (*Run).Completed) }

// Completed reports whether the run counts as a success of its configuration.
func (r *Run) Completed() bool { return r.Outcome == model.OK && !r.Ignored() }

// Ignored reports whether the run counts neither for nor against its configuration.
func (r *Run) Ignored() bool { return r.Verdict != Counts }

// StoredID returns the ID under which the run is stored.
func (r *Run) StoredID() string {
	if r.storedID != "" {
		return r.storedID
	}
	return r.ID()
}

// ShowsThatSizeStarts reports whether a run is a trial or has a date. The author of a table of benchmarks may have
// had a larger quota.
func ShowsThatSizeStarts(r *model.Run) bool { return r.Trial || !r.Start.IsZero() }

// Logged reports whether the run's log is at hand.
func (r *Run) Logged() bool { return r.Log != nil }

// OnlyRuntimeKnown reports whether the run has neither a log nor an input size to show its load.
func (r *Run) OnlyRuntimeKnown() bool { return !r.Logged() && r.Input() == 0 }

// Profiled reports whether the run's stages can be replayed.
func (r *Run) Profiled() bool { return r.Logged() && r.Log.Profile != nil }

// RanOutOfMemory reports whether the run's log shows an out-of-memory error.
func (r *Run) RanOutOfMemory() bool { return r.Logged() && r.Log.OOM.Total() > 0 }

// Input returns the run's input size in bytes; 0 is unknown.
func (r *Run) Input() float64 { return r.Workload.InputBytes }

// AdjustedSeconds returns [Run.Adjusted].
func (r *Run) AdjustedSeconds() float64 { return r.Adjusted }

// HadInput reports whether the run had nearly the given input, or either is unknown.
func (r *Run) HadInput(bytes float64) bool {
	return calc.LogDistance(r.Input(), bytes) <= math.Log(params.SameInput)
}

// Surprise returns the run's runtime as a multiple of its forecast. It is 1 without a forecast for its input.
func (r *Run) Surprise() float64 {
	if !r.HadInput(r.Expected.InputBytes) {
		return 1
	}
	return calc.Ratio(r.RuntimeSeconds, r.Expected.Seconds)
}

// Covers reports whether the run had about as much input as given, or more. Unknown sizes are covered.
func (r *Run) Covers(inputBytes float64) bool {
	return calc.Ratio(inputBytes, r.Input()) <= params.MaxInputGrowth
}

// Autoscaled reports whether the run's size followed its load.
func (r *Run) Autoscaled() bool {
	return r.Dynamic() && (r.Log == nil || r.Log.Cluster.DynamicAllocation)
}

// Dynamic reports whether the run's size was a maximum: it was autoscaled, or was granted less.
func (r *Run) Dynamic() bool {
	return r.HeldShare > 0 || r.Logged() && r.Log.Cluster.DynamicAllocation
}

// UsedFactor converts a change of the run's configuration to that of the workers that it used.
// Under dynamic allocation, a maximum above the run's own peak changes nothing.
func (r *Run) UsedFactor(factor float64) float64 {
	if r.Log == nil || !r.Dynamic() {
		return factor
	}
	peak := r.Log.Workers(cluster.InExecutors(r.Configuration))
	if peak == 0 || peak >= r.Configuration.ScaleOut {
		return factor
	}
	return min(1, factor*float64(r.Configuration.ScaleOut)/float64(peak))
}

// When returns the time at which the run was due, in UTC.
func (r *Run) When() time.Time {
	if r.Scheduled.IsZero() {
		return r.Start.UTC()
	}
	return r.Scheduled.UTC()
}

// Name refers to the run in a sentence.
func (r *Run) Name() string {
	if r.Start.IsZero() {
		return "a run"
	}
	return "the run of " + r.When().Format("2 January")
}

// ByWork orders logged runs by their task time.
func ByWork(a, b *Run) int { return cmp.Compare(a.Log.TaskSeconds, b.Log.TaskSeconds) }
