package rules

import (
	"fmt"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// NearTimeout reports whether the job's timeout keeps it from halving a configuration.
func (k *Checker) NearTimeout(c model.Configuration) bool {
	return k.timeout(cluster.Resized(c, c.ScaleOut/2)) != ""
}

// timeout rules out a slower configuration on which the scheduler might stop a run. It
// does not apply to the job's own size.
func (k *Checker) timeout(c model.Configuration) string {
	limit := k.job.History.Timeout - k.job.History.Overhead
	f, own := k.forecasts.Of(c), k.forecasts.Of(k.job.Own())
	if k.job.History.Timeout == 0 || c == k.job.Own() || f.Typical.High <= own.Seconds {
		return ""
	}
	stopped := limit <= 0 || f.Within(f.Estimate, limit) < params.TimeoutConfidence*(1-f.Risk)
	for _, r := range k.tester.Replay(c) {
		stopped = stopped || r.High > limit && r.Seconds > r.Unchanged
	}
	if !stopped {
		return ""
	}
	return fmt.Sprintf("it could run into the timeout of %s", finding.Seconds(k.job.History.Timeout))
}
