package policy

import (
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

// HasOutgrownBaseline reports whether the job has completed on its baseline, but no longer can.
func (p *Planner) HasOutgrownBaseline() bool {
	baseline := p.job.History.Baseline
	return p.job.Tried(baseline) > 0 && p.whyOutgrown(baseline) != ""
}

// whyOutgrown returns why a size is too small for the job to complete, or "".
func (p *Planner) whyOutgrown(c model.Configuration) string {
	j, unrecovered := p.job, p.job.Unrecovered(c)
	limit := j.History.Timeout
	switch {
	case j.StoppedAfter(c) > 0:
		return fmt.Sprintf("the job ran out of time on %s", c)
	case slices.ContainsFunc(unrecovered, p.failedOnNewInput) && seq.Count(j.On(c), p.failedOnNewInput) >= params.ConclusiveFailures:
		return fmt.Sprintf("the job keeps failing on %s with more input than it has completed there", c)
	case limit > 0 && p.forecasts.Of(c).Seconds > limit:
		return fmt.Sprintf("a run on %s is expected to exceed the time limit of %s", c, finding.Seconds(limit))
	}
	return ""
}

// failedOnNewInput is false for a run whose log shows the cause.
func (p *Planner) failedOnNewInput(r *history.Run) bool {
	hadLess := func(other *history.Run) bool { return facts.HadMoreInput(r, other.Input()) }
	return r.Outcome == model.Failed && !r.Logged() && seq.All(history.Completed(p.job.On(r.Configuration)), hadLess)
}

// replaceOutgrown returns the smallest larger size that is in time, or else the fastest, if the job has
// outgrown its baseline.
func (p *Planner) replaceOutgrown(candidates []model.Configuration) (_ replacement, found bool) {
	if !p.HasOutgrownBaseline() {
		return replacement{}, false
	}
	j, cause := p.job, p.whyOutgrown(p.job.History.Baseline)
	usable := p.replacements(candidates)
	timely := seq.Filter(usable, func(c model.Configuration) bool { return !p.usuallyLate(c) })
	// A size that works is not left for one that is only just expected to be in time.
	sure := seq.Filter(timely, func(c model.Configuration) bool {
		return p.hasReplacedBaseline(c) || p.forecasts.Of(c).High <= j.ApplicationSeconds()
	})
	if slices.ContainsFunc(timely, p.hasReplacedBaseline) {
		timely = sure
	}
	if len(timely) > 0 {
		return replacement{seq.MinBy(timely, j.Cores), cause}, true
	}
	return replacement{p.smallestOfFastest(usable), cause}, len(usable) > 0
}

// replacements returns the candidates that may replace an outgrown baseline. A size that has not done the job's
// present work must be twice as large as any that could not, and few such sizes are tried.
func (p *Planner) replacements(candidates []model.Configuration) []model.Configuration {
	j, baseline, lost := p.job, p.job.History.Baseline, p.lostReplacements()
	possible := seq.Filter(candidates, func(c model.Configuration) bool {
		isLargeEnough := cluster.Smaller(baseline, c) && !slices.Contains(lost, c) && p.whyOutgrown(c) == ""
		return isLargeEnough && p.rules.CanStart(c)
	})
	if len(possible) == 0 {
		return nil
	}
	lostInARow := seq.Count(lost, func(c model.Configuration) bool { return j.Unrecovered(c)[0].Start.After(j.Latest.Start) })
	lostCores := slices.Max(seq.Map(append(lost, baseline), j.Cores))
	minCores := min(params.RetryGrowth*lostCores, slices.Max(seq.Map(possible, j.Cores)))
	mayTry := lostInARow < params.ConclusiveFailures && minCores > lostCores
	return seq.Filter(possible, func(c model.Configuration) bool { return p.hasReplacedBaseline(c) || mayTry && j.Cores(c) >= minCores })
}

// lostReplacements returns the sizes above the baseline that have been too small for the job's present work.
func (p *Planner) lostReplacements() []model.Configuration {
	j := p.job
	lost := seq.Filter(j.History.Runs, func(r *history.Run) bool {
		return r.Chosen && r.Outcome != model.OK && cluster.Smaller(j.History.Baseline, r.Configuration)
	})
	sizes := cluster.Distinct(seq.Map(lost, func(r *history.Run) model.Configuration { return r.Configuration }))
	return seq.Filter(sizes, func(c model.Configuration) bool {
		return j.StoppedAfter(c) > 0 || slices.ContainsFunc(j.Unrecovered(c), p.failedOnNewInput)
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
