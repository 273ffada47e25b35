package facts

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// Granted returns the part of a configuration that the cluster is expected to grant. That is all of it, unless the
// job has recently asked for more executors than it ever got. Nodes are not limited, because they enlarge the cluster.
func (j *Job) Granted(c model.Configuration) model.Configuration {
	quota := j.quota()
	if quota == 0 || !cluster.InExecutors(c) || j.Cores(c) <= quota {
		return c
	}
	c.ScaleOut = max(1, int(quota*float64(c.ScaleOut)/j.Cores(c)))
	return c
}

// findQuota returns the maximum vCPUs that a recent run got, if a run that asked for more got about as many. It is 0
// otherwise: a run that got far fewer than others met a busy cluster, not its limit.
func (j *Job) findQuota() (vcpus float64) {
	const aboutAsMany = 0.9
	runs := calc.Filter(calc.Last(history.Completed(j.Window), params.RecentRuns), (*history.Run).Logged)
	vcpusOf := func(r *history.Run, executors int) float64 { return float64(executors * r.Log.Cluster.ExecutorCores) }
	for _, r := range runs {
		vcpus = max(vcpus, vcpusOf(r, r.Log.Cluster.MaxExecutors))
	}
	for _, r := range runs {
		wasNeverGranted := r.Log.GrantedLess() && vcpusOf(r, r.Log.Instances) > vcpus
		if wasNeverGranted && vcpusOf(r, r.Log.Cluster.MaxExecutors) >= aboutAsMany*vcpus {
			return vcpus
		}
	}
	return 0
}
