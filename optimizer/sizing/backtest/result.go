package backtest

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/forecast"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// Effect is a factor on the worker time that a run holds, and the seconds added to its runtime.
type Effect struct{ Held, Seconds float64 }

// Apply returns the mean number of workers and the runtime of a run.
func (e Effect) Apply(workers, seconds float64) (float64, float64) {
	after := max(seconds+e.Seconds, seconds/100)
	return workers * e.Held * seconds / after, after
}

// Change is what a backtest tries out.
type Change struct {
	// Size is replayed at the price of Priced, which may differ in executor memory.
	Size, Priced model.Configuration
	// Effect, if set, is what releasing idle workers does to each run.
	Effect func(*history.Run) Effect
}

func (c Change) effectOn(r *history.Run) Effect {
	if c.Effect == nil {
		return Effect{Held: 1}
	}
	return c.Effect(r)
}

// Result is the effect that a change would have had on the job's stored runs.
type Result struct {
	Runs []Replayed
	// Total counts the runs that Runs are a sample of, over Days.
	Total, Days int
	MonthEnd    bool
	// Spent is the cost in USD of the completed runs of the last [params.SpendDays], of which there
	// are Priced. Projected is their cost after the change.
	Spent, Projected float64
	Priced           int
}

// LateRuns counts the runs that would miss their deadline.
func (r *Result) LateRuns() int { return calc.Count(r.Runs, Replayed.Late) }

// Run returns nil unless the job is a batch job in production.
func (t *Tester) Run(change Change) *Result {
	if len(t.sample) == 0 || t.forecasts.Basis() == forecast.Streaming {
		return nil
	}
	cases := t.job.Cases
	out := &Result{Total: len(cases), Runs: slices.Clone(t.Replay(change.Size))}
	for i, r := range out.Runs {
		_, out.Runs[i].Seconds = change.effectOn(r.Run).Apply(1, r.Seconds)
	}
	first, last := cases[0].Start, cases[len(cases)-1].Start
	if !first.IsZero() {
		out.Days = int(last.Sub(first).Round(params.Day)/params.Day) + 1
		out.MonthEnd = first.UTC().Format("200601") != last.UTC().Format("200601")
	}
	for _, r := range cases {
		if last.Sub(r.Start) < params.SpendDays*params.Day {
			t.price(r, change, out)
		}
	}
	return out
}

// price adds a run's cost before and after a change, if both are known.
func (t *Tester) price(r *history.Run, change Change, out *Result) {
	factor, _ := t.forecasts.Slowdown(r, change.Size)
	workers, seconds := change.effectOn(r).Apply(t.forecasts.HeldBy(r, change.Size, factor), factor*r.RuntimeSeconds)
	spent := t.job.Price(r.Configuration, r.MeanScaleOut(), r.RuntimeSeconds)
	projected := t.job.Price(change.Priced, workers, seconds)
	if spent != nil && projected != nil {
		out.Spent += *spent
		out.Projected += *projected
		out.Priced++
	}
}
