package policy

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
)

const dynamicAllocation = "spark.dynamicAllocation."

// describe adds to a release what applies it, and returns it as advice.
func (s *autoscaler) describe(r *Release, a sparklog.Allocator, c model.Configuration) Advice {
	if s.job.Platform().Managed() {
		r.Change = s.platformAutoscaling(a, c)
	} else {
		r.Settings = s.settings(a, c)
	}
	reason := finding.New(finding.Autoscale, 1-r.Typical.Held, r.Typical.Seconds)
	if extra := s.forecasts.Of(c).Seconds - s.forecasts.Of(s.job.Current()).Seconds; extra >= 1 {
		reason.Remedy = fmt.Sprintf("The lower maximum saves more, and adds %s. ", finding.Seconds(extra))
	}
	if s.keeper == byTracking && !math.IsInf(a.ShuffleTimeout, 1) {
		reason.Remedy += "Shuffle files that are reused after the timeout are computed again."
	}
	advice := advise(Autoscale, c, reason)
	advice.Release = r
	return advice
}

// platformAutoscaling returns the instruction for a platform's own autoscaler.
func (s *autoscaler) platformAutoscaling(a sparklog.Allocator, c model.Configuration) (change string) {
	platform := s.job.Platform()
	if !s.latest.Allocator.Dynamic {
		change = platform.Autoscale + " "
	}
	change += fmt.Sprintf("Set %s to %d", platform.Maximum, c.ScaleOut+platform.DriverWorkers)
	if platform.Minimum != "" {
		change += fmt.Sprintf(" and %s to %d", platform.Minimum, a.Minimum/s.executorsPerWorker())
	}
	return change + "."
}

// settings returns the properties that change the job's policy to another, on at most a size.
func (s *autoscaler) settings(a sparklog.Allocator, c model.Configuration) []finding.Setting {
	return slices.Concat(s.rangeSettings(a, c), s.shuffleSettings(), s.timeoutSettings(a))
}

// rangeSettings returns the properties that enable dynamic allocation and set its range.
func (s *autoscaler) rangeSettings(a sparklog.Allocator, c model.Configuration) (out []finding.Setting) {
	v := s.latest
	set := func(key string, count int) { out = append(out, finding.Set(key, strconv.Itoa(count))) }
	enabled, maximum := v.Allocator.Dynamic, c.ScaleOut*s.executorsPerWorker()
	if !enabled {
		out = append(out, finding.Set(sparklog.KeyDynamic, "true"))
	}
	if !enabled || a.Minimum != v.Allocator.Minimum {
		set(dynamicAllocation+"minExecutors", a.Minimum)
	}
	if enabled && c == s.job.Current() {
		return out
	}
	set(dynamicAllocation+"maxExecutors", maximum)
	// Spark refuses to start with more executors than the maximum.
	if v.InitialExecutors > maximum {
		set(dynamicAllocation+"initialExecutors", maximum)
	}
	if v.Instances > maximum {
		set("spark.executor.instances", maximum)
	}
	return out
}

// shuffleSettings returns the properties that keep the shuffle files of released executors.
func (s *autoscaler) shuffleSettings() (out []finding.Setting) {
	v := s.latest
	switch enabled := v.Allocator.Dynamic; {
	case s.keeper == byTracking && !enabled:
		out = append(out, finding.Set(sparklog.KeyTracking, "true"))
	case s.keeper == byService && !enabled && v.Shuffle.Service == nil:
		out = append(out, finding.Set(sparklog.KeyShuffleService, "true"))
	case s.keeper == byRemoteService:
		if v.Allocator.TracksShuffles {
			out = append(out, finding.Set(sparklog.KeyTracking, "false"))
		}
		startsAlready := enabled && !v.Allocator.TracksShuffles
		if v.Shuffle.MissingPlugin != "" && !startsAlready {
			out = append(out, finding.Set(sparklog.KeyShufflePlugin, v.Shuffle.MissingPlugin))
		}
	}
	return out
}

// timeoutSettings returns the timeouts of a policy that differ from the job's.
func (s *autoscaler) timeoutSettings(a sparklog.Allocator) (out []finding.Setting) {
	present := s.present()
	set := func(key string, from, to float64) {
		if to != from {
			out = append(out, finding.Set(key, fmt.Sprintf("%.0fs", to)))
		}
	}
	if s.keeper == byTracking {
		set(sparklog.KeyShuffleTimeout, present.ShuffleTimeout, a.ShuffleTimeout)
	}
	set(sparklog.KeyIdleTimeout, present.IdleTimeout, a.IdleTimeout)
	set(sparklog.KeyCacheTimeout, present.CacheTimeout, a.CacheTimeout)
	return out
}
