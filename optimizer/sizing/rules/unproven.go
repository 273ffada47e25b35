package rules

import (
	"fmt"
	"math"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/failure"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// A forecast describes a smooth curve. A memory cliff or a rejected number of ranks misses a deadline by any
// margin, and no peer can rule those out, so a size that risks either is never called certain.

// mayBeUnproven reports whether a size is untried and has a limit to meet. Logs show how a job uses its memory,
// and tuning approaches new sizes in small steps, so neither kind of job has unproven sizes.
func (k *Checker) mayBeUnproven(c model.Configuration) bool {
	j := k.job
	if j.Runs() == 0 || j.Logged() || j.Tuned() || j.Tried(c) > 0 {
		return false
	}
	return !math.IsInf(k.RequestedSeconds(c), 1)
}

// whileUnproven lowers the forecast's probability that a size meets a requested deadline or budget.
func (k *Checker) whileUnproven(c model.Configuration, chance float64) float64 {
	if !k.mayBeUnproven(c) {
		return chance
	}
	// The chance already has the forecast's risk and the job's rate of failure, and a failure must count only once.
	included := 1 - (1-k.forecasts.Of(c).Risk)*k.job.SuccessRate(c)
	if risk := k.failureRisk(c).Total; risk > included {
		chance *= (1 - risk) / (1 - included)
	}
	if k.mayMeetCliff(c) {
		return min(chance, params.MaxUnprovenChance)
	}
	return chance
}

// failureRisk is zero for a job without ranks, whose forecast has all its risks.
func (k *Checker) failureRisk(c model.Configuration) failure.Risk {
	if !k.mayFixRanks() {
		return failure.Risk{}
	}
	return k.forecasts.FailureRisk(c)
}

func (k *Checker) mayMeetCliff(c model.Configuration) bool {
	return k.job.MemoryGiB(c) < k.job.LeastTriedMemoryGiB()
}

func describeRisk(r failure.Risk) string {
	switch max(r.TooSmall, r.TooLarge, r.Rejected, r.Chance) {
	case r.TooSmall:
		return "the job may need more memory or ranks"
	case r.TooLarge:
		return "the job may be unable to use that many ranks"
	case r.Rejected:
		return "the job has never completed with that number of ranks, which its program may reject"
	}
	return "the job may fail on a size that it has never run on"
}

// maxConfidence returns the highest confidence for which a size may be proposed. A late job must be able to
// try new sizes, so only a user who asks for more than the default is kept from them.
func (k *Checker) maxConfidence(c model.Configuration) float64 {
	if !k.mayBeUnproven(c) {
		return 1
	}
	hasNewRanks := k.mayFixRanks() && !k.hasCompletedWithRanksOf(c)
	if hasNewRanks || k.mayMeetCliff(c) {
		return params.MaxUnprovenChance
	}
	return 1
}

// ChanceCaveats says why a size's probability is lower than its forecast suggests, if that makes it unsure.
func (k *Checker) ChanceCaveats(c model.Configuration) []string {
	if !k.mayBeUnproven(c) {
		return nil
	}
	var limit float64
	var reason string
	switch risk := k.failureRisk(c); {
	case 1-risk.Total < params.DefaultConfidence:
		limit, reason = 1-risk.Total, describeRisk(risk)
	case k.mayMeetCliff(c) && k.Chance(c) >= params.MaxUnprovenChance:
		limit, reason = params.MaxUnprovenChance, "the job has never completed with so little memory, and may meet a memory cliff"
	default:
		return nil
	}
	return []string{fmt.Sprintf("%s is at most %.0f%% likely to meet the limits until it has run, because %s", c, 100*limit, reason)}
}
