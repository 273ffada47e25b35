package policy

import (
	"fmt"
	"math"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing/finding"
	"github.com/karasu-project/karasu/node/internal/sizing/sparklog"
)

const dynamicAllocation = "spark.dynamicAllocation."

// describeAutoscaling adds to a release what applies it, and returns it as advice.
func (p *Planner) describeAutoscaling(r *Release, a sparklog.Allocator, c model.Configuration) Advice {
	now, managed := p.job.Current(), p.job.Platform().Managed()
	if managed {
		r.Change = p.platformAutoscaling(a, c)
	} else {
		r.Settings = append(p.allocationSettings(a, c), p.shuffleSettings(a)...)
	}
	reason := finding.New(finding.Autoscale, 1-r.Typical.Held, r.Typical.Seconds)
	if c != now {
		extra := max(0, p.forecasts.Of(c).Seconds-p.forecasts.Of(now).Seconds)
		reason.Remedy = fmt.Sprintf("The lower maximum saves more, and adds %s. ", finding.Seconds(extra))
	}
	if !managed && !p.hasShuffleService() {
		reason.Remedy += "Shuffle files that are reused after the timeout are computed again."
	}
	advice := advise(Autoscale, c, reason)
	advice.Release = r
	return advice
}

// platformAutoscaling returns the instruction for a platform's own autoscaler.
func (p *Planner) platformAutoscaling(a sparklog.Allocator, c model.Configuration) (change string) {
	platform := p.job.Platform()
	if !p.job.Latest.Log.Cluster.DynamicAllocation {
		change = platform.Autoscale + " "
	}
	change += fmt.Sprintf("Set %s to %d", platform.Maximum, c.ScaleOut+platform.DriverWorkers)
	if platform.Minimum != "" {
		change += fmt.Sprintf(" and %s to %.0f", platform.Minimum, a.Minimum)
	}
	return change + "."
}

// allocationSettings returns the properties that enable dynamic allocation and set its range.
func (p *Planner) allocationSettings(a sparklog.Allocator, c model.Configuration) (out []finding.Setting) {
	v, perWorker := p.job.Latest.Log, p.executorsPerWorker()
	set := func(key string, executors float64) {
		out = append(out, finding.Set(key, fmt.Sprintf("%.0f", executors)))
	}
	enabled, maximum := v.Cluster.DynamicAllocation, float64(c.ScaleOut)*perWorker
	if !enabled {
		out = append(out, finding.Set(dynamicAllocation+"enabled", "true"))
	}
	set(dynamicAllocation+"minExecutors", a.Minimum*perWorker)
	if enabled && c == p.job.Current() {
		return out
	}
	set(dynamicAllocation+"maxExecutors", maximum)
	// Spark refuses to start with more executors than the maximum.
	if float64(v.InitialExecutors) > math.Round(maximum) {
		set(dynamicAllocation+"initialExecutors", maximum)
	}
	if float64(v.Instances) > math.Round(maximum) {
		set("spark.executor.instances", maximum)
	}
	return out
}

// shuffleSettings returns the properties that keep the shuffle files of released executors.
func (p *Planner) shuffleSettings(a sparklog.Allocator) []finding.Setting {
	v := p.job.Latest.Log
	switch {
	case !p.hasShuffleService():
		return []finding.Setting{
			finding.Set(dynamicAllocation+"shuffleTracking.enabled", "true"),
			finding.Set(dynamicAllocation+"shuffleTracking.timeout", fmt.Sprintf("%.0fs", a.ShuffleTimeout)),
		}
	case v.ShuffleService == nil && !v.Cluster.DynamicAllocation:
		return []finding.Setting{finding.Set("spark.shuffle.service.enabled", "true")}
	}
	return nil
}
