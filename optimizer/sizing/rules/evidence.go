package rules

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/forecast"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// UntriedType is the reason against a machine type without evidence.
const UntriedType = "neither the job nor enough related ones have run on it"

// evidence rejects configurations whose forecast is no basis for a proposal.
func (k *Checker) evidence(c model.Configuration) string {
	if c.MachineType != k.job.Own().MachineType {
		return k.evidenceForType(c)
	}
	j, own := k.job, k.job.Own()
	switch {
	case j.Tried(c) > 0:
	case cluster.Smaller(own, c) && k.maximumUnreached():
		return "the job does not reach its present maximum"
	case cluster.Smaller(own, c) && j.Granted(c) != c:
		return fmt.Sprintf("the cluster has granted at most %d executors, although the job asked for more", j.Granted(c).ScaleOut)
	case j.Stance != facts.Conservative || k.forecasts.Basis() != forecast.FromPrior:
	case j.Tuned() && k.betweenTriedSizes(c):
	case cluster.Smaller(c, own) && k.OverBudget(own):
	case cluster.Smaller(c, own) || !k.Inadequate(own): // a job that is late may grow on the prior alone
		return "the job has not run on it, and no log or related job predicts it"
	}
	return ""
}

func (k *Checker) betweenTriedSizes(c model.Configuration) bool {
	isBelow := func(tried model.Configuration) bool { return cluster.Smaller(tried, c) }
	isAbove := func(tried model.Configuration) bool { return cluster.Smaller(c, tried) }
	return slices.ContainsFunc(k.job.TriedSizes, isBelow) && slices.ContainsFunc(k.job.TriedSizes, isAbove)
}

func (k *Checker) evidenceForType(c model.Configuration) string {
	j := k.job
	conservative := j.Stance == facts.Conservative
	guardsMemory := conservative || j.Stance == facts.Speculative && j.InProduction()
	otherExecutors := cluster.InExecutors(c) && (j.SameExecutorCores(c, j.Own()) || !k.reshapable())
	switch {
	case conservative && otherExecutors:
		return "it has other executor settings"
	case j.Tried(c) > 0:
	case conservative && !k.forecasts.Evidenced(c) && !k.ListedForLateJob(c):
		return UntriedType
	case guardsMemory && k.lessMemoryPerCore(c) && !k.forecasts.FitsMemory(c):
		return fmt.Sprintf("it has less memory per vCPU, which needs the job's peak memory or %d organisations that managed with as little", params.SeveralOrganisations)
	}
	return ""
}

// comparable rules out another machine type whose cost cannot be compared with that of the job's own.
func (k *Checker) comparable(c model.Configuration) string {
	own := k.job.Own()
	priced := k.forecasts.CostUSD(c) != nil && k.forecasts.CostUSD(own) != nil
	sameUnit := cluster.InExecutors(c) == cluster.InExecutors(own)
	neitherPriced := k.forecasts.CostUSD(c) == nil && k.forecasts.CostUSD(own) == nil
	byBill := neitherPriced && k.job.HasRate(c) && k.job.HasRate(own)
	byCoreHours := neitherPriced && k.job.Listed.NamesType(c.MachineType)
	if c.MachineType == own.MachineType || (priced || byBill || byCoreHours) && sameUnit {
		return ""
	}
	return "its cost cannot be compared"
}

// lessMemoryPerCore reports whether a configuration has less memory per vCPU than all that the job has completed on.
func (k *Checker) lessMemoryPerCore(c model.Configuration) bool {
	return calc.All(k.job.TriedSizes, func(tried model.Configuration) bool {
		return k.job.CoresPerGiB(tried) < params.SameMemoryPerCore*k.job.CoresPerGiB(c)
	})
}

// maximumUnreached reports whether dynamic allocation stays below the job's configured maximum.
func (k *Checker) maximumUnreached() bool {
	r := history.Latest(k.job.On(k.job.Own()))
	if r.LeavesMaximumUnused() {
		return true
	}
	dynamicExecutors := r.Dynamic() && r.Logged() && !k.job.OnNodes()
	return dynamicExecutors && r.Log.MaxExecutors != r.Configuration.ScaleOut
}

// reshapable reports whether Spark properties can give the job executors with other cores.
func (k *Checker) reshapable() bool {
	v := k.job.Latest.Log
	if v == nil || v.Databricks() {
		return false
	}
	return v.SlotsPerCore == 1 && v.Cluster.ExecutorMemory.HeapBytes > 0
}
