// Package followup finds what has changed about a job, and compares its runs before and after. It
// measures, and predicts nothing: a saving is what the job's runs cost less than earlier ones with
// the same input. Package savings does that for the sizes that tuning chose.
//
// A run's setup is its requested size, its allocation policy and the Spark properties that advice may change. It comes
// from the log, and is never published. Consecutive runs on one setup form a spell, and each spell is compared with
// the one before.
//
// Each later run is matched with the recent earlier runs that had a similar input. These are scaled to its input by an
// exponent that is fitted within the spells, and their median is what it would have cost. A change has failed if most
// runs since have failed, and the job's earlier failures make that unlikely. Only a daily sample of a long history's
// older logs is read, so the date of a change can be a day late.
//
// Of 1,500 simulated steady jobs with up to 30% noise and weekly peaks, five showed a change, and none was told to
// undo one (TestASteadyJobRaisesNoAlarm of package analyze, with more seeds).
package followup

import (
	"slices"
	"time"

	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
)

// Cause is what changed. The values are part of the API.
type Cause string

// The user changed the settings. With any other cause, the job changed by itself.
const (
	Settings Cause = "settings"
	Input    Cause = "input"
	Stage    Cause = "stage"
	Driver   Cause = "driver"
	Unknown  Cause = "unknown"
)

// Verdict is the effect of a change on the cost. The values are part of the API.
type Verdict string

// An unclear effect is within the job's noise. An incomparable one has no completed runs with
// similar input on both sides.
const (
	Cheaper      Verdict = "cheaper"
	Costlier     Verdict = "costlier"
	Failed       Verdict = "failed"
	Unclear      Verdict = "unclear"
	Incomparable Verdict = "incomparable"
)

// Side is the median of some completed runs.
type Side struct {
	Runs                int
	Seconds, InputBytes float64
	// USD is nil if the price is unknown.
	USD *float64
	// Scaled is true if the runs had a notably different input, so that the figures are estimates for InputBytes.
	Scaled bool
}

// Change is a change of a job and its effect.
type Change struct {
	// Start is that of the first run under the change, and End that of the first run after those, or zero.
	Start, End time.Time
	Cause      Cause
	Verdict    Verdict
	// Before and After are at equal input, unless that is the cause or the verdict is Incomparable.
	Before, After Side
	// Runs counts all runs under the change, including Failures.
	Runs, Failures int

	// From and To are set if the cause is Settings.
	From, To *history.Setup
	// Former is the last completed run before such a change.
	Former *history.Run
	// Cured is true if the job failed or ran out of memory more often before it.
	Cured bool
	// HeapRanOut is true if it raised the heap, and the larger one has run out. That part is never undone.
	HeapRanOut bool
	// Undone is true if the job has returned to an earlier setup.
	Undone bool
	// SavedUSD is what the runs cost less than before, or nil if no difference is confirmed.
	SavedUSD *float64
	// MayBeTuned is true if tuning may have made the change. SavedUSD is then nil, because only the ledger states that.
	MayBeTuned bool
	// WaitSeconds is set if the runs waited unequally for executors. All figures then assume this wait.
	WaitSeconds *float64

	// Drift is set if the job model found the change.
	Drift *job.Change
	// Part is set if the cause is Stage or Driver.
	Part *Part
}

// Differences returns the settings that the user changed.
func (c *Change) Differences() []history.Difference {
	if c.Cause != Settings {
		return nil
	}
	return c.From.To(c.To)
}

// OnlyOfSize reports whether nothing but the number or the size of the workers changed.
func (c *Change) OnlyOfSize() bool { return calc.All(c.Differences(), history.Difference.OfSize) }

// Harmful reports whether a change of settings failed, or cost more without curing failures.
func (c *Change) Harmful() bool {
	didDamage := c.Cause == Settings && (c.Verdict == Failed || c.Verdict == Costlier && !c.Cured)
	nothingToUndo := c.HeapRanOut && calc.All(c.Differences(), c.Keeps)
	return didDamage && !nothingToUndo
}

// Keeps reports whether a difference stays when the change is undone.
func (c *Change) Keeps(d history.Difference) bool {
	heldByHeap := []string{history.KeyMachineType, sparklog.DatabricksNodeType, "spark.executor.memory", "spark.executor.memoryOverhead"}
	return c.HeapRanOut && slices.Contains(heldByHeap, d.Key)
}

// Record is what has changed about a job. The lists are oldest first.
type Record struct {
	// Changes are worth reporting.
	Changes []*Change
	// Harmful are the changes that must not be proposed again, even if they are not reported.
	Harmful []*Change
	// Drifts are the job model's change points that no change of settings explains.
	Drifts []job.Change
}

// Of returns the record of a job. Runs of different programs or workloads are not compared.
func Of(j *facts.Job) *Record {
	if j.Runs() == 0 || j.Mixed() {
		return &Record{}
	}
	r := &Record{Drifts: ownDrifts(j)}
	r.followSettings(j)
	r.followDrifts(j)
	r.followCost(j)
	slices.SortStableFunc(r.Changes, func(a, b *Change) int { return a.Start.Compare(b.Start) })
	return r
}

// InEffect returns the change of settings that the job's latest run was made under, or nil.
func (r *Record) InEffect() *Change {
	i := slices.IndexFunc(r.Changes, func(c *Change) bool { return c.Cause == Settings && c.End.IsZero() })
	if i < 0 {
		return nil
	}
	return r.Changes[i]
}

// between returns the runs from the last drift up to a time, and from then until the next drift.
// A job that has drifted cannot be compared with its earlier self.
func (r *Record) between(runs []*history.Run, at time.Time) (before, after []*history.Run) {
	for _, run := range runs {
		separated := slices.ContainsFunc(r.Drifts, func(d job.Change) bool {
			return d.Start.After(at) && !run.Start.Before(d.Start) || d.Start.Before(at) && run.Start.Before(d.Start)
		})
		switch {
		case separated:
		case run.Start.Before(at):
			before = append(before, run)
		default:
			after = append(after, run)
		}
	}
	return before, after
}
