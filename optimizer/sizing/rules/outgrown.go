package rules

import (
	"fmt"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
)

// outgrown is no veto, so that it also applies to the baseline.
func (k *Checker) outgrown(c model.Configuration) string { return k.job.WhyTooSmall(c) }

// WhyOutgrown returns why a size has been too small for a tuned job to complete, or is expected to be, or "".
func (k *Checker) WhyOutgrown(c model.Configuration) string {
	reason, limit := k.outgrown(c), k.job.History.Timeout
	if reason == "" && limit > 0 && k.job.Runs() > 0 && k.forecasts.Of(c).Seconds > limit {
		return fmt.Sprintf("a run on %s is expected to exceed the time limit of %s", c, finding.Seconds(limit))
	}
	return reason
}

// HasOutgrownBaseline reports whether the job has completed on its baseline, but no longer can.
func (k *Checker) HasOutgrownBaseline() bool {
	baseline := k.job.History.Baseline
	return k.job.Tried(baseline) > 0 && k.WhyOutgrown(baseline) != ""
}
