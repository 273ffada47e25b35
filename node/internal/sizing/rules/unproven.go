package rules

import (
	"fmt"
	"math"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
)

// A forecast describes a smooth curve. A memory cliff or a rejected number of ranks misses a deadline by any
// margin, and no peer can rule those out, so a size that risks either is never called certain.

// whyUnproven returns a clause on what the job has yet to show about a size, or "". Logs show how a job uses its
// memory, and tuning approaches such sizes in small steps, so neither kind of job has unproven sizes.
func (k *Checker) whyUnproven(c model.Configuration) string {
	j := k.job
	if j.Runs() == 0 || j.Logged() || j.Tuned() {
		return ""
	}
	switch {
	case k.mayFixRanks() && !k.hasCompletedWithRanksOf(c):
		return "the job has never completed with that number of ranks, which its program may reject"
	case j.MemoryGiB(c) < j.LeastTriedMemoryGiB():
		return "the job has never completed with so little memory, and may meet a memory cliff"
	}
	return ""
}

// maxChance limits the probability that a size meets a requested deadline or budget.
func (k *Checker) maxChance(c model.Configuration) float64 {
	hasLimit := !math.IsInf(k.RequestedSeconds(c), 1)
	if hasLimit && k.whyUnproven(c) != "" {
		return params.MaxUnprovenChance
	}
	return 1
}

// ChanceCaveats says why a size's probability is lower than its forecast suggests, if it is.
func (k *Checker) ChanceCaveats(c model.Configuration) []string {
	if k.maxChance(c) == 1 || k.Chance(c) < k.maxChance(c) {
		return nil
	}
	return []string{fmt.Sprintf("%s is at most %.0f%% likely to meet the limits until it has run, because %s", c, 100*params.MaxUnprovenChance, k.whyUnproven(c))}
}
