package sparklog

import (
	"cmp"
	"math"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/model/scaling"
)

// Properties of dynamic allocation.
const (
	KeyDynamic        = "spark.dynamicAllocation.enabled"
	KeyIdleTimeout    = "spark.dynamicAllocation.executorIdleTimeout"
	KeyCacheTimeout   = "spark.dynamicAllocation.cachedExecutorIdleTimeout"
	KeyTracking       = "spark.dynamicAllocation.shuffleTracking.enabled"
	KeyShuffleTimeout = "spark.dynamicAllocation.shuffleTracking.timeout"
	KeyShuffleService = "spark.shuffle.service.enabled"
	KeyShufflePlugin  = "spark.shuffle.sort.io.plugin.class"
)

// Allocator is a policy for holding executors: a fixed size, dynamic allocation or a platform's
// autoscaler. Without Dynamic, the rest is what would apply if it were enabled.
type Allocator struct {
	Dynamic bool
	// Minimum and Initial count executors. Ratio is executorAllocationRatio; 0 is unset.
	Minimum, Initial int
	Ratio            float64
	// The timeouts are in seconds, and infinite if they never expire.
	IdleTimeout, CacheTimeout, ShuffleTimeout float64
	// TracksShuffles is true if executors are kept for their shuffle files.
	TracksShuffles bool
	Ramp           scaling.Ramp
}

// Shuffle is what a log shows of where shuffle files are kept.
type Shuffle struct {
	// Service is nil unless the property for the external shuffle service is set.
	Service *bool
	// Remote is true if a remote shuffle service, such as Celeborn, holds them. MissingPlugin is then
	// the class that would tell Spark 3.5 so, unless it is set.
	Remote        bool
	MissingPlugin string
	// Written is true if the run wrote any.
	Written bool
}

// remoteShuffles are the plugins of remote shuffle services, by a part of the name of their shuffle manager.
var remoteShuffles = []struct{ manager, plugin string }{
	{".celeborn.", "org.apache.spark.shuffle.celeborn.CelebornShuffleDataIO"},
	{"RssShuffleManager", "org.apache.spark.shuffle.RssShuffleDataIo"},
}

func shuffleOf(e *model.Execution) Shuffle {
	s := Shuffle{Written: e.Tasks.ShuffleWriteBytes > 0}
	if value := e.Properties[KeyShuffleService]; value != "" {
		s.Service = new(strings.EqualFold(value, "true"))
	}
	for _, remote := range remoteShuffles {
		hasPlugin := e.Properties[KeyShufflePlugin] == remote.plugin
		if !hasPlugin && !strings.Contains(e.Properties["spark.shuffle.manager"], remote.manager) {
			continue
		}
		s.Remote = true
		if !hasPlugin {
			s.MissingPlugin = remote.plugin
		}
		break
	}
	return s
}

func allocatorOf(e *model.Execution, v *Log) Allocator {
	a := Allocator{
		Dynamic: e.Cluster.DynamicAllocation, Minimum: v.MinExecutors, Initial: max(v.InitialExecutors, v.Instances),
		IdleTimeout:    seconds(e.Properties[KeyIdleTimeout], 1, ExecutorIdleSeconds),
		CacheTimeout:   seconds(e.Properties[KeyCacheTimeout], 1, math.Inf(1)),
		ShuffleTimeout: seconds(e.Properties[KeyShuffleTimeout], 1e-3, math.Inf(1)),
		TracksShuffles: v.Version >= 3.04, Ramp: rampOf(e),
	}
	if ratio, err := strconv.ParseFloat(e.Properties["spark.dynamicAllocation.executorAllocationRatio"], 64); err == nil && ratio > 0 {
		a.Ratio = ratio
	}
	if value := e.Properties[KeyTracking]; value != "" {
		a.TracksShuffles = strings.EqualFold(value, "true") && v.Version >= 3
	}
	if service := v.Shuffle.Service; service != nil && *service {
		a.TracksShuffles = false
	}
	return a
}

func rampOf(e *model.Execution) scaling.Ramp {
	const batch, defaultBatchSize = "spark.kubernetes.allocation.batch.", 5
	var r scaling.Ramp
	r.FirstSeconds = seconds(e.Properties["spark.dynamicAllocation.schedulerBacklogTimeout"], 1, 1)
	r.SustainedSeconds = seconds(e.Properties["spark.dynamicAllocation.sustainedSchedulerBacklogTimeout"], 1, r.FirstSeconds)
	if e.Cluster.Manager == "kubernetes" {
		r.BatchSize = float64(cmp.Or(count(e, batch+"size"), defaultBatchSize))
		r.BatchSeconds = seconds(e.Properties[batch+"delay"], 1e-3, 1)
	}
	return r
}

var (
	timeValue = lazyregexp.New(`^(\d{1,19})(us|ms|s|m|min|h|d)?$`)
	timeUnits = map[string]float64{"us": 1e-6, "ms": 1e-3, "s": 1, "m": 60, "min": 60, "h": 3600, "d": 86400}
)

// seconds reads a time as Spark does, such as "10min". unit is that of a bare number, in seconds.
func seconds(value string, unit, unset float64) float64 {
	m := timeValue.FindStringSubmatch(strings.ToLower(value))
	if m == nil {
		return unset
	}
	n, _ := strconv.ParseFloat(m[1], 64) // it is all digits
	if m[2] != "" {
		unit = timeUnits[m[2]]
	}
	return n * unit
}
