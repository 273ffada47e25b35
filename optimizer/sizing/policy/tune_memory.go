package policy

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/memory"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/rules"
)

// tunesMemory reports whether executor memory can and may be changed.
func (t tuner) tunesMemory() bool {
	return t.guard.Memory && cluster.InExecutors(t.job.History.Baseline) && !t.job.Platform().FixesMemory()
}

// keepLoweredMemory states the memory of a configuration that an earlier trial gave smaller executors.
func (t tuner) keepLoweredMemory() {
	d := t.decision
	if d.Memory.HeapBytes == 0 && t.tunesMemory() && memory.Lowered(t.job, d.Configuration) {
		d.Memory = memory.UseOn(t.job, d.Configuration).Latest.Cluster.ExecutorMemory
	}
}

// memoryTrial follows a settled size with a smaller heap, so that each trial makes one change.
func (t tuner) memoryTrial() {
	j, d, from := t.job, t.decision, t.decision.Incumbent
	isFree := d.State == search.TuningSettled && !t.lastMissLeft() && !t.holds(from)
	mayTry := isFree && t.tunesMemory() && d.Trials < params.MaxTrials && d.Spent < d.Budget
	measured := slices.ContainsFunc(j.On(from), func(r *history.Run) bool { return r.Completed() && r.Logged() && r.Log.Peak.HeapBytes > 0 })
	if !mayTry || !measured || t.rules.Inadequate(from) {
		return
	}
	m := memory.Assess(j, memory.UseOn(j, from), 0)
	c := m.Apply(from)
	usd := j.Price(c, t.forecasts.Held(from), t.forecasts.Of(from).Seconds)
	if m.Need != memory.Spare || usd == nil {
		return
	}
	saving := 1 - *usd/t.forecasts.Cost(from)
	permitted := t.permits(c) && t.rules.Check(c, rules.Veto) == nil
	if saving < params.MinMemorySaving || !permitted || t.triedInVain(c) {
		return
	}
	d.Memory = m.Next
	t.run(c, search.TuningTrial, fmt.Sprintf("trial with less memory, to save %.0f%%: the heap peaked at %s of %s",
		100*saving, units.FormatMemory(m.Peak.HeapBytes), units.FormatMemory(m.Latest.Cluster.ExecutorMemory.HeapBytes)))
}

// triedInVain reports whether smaller executors have failed, or were too slow to become the incumbent.
func (t tuner) triedInVain(c model.Configuration) bool {
	return slices.ContainsFunc(t.job.Window, func(r *history.Run) bool {
		counts := r.Chosen && !r.Forgiven && !r.Start.Before(t.job.History.Since)
		failedWithThem := r.Configuration.MachineType == c.MachineType && r.Outcome != model.OK
		return counts && (r.Configuration == c || failedWithThem)
	})
}

// rescueMemory gives more memory to a job that ran out on its own settings: for the next run, and
// for later ones that may have as much input. It reports whether it did.
func (t tuner) rescueMemory() bool {
	switch {
	case !t.tunesMemory(), t.guard.Paused, t.guard.AtRisk(), t.job.Obstacle().Exists():
		return false
	}
	failed, worked := t.findShortage()
	if failed == nil {
		return false
	}
	last := t.job.Window[len(t.job.Window)-1]
	if diedOfMemory(last) && (last.Configuration == t.job.History.Baseline || t.raised(last)) {
		return t.raiseMemory(last)
	}
	lastWasHarmed := last.Chosen && !last.Completed()
	return worked != nil && !lastWasHarmed && t.keepRaisedMemory(failed, worked)
}

// findShortage returns the latest baseline run that ran out of memory, unless the baseline has since
// completed as much input, and the latest run that then completed with more memory.
func (t tuner) findShortage() (failed, worked *history.Run) {
	for _, r := range t.job.Window {
		onBaseline := r.Configuration == t.job.History.Baseline
		switch {
		case onBaseline && diedOfMemory(r):
			failed = r
		case failed == nil || !r.Completed():
		case onBaseline && r.Covers(failed.Input()):
			failed, worked = nil, nil
		case t.raised(r) && r.Logged():
			worked = r
		}
	}
	return failed, worked
}

// diedOfMemory reports whether a run failed for lack of memory other than a GPU's.
func diedOfMemory(r *history.Run) bool {
	return r.Outcome != model.OK && r.Logged() && r.Log.OOM.Total() > r.Log.OOM.GPU
}

// raised reports whether tuning gave a run the baseline with more memory.
func (t tuner) raised(r *history.Run) bool {
	j, c, baseline := t.job, r.Configuration, t.job.History.Baseline
	sameSize := c.ScaleOut == baseline.ScaleOut && j.Cores(c) == j.Cores(baseline)
	return r.Chosen && sameSize && j.MemoryGiB(c) > j.MemoryGiB(baseline)
}

// maxMemoryBytes is the bound on an executor that tuning enlarges.
func (t tuner) maxMemoryBytes() float64 {
	own := t.job.Machine(t.job.History.Baseline).MemoryGiB * params.GiB
	return cmp.Or(t.guard.MaxMemoryBytes, params.MaxTunedMemoryGrowth*own)
}

// whyMemoryStays names the bound if only that keeps more memory from a job that has just run out, and is otherwise "".
func (t tuner) whyMemoryStays() string {
	j := t.job
	if !t.tunesMemory() || len(j.Window) == 0 || !diedOfMemory(j.Window[len(j.Window)-1]) {
		return ""
	}
	use := memory.UseOn(j, j.Window[len(j.Window)-1].Configuration)
	bounded, unbounded := memory.AssessGrowth(j, use, t.maxMemoryBytes()), memory.AssessGrowth(j, use, 0)
	if bounded.Need != memory.Exhausted || bounded.Next != use.Latest.Cluster.ExecutorMemory || unbounded.Next == bounded.Next {
		return ""
	}
	return fmt.Sprintf("the job runs out of memory, and an executor may have at most %s; raise its own settings, or that bound with karasu tune bounds --max-memory",
		units.FormatMemory(t.maxMemoryBytes()))
}

func (t tuner) raiseMemory(last *history.Run) bool {
	j, baseline := t.job, t.job.History.Baseline
	m := memory.AssessGrowth(j, memory.UseOn(j, last.Configuration), t.maxMemoryBytes())
	c := m.Apply(baseline)
	larger := m.Need == memory.Exhausted && c != last.Configuration && c != baseline
	if !larger || !t.guard.inBounds(c) || t.neverStarted(c) {
		return false
	}
	t.decision.Memory = m.Next
	t.run(c, search.TuningFallback, "more memory, because the previous run ran out")
	return true
}

func (t tuner) keepRaisedMemory(failed, worked *history.Run) bool {
	j := t.job
	expectedInput := cmp.Or(j.InputBytes, j.Latest.Input())
	if j.InputBytes == 0 && j.History.Class == history.Peak {
		expectedInput = j.PeakInput
	}
	mayRecur := calc.Ratio(failed.Input(), expectedInput) <= params.MaxInputGrowth
	permitted := t.guard.inBounds(worked.Configuration) && worked.Log.Cluster.ExecutorMemoryBytes <= cmp.Or(t.guard.MaxMemoryBytes, math.Inf(1))
	if !mayRecur || !permitted {
		return false
	}
	t.decision.Memory = worked.Log.Cluster.ExecutorMemory
	t.run(worked.Configuration, search.TuningFallback, fmt.Sprintf("more memory, because %s ran out on the job's own settings; raise them to resume trials", failed.Name()))
	return true
}

// neverStarted reports whether a configuration failed without ever running out of memory or
// completing. The cluster may have no capacity for its executors.
func (t tuner) neverStarted(c model.Configuration) bool {
	// Such a run is excused once the baseline fails again, so the job's counted runs lack it.
	runs := calc.Filter(history.InWindow(history.Chronological(t.job.History.Runs)), func(r *history.Run) bool { return r.Configuration == c && !r.Forgiven })
	started := func(r *history.Run) bool { return r.Completed() || r.RanOutOfMemory() }
	return len(runs) > 0 && !slices.ContainsFunc(runs, started)
}
