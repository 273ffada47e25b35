package policy

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// Candidates returns the default sizes, the machine types for which there is evidence, and all
// configurations on which the job has completed. If the user has listed sizes, it returns only such.
func (p *Planner) Candidates() []model.Configuration {
	j := p.job
	neededIfLate := calc.Filter(j.Listed.Configurations, p.rules.ListedForLateJob)
	defaults := calc.Map(j.History.Sizes(j.InputBytes), j.NearestPossible)
	listed := j.Listed.On(j.Current().MachineType)
	if searched := j.History.Search.Size; j.Tried(searched) > 0 {
		listed = append(listed, j.Listed.On(searched.MachineType)...)
	}
	all := cluster.Distinct(defaults, p.switches(), j.TriedSizes, listed, neededIfLate)
	return calc.Filter(all, p.fitsGoal)
}

// fitsGoal reports whether the goal allows a configuration. The engine lowers cost, which is proportional
// to core hours only on one machine type, so such a job leaves its own type and its search's only for its limits.
func (p *Planner) fitsGoal(c model.Configuration) bool {
	j := p.job
	leavesType := c.MachineType != j.Own().MachineType && c.MachineType != j.History.Search.Size.MachineType
	comparesOnlyOneType := j.Objective() == search.CoreHours && !j.IsBilled()
	if leavesType && comparesOnlyOneType && !p.missesLimitsOnOwnType() {
		return false
	}
	return j.Listed.Admits(c)
}

// missesLimitsOnOwnType reports whether all measured and listed sizes of the job's machine type miss a limit.
func (p *Planner) missesLimitsOnOwnType() bool {
	j, own := p.job, p.job.Own().MachineType
	measured := calc.Filter(j.TriedSizes, func(c model.Configuration) bool { return c.MachineType == own && j.Listed.Admits(c) })
	return j.Limited() && j.Runs() > 0 && calc.All(slices.Concat(measured, j.Listed.On(own)), p.hasOutgrownLimits)
}

// switches returns the platform's other machine types for which there is evidence, at the present total vCPUs.
func (p *Planner) switches() []model.Configuration {
	if !p.job.InProduction() {
		return nil
	}
	known := p.onMachines(p.job.Current(), p.forecasts.KnownTypes(), 1)
	return calc.Filter(calc.Filter(known, p.job.Offered), p.forecasts.Evidenced)
}

// smallSteps returns sizes about 5% apart around a configuration. With stages, the default sizes
// find the right region at once, and only its details are left.
func (p *Planner) smallSteps(from model.Configuration) (out []model.Configuration) {
	reach := params.StepReach
	if p.forecasts.HasStages() {
		reach = params.StepReachWithStages
	}
	smallest, largest := int(math.Ceil(float64(from.ScaleOut)/reach)), int(float64(from.ScaleOut)*reach)
	for n := smallest; n <= min(largest, model.MaxScaleOut); n += max(1, n/20) {
		out = append(out, cluster.Resized(from, n))
	}
	return calc.Filter(out, p.fitsGoal)
}

// onMachines returns configurations of other machine types with multiples of the vCPUs of one.
func (p *Planner) onMachines(from model.Configuration, types []string, factors ...float64) (out []model.Configuration) {
	for _, name := range slices.Compact(slices.Sorted(slices.Values(types))) {
		one := model.Configuration{MachineType: name, ScaleOut: 1}
		if !p.canReplace(from, one) {
			continue
		}
		for _, factor := range factors {
			cores := factor * p.job.Cores(from)
			c := cluster.Resized(one, int(math.Round(cores/p.job.Cores(one))))
			if p.job.Cores(c) <= params.MaxCoreRounding*cores {
				out = append(out, c)
			}
		}
	}
	return out
}

// canReplace reports whether the machine type of to has a known cost, and is an alternative to that of from.
func (p *Planner) canReplace(from, to model.Configuration) bool {
	j := p.job
	differs := to.MachineType != from.MachineType && !j.SameExecutorCores(from, to)
	sameKind := j.Machine(to).Accelerated == j.Machine(from).Accelerated && cluster.InExecutors(to) == cluster.InExecutors(from)
	return differs && sameKind && j.HasRate(to)
}
