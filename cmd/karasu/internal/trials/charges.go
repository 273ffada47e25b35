package trials

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	secondsPerHour = 3600
	// maxRunsPerSize is the first run on a size, and the repeat that a search may ask for.
	maxRunsPerSize = 2
)

// Spending is what a search's trials have used.
type Spending struct {
	// Trials is the number of trials that added a run; Stopped and Failed are among them.
	Trials, Stopped, Failed int
	// Earlier counts the trials from before a change of the job that Cost includes.
	Earlier int
	// Cost also covers trials that added no run. It is in USD if Priced, and else in core hours.
	Cost   float64
	Priced bool
	// InUnit is that cost in the search's Unit.
	InUnit float64
	Unit   report.CostUnit
}

// Describe prints the cost in the search's unit.
func (s Spending) Describe() string { return s.Unit.Amount(s.InUnit) }

// SpentBy returns what the trials of a search have used.
func SpentBy(state *karasuv1.SearchState) Spending {
	s, unit := state.GetSpending(), report.UnitOfSearch(state)
	return Spending{
		Trials: int(s.GetTrials()), Stopped: int(s.GetStopped()), Failed: int(s.GetFailed()), Earlier: int(s.GetEarlierTrials()),
		Cost: s.GetCost(), Priced: Priced(state), InUnit: *cmp.Or(unit.Of(s), new(s.GetCost())), Unit: unit,
	}
}

// Spent returns what the trials that have ended have used.
func (s *situation) Spent() Spending { return SpentBy(s.state) }

// costLimit returns the end that is named after the flag for the search's cost.
func (r *Runner) costLimit() End {
	if Priced(r.state) {
		return CostLimit
	}
	return CoreHourLimit
}

// costLeft returns what a stated limit leaves after the trials that have ended, in the unit of [Spending], or +Inf.
func (r *Runner) costLeft() float64 {
	if r.Limits.HasDefaultCost {
		return math.Inf(1)
	}
	limit := cmp.Or(r.Limits.CoreHours, math.Inf(1))
	if Priced(r.state) {
		limit = r.Limits.USD
	}
	return limit - r.Spent().Cost
}

// secondsLeft returns the time after which a run that has no other beside it reaches the limit; 0 is never.
func (r *Runner) secondsLeft(e estimate) float64 {
	left := r.costLeft()
	if e.CostPerSecond == 0 || math.IsInf(left, 1) {
		return 0
	}
	return max(left/e.CostPerSecond, model.MinRuntime.Seconds())
}

// stopAfter returns the time after which a trial is ended, given the one that the daemon has assigned.
func (r *Runner) stopAfter(t *trial, assignedSeconds float64) float64 {
	if r.Limits.StopsAtCost {
		return r.secondsLeft(t.Estimate)
	}
	return assignedSeconds
}

// InUnit returns the cost of some time on a size in the search's unit, given that in the unit of [Spending].
func (r Result) InUnit(size *karasuv1.Configuration, seconds, cost float64) float64 {
	if r.Rates == nil {
		return cost
	}
	return r.Rates[report.Configuration(size)] * seconds / secondsPerHour
}

// Priced reports whether the costs of a search's runs are known.
func Priced(state *karasuv1.SearchState) bool { return report.UnitOfSearch(state) == report.InDollars }

// describeEstimate prints the expected cost of a trial in the search's unit.
func (r *Runner) describeEstimate(t *trial) string {
	if rate, hasRate := r.rates()[t.Configuration.String()]; hasRate {
		return r.Unit().Amount(rate * t.Estimate.Seconds / secondsPerHour)
	}
	if Priced(r.state) {
		return report.Dollars(t.Estimate.Cost)
	}
	return report.InCoreHours.Amount(t.Estimate.Cost)
}

// CostOf returns the cost of a run in the unit of [Spending].
func CostOf(step *karasuv1.SearchStep, priced bool) float64 {
	if priced {
		return step.GetCostUsd()
	}
	return step.GetCoreHours()
}

// charge returns what a trial that has ended cost, in the unit of [Spending]. step is its run, or nil.
// A Slurm job costs the time for which it held its allocation, whatever runtime it states.
func (r *Runner) charge(t *trial, step *karasuv1.SearchStep) float64 {
	priced, held := Priced(r.state), t.ending.Slurm
	ofRun := CostOf(step, priced)
	switch {
	case r.lackedMachines(t):
		return 0
	case held == nil:
		return cmp.Or(ofRun, t.Estimate.CostPerSecond*cmp.Or(t.ending.StatedSeconds, t.ending.WallSeconds))
	case !priced && held.CPUs > 0:
		return float64(held.CPUs) * t.ending.HeldSeconds() / secondsPerHour
	case ofRun > 0:
		return ofRun / step.GetRun().GetRuntimeSeconds() * t.ending.HeldSeconds()
	}
	return t.Estimate.CostPerSecond * t.ending.HeldSeconds()
}

// DescribeWorstCost says what the remaining trials of a Slurm job cost if each runs to its time limit.
func (r *Runner) DescribeWorstCost() string {
	if r.Short == nil && r.Launcher.TimeLimitSeconds() == 0 {
		return "the job states no time limit, so only that of its partition bounds the cost of a trial"
	}
	unit, rates := r.Unit(), r.rates()
	worstHours := func(c model.Configuration) float64 { return rates[c.String()] * r.longestSeconds(c) / secondsPerHour }
	if rates == nil {
		unit, worstHours = report.InCoreHours, r.worstCoreHours
	}
	var costs []float64
	for _, c := range r.candidates() {
		if r.available(c) && !r.excluded(c) {
			runsLeft := max(max(maxRunsPerSize, r.Limits.Repeats)-len(stepsOn(r.state, c)), 0)
			costs = append(costs, slices.Repeat([]float64{worstHours(c)}, runsLeft)...)
		}
	}
	slices.Sort(costs)
	slices.Reverse(costs)
	costs = costs[:min(len(costs), r.Limits.Runs-r.begun())]
	total := 0.0
	for _, cost := range costs {
		total += cost
	}
	next := suggested(r.state.GetNext())
	text := "a trial can take " + report.Seconds(r.longestSeconds(next))
	if total == 0 || r.coresOf(next) == 0 {
		return text
	}
	return fmt.Sprintf("%s, which is %s on %s; at worst, %s on the largest sizes would cost %s",
		text, unit.Amount(worstHours(next)), next, report.Counted(len(costs), "trial"), unit.Amount(total))
}

// longestSeconds returns the time after which a Slurm trial on a configuration ends at the latest.
func (r *Runner) longestSeconds(c model.Configuration) float64 {
	if r.Short != nil {
		return r.Short.Seconds
	}
	return r.Launcher.TimeLimitOn(c)
}

func (r *Runner) worstCoreHours(c model.Configuration) float64 {
	return r.coresOf(c) * r.longestSeconds(c) / secondsPerHour
}

// coresOf returns the CPUs of a configuration, or 0 if they are unknown.
func (r *Runner) coresOf(c model.Configuration) float64 {
	return r.machineOf(c).VCPUs * float64(c.ScaleOut)
}

// machineOf is zero for an unknown machine type.
func (r *Runner) machineOf(c model.Configuration) (machine model.Resources) {
	if site := r.Launcher.Site(); site.Catalog != nil {
		machine, _ = site.Catalog.ResourcesOf(site.Infrastructure, c.MachineType)
	}
	return machine
}

// candidates returns the configurations that the search lists, or else the default sizes of its machine types.
func (r *Runner) candidates() (all []model.Configuration) {
	s, site := r.state.GetSettings(), r.Launcher.Site()
	var sizes []int
	for _, n := range s.GetScaleOuts() {
		sizes = append(sizes, int(n))
	}
	if len(sizes) == 0 && site.Catalog != nil {
		sizes = site.Catalog.ScaleOutsOf(s.GetWorkload().GetInfrastructure(), s.GetMachineTypes())
	}
	for _, c := range s.GetConfigurations() {
		all = append(all, configuration(c))
	}
	for _, name := range s.GetMachineTypes() {
		for _, n := range sizes {
			all = append(all, model.Configuration{MachineType: name, ScaleOut: n})
		}
	}
	return all
}
