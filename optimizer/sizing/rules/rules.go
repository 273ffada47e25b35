// Package rules holds the constraints on a job's configuration. Each is a function that returns why
// a configuration violates it, as a clause for users, or "". To add one, write that function and
// list it in [all]; every command then obeys it and explains it.
package rules

import (
	"cmp"
	"slices"
	"sync"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/backtest"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/forecast"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/memory"
)

// Name identifies a rule. The values are part of the API.
type Name string

// The names that code outside a rule refers to.
const (
	Barrier    Name = "barrier"
	Disk       Name = "disk"
	Unfinished Name = "unfinished"
	Memory     Name = "memory"
	Backtest   Name = "backtest"
	Evidence   Name = "evidence"

	failedOrLate Name = "failures"
)

// Class says which commands a rule binds.
type Class int

const (
	// Veto rules follow from the job's history or platform, and bind every command.
	Veto Class = iota
	// Caution rules keep a job from large or unfounded changes. Only a search, whose
	// trials may fail, ignores them.
	Caution
	// Goal rules apply where the goal is the cheapest run within a deadline and a budget.
	Goal
)

type rule struct {
	name  Name
	class Class
	check func(*Checker, model.Configuration) string
}

// all lists the rules by class. Users see the first one that a configuration violates.
func all() []rule {
	return []rule{
		{"platform", Veto, (*Checker).platform},
		{"unavailable", Veto, (*Checker).unavailable},
		{Barrier, Veto, (*Checker).barrier},
		{Disk, Veto, (*Checker).disk},
		{"session", Veto, (*Checker).session},
		{failedOrLate, Veto, (*Checker).failures},
		{"ranks", Veto, (*Checker).fixedRanks},
		{"cliff", Veto, (*Checker).cliff},
		{"cliff", Veto, (*Checker).movedCliff},
		{Unfinished, Veto, (*Checker).unfinished},
		{"unconfirmed", Veto, (*Checker).unconfirmed},
		{Memory, Veto, (*Checker).memory},
		{Backtest, Veto, (*Checker).backtest},
		{"slowdown", Veto, (*Checker).slowdown},
		{"timeout", Veto, (*Checker).timeout},
		{"leap", Veto, (*Checker).leap},
		{"setback", Veto, (*Checker).Futility},
		{"oversized", Veto, (*Checker).oversizedInProduction},
		{"oversized", Caution, (*Checker).oversized},
		{"ranks", Caution, (*Checker).rejectedRanks},
		{"outgrown", Caution, (*Checker).outgrown},
		{"setback", Caution, (*Checker).Setback},
		{"step", Caution, (*Checker).step},
		{Evidence, Caution, (*Checker).evidence},
		{Evidence, Goal, (*Checker).comparable},
		{"deadline", Goal, (*Checker).deadline},
	}
}

// Objection says why a configuration is not proposed.
type Objection struct {
	Rule  Name
	Class Class
	// Reason is a clause for users.
	Reason string
}

// Checker applies the rules to one job. It is not safe for concurrent use.
type Checker struct {
	job       *facts.Job
	use       memory.Use
	forecasts *forecast.Forecaster
	tester    *backtest.Tester
	// budgetUSD is the budget of a run; 0 is none.
	budgetUSD float64
	// rejections are the latest bad runs of the configurations that have too many.
	rejections []*history.Run
	// retests are the lost runs whose sizes may be tested again, and rankLosses those that the number of ranks may explain.
	retests, rankLosses []*history.Run
	// workedGiB is the minimum total memory on which the job has completed its peak input.
	workedGiB float64
	slowSizes func() []slowSize
	checked   map[question]*Objection
}

type question struct {
	model.Configuration
	Class
}

// New returns a checker.
func New(j *facts.Job, use memory.Use, forecasts *forecast.Forecaster, tester *backtest.Tester) *Checker {
	k := &Checker{job: j, use: use, forecasts: forecasts, tester: tester, budgetUSD: j.BudgetUSD, checked: map[question]*Objection{}}
	k.slowSizes = sync.OnceValue(k.findSlowSizes)
	if j.Runs() > 0 {
		k.rejections, k.workedGiB = k.findRejections(), workedMemory(j)
		k.retests, k.rankLosses = calc.Filter(j.Counted, j.MayRetest), k.findRankLosses()
	}
	return k
}

// Check returns the first objection to a configuration among the rules of some classes, or nil.
// The result is read-only.
func (k *Checker) Check(c model.Configuration, classes ...Class) *Objection {
	for _, class := range classes {
		o, known := k.checked[question{c, class}]
		if !known {
			o = k.first(c, class)
			k.checked[question{c, class}] = o
		}
		if o != nil {
			return o
		}
	}
	return nil
}

func (k *Checker) first(c model.Configuration, class Class) *Objection {
	// Tuning can always return to the baseline.
	if k.job.Runs() == 0 || class == Veto && c == k.job.History.Baseline {
		return nil
	}
	for _, r := range all() {
		if r.class != class {
			continue
		}
		if reason := r.check(k, c); reason != "" {
			return &Objection{r.name, class, reason}
		}
	}
	return nil
}

// Allowed reports whether a configuration satisfies every rule. The backtest comes last, since it is the slowest.
func (k *Checker) Allowed(c model.Configuration) bool { return k.Check(c, Caution, Goal, Veto) == nil }

// Inadequate reports whether a configuration is too likely to be late or to fail.
func (k *Checker) Inadequate(c model.Configuration) bool { return k.Check(c, Goal, Veto) != nil }

// AllowedButForLateness reports whether a tried configuration satisfies the budget, and every rule that is not
// about the deadline.
func (k *Checker) AllowedButForLateness(c model.Configuration) bool {
	if k.rejectedAsUnfinished(c) || k.OverBudget(c) {
		return false
	}
	return !slices.ContainsFunc(all(), func(r rule) bool {
		isAboutDeadline := r.class == Goal || r.name == Backtest || r.name == failedOrLate
		return !isAboutDeadline && r.check(k, c) != ""
	})
}

// CanStart reports whether the platform, the scheduler and the job's program accept a configuration.
func (k *Checker) CanStart(c model.Configuration) bool {
	return cmp.Or(k.platform(c), k.unavailable(c), k.oversized(c)) == ""
}
