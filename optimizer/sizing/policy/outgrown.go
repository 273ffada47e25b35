package policy

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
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

// HasOutgrownBaseline is [rules.Checker.HasOutgrownBaseline].
func (p *Planner) HasOutgrownBaseline() bool { return p.rules.HasOutgrownBaseline() }

// WhyOutgrown is [rules.Checker.WhyOutgrown].
func (p *Planner) WhyOutgrown(c model.Configuration) string { return p.rules.WhyOutgrown(c) }

// replaceOutgrown returns a larger size if the job has outgrown its baseline. It is the smallest that is likely enough to
// be in time, if that is near. Failing that, it is one that is usually in time, or else the fastest.
func (p *Planner) replaceOutgrown(candidates []model.Configuration) (_ replacement, found bool) {
	if !p.HasOutgrownBaseline() {
		return replacement{}, false
	}
	j, cause := p.job, p.WhyOutgrown(p.job.History.Baseline)
	usable := p.replacements(candidates)
	timely := calc.Filter(usable, func(c model.Configuration) bool { return !p.usuallyLate(c) })
	maxCores := params.MaxUnprovenGrowth * j.Cores(calc.MinBy(timely, j.Cores))
	safe := calc.Filter(timely, func(c model.Configuration) bool { return j.Cores(c) <= maxCores && !p.risksTarget(c) })
	for _, sizes := range [][]model.Configuration{safe, calc.Filter(timely, p.hasReplacedBaseline), timely} {
		if len(sizes) > 0 {
			return replacement{calc.MinBy(sizes, j.Cores), cause}, true
		}
	}
	return replacement{p.smallestOfFastest(usable), cause}, len(usable) > 0
}

func (p *Planner) risksTarget(c model.Configuration) bool {
	return p.job.Deadline > 0 && p.rules.WithoutBudget().InTime(c) < p.job.Confidence
}

// replacements returns the candidates that may replace an outgrown baseline. A size that has not done the job's
// present work must be twice as large as any that could not, and few such sizes are tried.
func (p *Planner) replacements(candidates []model.Configuration) []model.Configuration {
	j := p.job
	possible := calc.Filter(candidates, func(c model.Configuration) bool {
		return cluster.Smaller(j.History.Baseline, c) && p.WhyOutgrown(c) == "" && p.rules.CanStart(c)
	})
	if len(possible) == 0 {
		return nil
	}
	minCores := min(params.RetryGrowth*p.largestLostCores(), slices.Max(calc.Map(possible, j.Cores)))
	mayTry := p.futileReplacements() < params.ConclusiveFailures
	return calc.Filter(possible, func(c model.Configuration) bool { return p.hasReplacedBaseline(c) || mayTry && j.Cores(c) >= minCores })
}

// largestLostCores returns the vCPUs of the baseline, or of the largest size on which the job has been lost.
func (p *Planner) largestLostCores() float64 {
	cores := p.job.Cores(p.job.History.Baseline)
	for _, r := range p.job.Losses() {
		cores = max(cores, p.job.Cores(r.Configuration))
	}
	return cores
}

// futileReplacements counts the sizes above the last that worked on which the job has been lost since.
func (p *Planner) futileReplacements() int {
	j, sizes := p.job, map[model.Configuration]bool{}
	for i, r := range j.Losses() {
		isAbove := r.Chosen && (j.Latest.Trial || cluster.Smaller(j.Current(), r.Configuration))
		if isReplacement := i > 0 && isAbove; isReplacement && r.Start.After(j.Latest.Start) {
			sizes[r.Configuration] = true
		}
	}
	return len(sizes)
}

// hasReplacedBaseline reports whether a size has completed work that the baseline could not.
func (p *Planner) hasReplacedBaseline(c model.Configuration) bool {
	j := p.job
	lost := j.Losses()
	return slices.ContainsFunc(history.Completed(j.On(c)), func(r *history.Run) bool {
		if len(lost) == 0 { // the baseline is only forecast to be too slow
			return r.Chosen && r.HadInput(j.Input())
		}
		return r.Start.After(lost[0].Start) && !facts.HadMoreInput(lost[len(lost)-1], r.Input())
	})
}

func (p *Planner) adviseReplacement(r replacement) Advice {
	reason := finding.New(Outgrown).With("The job needs more than its baseline, because " + r.cause + ".")
	return advise(actionTo(p.job.Current(), r.size), r.size, reason)
}

// leaveOutgrown decides on a replacement, if the baseline is a search's result and not the user's own choice.
// It overrides a suspension, under which every run would be lost.
func (t tuner) leaveOutgrown(obstacle string) (decided bool) {
	if mayResize := obstacle == "" || obstacle == Unmeasured; !mayResize || !t.guard.BaselineFromSearch || t.job.Runs() == 0 {
		return false
	}
	r, found := t.replaceOutgrown(t.withinBounds(t.Candidates()))
	if !found || t.guard.Paused && !t.hasReplacedBaseline(r.size) {
		return false
	}
	t.decision.Incumbent = r.size
	reason := r.cause + ", so it gets more than its search found"
	if t.risksTarget(r.size) {
		reason += fmt.Sprintf("; this size is less than %.0f%% likely to meet the target", 100*t.job.Confidence)
	}
	t.run(r.size, search.TuningFallback, reason)
	return true
}
