package followup

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// step is the move from one spell to the next, which has a setup that was not in effect underneath.
type step struct {
	// first is the index of the later spell. The step resumes whenever a further change is undone,
	// and last is the index of the latest spell in which it did, or else first.
	first, last int
	// Spell has the runs of all those spells.
	history.Spell
	undone bool
}

// steps returns the changes among spells. A return to an earlier setup is none: it undoes those since.
func steps(spells []history.Spell) (out []*step) {
	var open []*step
	for i := 1; i < len(spells); i++ {
		back := slices.IndexFunc(open, func(s *step) bool { return spells[s.first-1].Setup.Equal(spells[i].Setup) })
		if back < 0 {
			s := &step{first: i, last: i, Spell: spells[i]}
			open, out = append(open, s), append(out, s)
			continue
		}
		for _, s := range open[back:] {
			s.undone = true
		}
		open = open[:back]
		if len(open) > 0 {
			resumed := open[len(open)-1]
			resumed.last, resumed.Runs = i, slices.Concat(resumed.Runs, spells[i].Runs)
		}
	}
	return out
}

func (r *Record) followSettings(j *facts.Job) {
	spells := j.Spells()
	all := steps(spells)
	for _, s := range all {
		c := r.judge(j, reference(spells[:s.first]), s.Spell)
		if c == nil {
			continue
		}
		if c.Undone = s.undone; s.last+1 < len(spells) {
			c.End = spells[s.last+1].Runs[0].Start
		}
		if mayBeTuned(j, c, s.Runs[0]) {
			c.MayBeTuned, c.SavedUSD = true, nil
		}
		if c.Harmful() {
			r.Harmful = append(r.Harmful, c)
		}
		passedUnnoticed := c.Undone && (c.Verdict == Unclear || c.Verdict == Incomparable)
		if c.Verdict == Failed || !passedUnnoticed && !s.routine(all) {
			r.Changes = append(r.Changes, c)
		}
	}
}

// mayBeTuned reports whether Karasu started the first run on a new size, and the job's ledger is not at hand to say
// who chose that size. That is so for a folder of logs.
func mayBeTuned(j *facts.Job, c *Change, first *history.Run) bool {
	isWrapped := first.Logged() && first.Log.Wrapped
	return isWrapped && !j.History.HasLedger && slices.ContainsFunc(c.Differences(), history.Difference.OfSize)
}

// reference returns what a change is compared with: the latest setup on which the job has succeeded,
// with the runs of all its spells. It has no runs if there is none.
func reference(earlier []history.Spell) (out history.Spell) {
	for _, s := range earlier {
		if slices.ContainsFunc(s.Runs, succeeded) {
			out.Setup = s.Setup
		}
	}
	for _, s := range earlier {
		if out.Setup != nil && s.Setup.Equal(out.Setup) {
			out.Runs = append(out.Runs, s.Runs...)
		}
	}
	return out
}

// routine reports whether a step is one of several to a setup that the user returns to, as at month
// ends. If the last of them is clearly the longest, the setup was tried and then adopted.
func (s *step) routine(all []*step) bool {
	for _, other := range all {
		if other == s || !other.Setup.Equal(s.Setup) {
			continue
		}
		if other.first > s.first || len(s.Runs) < len(other.Runs)+params.ConfirmingStreak {
			return true
		}
	}
	return false
}

// judge compares a spell with its reference. It returns nil if the earlier one shows nothing.
func (r *Record) judge(j *facts.Job, from, to history.Spell) *Change {
	worked := calc.Filter(from.Runs, succeeded)
	if len(worked) == 0 || j.Latest.Logged() && j.Latest.Log.Interactive && !facts.ComparableSessions(from.Runs, to.Runs) {
		return nil
	}
	c := &Change{
		Start: to.Runs[0].Start, Cause: Settings, From: from.Setup, To: to.Setup, Former: worked[len(worked)-1],
		Runs: len(to.Runs), Failures: calc.Count(to.Runs, failed),
	}
	recent := calc.Last(from.Runs, params.RecentRuns)
	c.Cured = cured(recent, to.Runs)
	c.HeapRanOut = largerHeapRanOut(c.Former, calc.Last(to.Runs, params.RecentRuns))
	lost := extraFailuresUSD(j, to.Runs, share(recent, failed))
	if brokeTheJob(recent, to.Runs) {
		if c.Verdict = Failed; lost > 0 {
			c.SavedUSD = new(-lost)
		}
		return c
	}
	before, after := r.between(slices.Concat(worked, calc.Filter(to.Runs, succeeded)), c.Start)
	after = r.afterPassingSpell(before, after, calc.Filter(to.Runs, succeeded))
	if c.WaitSeconds = commonWait(before, after); c.WaitSeconds != nil {
		before, after = withWait(before, *c.WaitSeconds), withWait(after, *c.WaitSeconds)
	}
	m := compare(j, before, after)
	c.Verdict, c.Before, c.After = m.verdict, m.before, m.after
	// The total must bear the verdict out: failures or heavy runs can consume what a typical run saves.
	total := m.saved - lost
	confirmed := c.Verdict == Cheaper && total > 0 || c.Verdict == Costlier && total < 0
	// As in tuning, one slow run before the change must not count as a saving in every later one.
	if confirmed && c.After.USD != nil && c.Before.Runs >= params.MinBaselineRuns {
		c.SavedUSD = &total
	}
	return c
}

// largerHeapRanOut reports whether one of some runs ran out of a larger heap than a former run had.
func largerHeapRanOut(former *history.Run, runs []*history.Run) bool {
	return former.Logged() && slices.ContainsFunc(runs, func(r *history.Run) bool {
		ranOut := r.Logged() && r.Log.OOM.Heap > 0
		return ranOut && r.Log.Cluster.ExecutorMemory.HeapBytes > former.Log.Cluster.ExecutorMemory.HeapBytes
	})
}

// afterPassingSpell returns the runs that show the effect of a change. Those are the first ones under it,
// unless the job then drifted back to its former runtime for at least as many: the spell had another cause.
func (r *Record) afterPassingSpell(before, first, all []*history.Run) []*history.Run {
	hasLaterRuns := len(first) < len(all) // first can also have a run on the former size with the same start
	if len(before) == 0 || len(first) == 0 || !hasLaterRuns {
		return first
	}
	_, later := r.between(all, all[len(first)].Start)
	returned := withinNoise(before, later) && !withinNoise(before, first)
	if returned && len(later) >= len(first) {
		return later
	}
	return first
}

func succeeded(r *history.Run) bool { return r.Outcome == model.OK }
func failed(r *history.Run) bool    { return r.Outcome != model.OK }

func share(runs []*history.Run, matches func(*history.Run) bool) float64 {
	return float64(calc.Count(runs, matches)) / float64(len(runs))
}

// cured reports whether a job was in trouble when it was changed, and has been less so since.
func cured(before, after []*history.Run) bool {
	troubled := func(r *history.Run) bool { return failed(r) || r.RanOutOfMemory() }
	lately := slices.ContainsFunc(calc.Last(before, params.ConfirmingStreak), troubled)
	often := calc.Count(before, troubled) >= params.ConfirmingStreak
	return (lately || often) && share(after, troubled) < share(before, troubled)
}

// brokeTheJob reports whether a job has mostly failed ever since a change, which its earlier failures
// do not explain.
func brokeTheJob(before, after []*history.Run) bool {
	first := calc.First(after, params.UsualRuns)
	mostly := min(share(first, failed), share(after, failed)) > params.MostlyFailing
	failedAlready := failed(before[len(before)-1])
	byChance := math.Pow(share(before, failed), float64(calc.Count(first, failed)))
	return mostly && !failedAlready && byChance < params.ToleratedFailureRate
}

// extraFailuresUSD returns the cost of the failed runs beyond a usual share of them.
func extraFailuresUSD(j *facts.Job, runs []*history.Run, usual float64) (usd float64) {
	now := share(runs, failed)
	if now <= usual {
		return 0
	}
	for _, r := range calc.Filter(runs, failed) {
		if spent := spent(j, r); spent != nil {
			usd += *spent
		}
	}
	return usd * (1 - usual/now)
}
