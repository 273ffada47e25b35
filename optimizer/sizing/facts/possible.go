package facts

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/goal"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// WhyImpossible returns why the job's partition or its command cannot provide a size, or "".
func (j *Job) WhyImpossible(c model.Configuration) string {
	if j.withinPartition(c) != c {
		m := j.Machine(c)
		return fmt.Sprintf("a job on %s can have a size of %d to %d", c.MachineType, m.MinNodes, m.MaxNodes)
	}
	if j.IsUnsuited(c) {
		return "this size did not suit the request of the job's latest run"
	}
	if j.isOnlyAllocated(c.MachineType) {
		return "only a search can find out how the job's script would request it"
	}
	return ""
}

// isOnlyAllocated reports whether a machine type is a part of a node that merely describes what Slurm once gave the job's script.
func (j *Job) isOnlyAllocated(machineType string) bool {
	if j.hasSearch() || j.Runs() == 0 || machineType == j.Current().MachineType || !catalog.IsPart(machineType) {
		return false
	}
	runs := calc.Filter(j.History.Runs, func(r *history.Run) bool { return r.Configuration.MachineType == machineType })
	return len(runs) > 0 && !slices.ContainsFunc(runs, func(r *history.Run) bool { return !job.IsAllocation(r.Origin) })
}

// possible returns the sizes that the job's command can request, as far as the job's costs can judge them.
func (j *Job) possible() goal.Sizes {
	sizes := j.History.Possible
	if j.IsBilled() && len(j.History.PossibleIfBilled) > 0 {
		sizes.Nodes = slices.Concat(j.History.PossibleIfBilled, sizes.Nodes)
	}
	return sizes
}

// IsUnsuited reports whether the job's command has excluded a size. That may be for its bill, so no saving must be claimed for it.
func (j *Job) IsUnsuited(c model.Configuration) bool {
	possible := j.possible()
	isExcluded := possible.NamesType(c.MachineType) && !possible.Admits(c)
	return isExcluded && (len(possible.Nodes) > 1 || !j.isInFirstSearch())
}

// isInFirstSearch reports whether the job is being searched, or has not run in production since its first trial. Its latest
// request then had only one size for lack of a search, so it must not limit that search. Tuning has a newer request.
func (j *Job) isInFirstSearch() bool {
	if j.Stance == Experimental {
		return false
	}
	runs := j.History.Runs
	first := slices.IndexFunc(runs, func(r *history.Run) bool { return r.Trial })
	if first < 0 {
		return j.IsSearched
	}
	return !slices.ContainsFunc(runs[first:], func(r *history.Run) bool { return job.IsProduction(r.Origin) })
}

// NearestPossible replaces a size for which [Job.WhyImpossible] has a reason, unless it is the job's own.
func (j *Job) NearestPossible(c model.Configuration) model.Configuration {
	if c == j.Own() {
		return c
	}
	c = j.withinPartition(c)
	if j.WhyImpossible(c) == "" {
		return c
	}
	distance := func(nodes int) float64 { return calc.LogDistance(float64(nodes), float64(c.ScaleOut)) }
	return cluster.Resized(c, calc.MinBy(j.possible().Nodes, distance))
}

func (j *Job) withinPartition(c model.Configuration) model.Configuration {
	if m := j.Machine(c); m.MaxNodes > 0 {
		c.ScaleOut = min(max(c.ScaleOut, m.MinNodes), m.MaxNodes)
	}
	return c
}

// RefusedInProduction returns a size that the job's scheduler has refused to start, if that rules out c.
// Several refusals also rule out untried sizes near them, so that a quota is not probed.
func (j *Job) RefusedInProduction(c model.Configuration) (_ model.Configuration, found bool) {
	for _, refused := range j.History.Refused {
		hasRunBetween := slices.ContainsFunc(j.TriedSizes, func(tried model.Configuration) bool {
			return (tried == c || cluster.Smaller(c, tried)) && cluster.Smaller(tried, refused)
		})
		bothGrow := cluster.Smaller(j.Own(), c) && cluster.Smaller(j.Own(), refused)
		probes := len(j.History.Refused) >= params.ConclusiveFailures && bothGrow && !hasRunBetween
		if c == refused || exceedsQuota(c, refused, j.Own()) || probes {
			return refused, true
		}
	}
	return model.Configuration{}, false
}

// exceedsQuota reports whether a size is above a refused one that is itself larger than all that have started.
// A quota then probably ends below both.
func exceedsQuota(c, refused model.Configuration, started ...model.Configuration) bool {
	isAsLarge := func(other model.Configuration) bool { return other == refused || cluster.Smaller(refused, other) }
	return isAsLarge(c) && !slices.ContainsFunc(started, isAsLarge)
}

// Refusals returns a clause for users on a refused size that limits a tuned job, if there is one.
func (j *Job) Refusals() []string {
	if len(j.History.Refused) > 0 {
		return calc.Map(calc.Last(j.History.Refused, 1), DescribeRefusal)
	}
	limiting := calc.Filter(j.History.Search.Unavailable, func(c model.Configuration) bool {
		return j.CannotStart(c) && cluster.Smaller(j.Current(), c) && j.WhyImpossible(c) == ""
	})
	if len(limiting) == 0 || !j.Tuned() {
		return nil
	}
	return []string{fmt.Sprintf("the job's search could not start a trial on %s, %s", calc.MinBy(limiting, j.Cores), untilResumed)}
}

// DescribeRefusal returns a clause for users on a refused size.
func DescribeRefusal(c model.Configuration) string {
	return fmt.Sprintf("the scheduler refused to start the job on %s, %s", c, untilResumed)
}

const untilResumed = "which limits its sizes until its tuning is resumed with karasu tune resume"

// layoutCaveats warns of a Slurm size that has another machine type than the job's latest production run.
// The options for a size do not change how the job's script uses each node.
func (j *Job) layoutCaveats(c model.Configuration) []string {
	if j.Runs() == 0 || j.Latest.Trial {
		return nil
	}
	had, isOnSlurm := j.Latest.Configuration.MachineType, j.Machine(c).MaxNodes > 0
	if !isOnSlurm || had == c.MachineType {
		return nil
	}
	return []string{fmt.Sprintf("the job's latest run had %s; the forecast holds only if the script uses all CPUs and GPUs of each %s", had, c.MachineType)}
}
