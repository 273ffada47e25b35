package policy

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing/cluster"
	"github.com/karasu-project/karasu/node/internal/sizing/facts"
	"github.com/karasu-project/karasu/node/internal/sizing/finding"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/seq"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
	"github.com/karasu-project/karasu/optimizer/search"
)

// Tuning treats the baseline as the size to which a job can always return. This file covers the
// exception: a job whose work has grown until it cannot complete there.

// Outgrown is the reason for a size that replaces such a baseline.
const Outgrown finding.Kind = "outgrown"

// replacement is a size for a job that has outgrown its baseline.
type replacement struct {
	size model.Configuration
	// cause is a clause for users.
	cause string
}

// whyOutgrown returns why a size is too small for the job to complete, or "".
func (p *Planner) whyOutgrown(c model.Configuration) string {
	j, unrecovered := p.job, p.job.Unrecovered(c)
	limit := j.History.Timeout
	switch {
	case slices.ContainsFunc(unrecovered, p.wouldBeStoppedAgain):
		return fmt.Sprintf("the job ran out of time on %s", c)
	case seq.Count(unrecovered, p.failedOnNewInput) >= params.ConclusiveFailures:
		return fmt.Sprintf("the job keeps failing on %s with more input than it has completed there", c)
	case limit > 0 && p.forecasts.Of(c).Seconds > limit:
		return fmt.Sprintf("a run on %s is expected to exceed the time limit of %s", c, finding.Seconds(limit))
	}
	return ""
}

// wouldBeStoppedAgain is false if the runs on larger sizes since show that the stopped one would now complete,
// even under linear scaling. The job may have less to do, or more time.
func (p *Planner) wouldBeStoppedAgain(stopped *history.Run) bool {
	j := p.job
	if stopped.Outcome != model.Timeout {
		return false
	}
	since := seq.Filter(j.Counted, func(r *history.Run) bool {
		return r.Completed() && r.Start.After(stopped.Start) && !facts.HadMoreInput(stopped, r.Input())
	})
	allowed := cmp.Or(j.History.Timeout, stopped.RuntimeSeconds)
	wouldComplete := func(r *history.Run) bool {
		return r.RuntimeSeconds*max(1, j.Cores(r.Configuration)/j.Cores(stopped.Configuration)) < allowed
	}
	return seq.Count(seq.Last(since, params.ConfirmingStreak), wouldComplete) < params.ConfirmingStreak
}

// failedOnNewInput is false for a run whose log shows the cause.
func (p *Planner) failedOnNewInput(r *history.Run) bool {
	hadLess := func(other *history.Run) bool { return facts.HadMoreInput(r, other.Input()) }
	return r.Outcome == model.Failed && !r.Logged() && seq.All(history.Completed(p.job.On(r.Configuration)), hadLess)
}

// replaceOutgrown returns the smallest larger size that is in time, or else the fastest, if the job has
// outgrown its baseline.
func (p *Planner) replaceOutgrown(candidates []model.Configuration) (_ replacement, found bool) {
	j, baseline := p.job, p.job.History.Baseline
	if j.Tried(baseline) == 0 {
		return replacement{}, false
	}
	cause := p.whyOutgrown(baseline)
	if cause == "" {
		return replacement{}, false
	}
	usable := p.replacements(candidates)
	if timely := seq.Filter(usable, func(c model.Configuration) bool { return !p.usuallyLate(c) }); len(timely) > 0 {
		return replacement{seq.MinBy(timely, j.Cores), cause}, true
	}
	return replacement{p.smallestOfFastest(usable), cause}, len(usable) > 0
}

// replacements returns the candidates that may replace an outgrown baseline. A size that has not done the job's
// present work must be twice as large as any that could not, and few such sizes are tried.
func (p *Planner) replacements(candidates []model.Configuration) []model.Configuration {
	j, baseline, lost := p.job, p.job.History.Baseline, p.lostOnLargerSizes()
	tooSmall := []model.Configuration{baseline}
	for _, r := range lost {
		hasOnlyFailed := r.Outcome == model.Failed && !p.hasReplacedBaseline(r.Configuration)
		if hasOnlyFailed || p.whyOutgrown(r.Configuration) != "" {
			tooSmall = append(tooSmall, r.Configuration)
		}
	}
	largestLost := seq.MinBy(tooSmall, func(c model.Configuration) float64 { return -j.Cores(c) })
	possible := seq.Filter(candidates, func(c model.Configuration) bool {
		return cluster.Smaller(baseline, c) && p.rules.CanStart(c) && p.whyOutgrown(c) == ""
	})
	if len(possible) == 0 {
		return nil
	}
	minCores := min(params.RetryGrowth*j.Cores(largestLost), slices.Max(seq.Map(possible, j.Cores)))
	lostInARow := seq.Count(lost, func(r *history.Run) bool { return r.Start.After(j.Latest.Start) })
	mayTry := lostInARow < params.ConclusiveFailures && minCores > j.Cores(largestLost)
	return seq.Filter(possible, func(c model.Configuration) bool { return p.hasReplacedBaseline(c) || mayTry && j.Cores(c) >= minCores })
}

// lostOnLargerSizes returns the chosen runs above the baseline that did not complete, with no more input than
// is planned for. It includes those that were excused because the baseline failed too.
func (p *Planner) lostOnLargerSizes() []*history.Run {
	j := p.job
	return seq.Filter(j.History.Runs, func(r *history.Run) bool {
		wasEnlarged := r.Chosen && cluster.Smaller(j.History.Baseline, r.Configuration)
		return wasEnlarged && r.Outcome != model.OK && !r.Forgiven && !facts.HadMoreInput(r, j.InputBytes)
	})
}

// hasReplacedBaseline reports whether a size has completed work that the baseline could not.
func (p *Planner) hasReplacedBaseline(c model.Configuration) bool {
	j := p.job
	lost := j.Unrecovered(j.History.Baseline)
	return slices.ContainsFunc(history.Completed(j.On(c)), func(r *history.Run) bool {
		if len(lost) == 0 { // the baseline is only forecast to be too slow
			return r.Chosen && r.HadInput(j.Input())
		}
		return r.Start.After(lost[len(lost)-1].Start) && !facts.HadMoreInput(lost[0], r.Input())
	})
}

func (p *Planner) adviseReplacement(r replacement) Advice {
	reason := finding.New(Outgrown).With("The job needs more than its baseline, because " + r.cause + ".")
	return advise(actionTo(p.job.Current(), r.size), r.size, reason)
}

// leaveOutgrown decides on a replacement, if the baseline is a search's result and not the user's own choice.
func (t tuner) leaveOutgrown(obstacle string) (decided bool) {
	if mayResize := obstacle == "" || obstacle == Unmeasured; !mayResize || !t.guard.BaselineFromSearch || t.job.Runs() == 0 {
		return false
	}
	r, found := t.replaceOutgrown(t.withinBounds(t.Candidates()))
	mayTry := !t.guard.Paused && t.guard.Suspension == ""
	if !found || !mayTry && !t.hasReplacedBaseline(r.size) {
		return false
	}
	t.decision.Incumbent = r.size
	t.run(r.size, search.TuningFallback, r.cause+", so it gets more than its search found")
	return true
}
