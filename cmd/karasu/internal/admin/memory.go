package admin

import (
	"context"
	"math"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

const (
	// softMemoryLimit is where the garbage collector stops letting the heap double.
	softMemoryLimit = 420 << 20
	// runtimeOverhead allows for stacks and metadata, which count towards the limit.
	runtimeOverhead = 48 << 20
	// cgroupShare is the part of a cgroup's limit that Go may use. The rest is for the program's code
	// and the databases' mapped files.
	cgroupShare = 0.8
	// cgroupInterval is the time between two readings of that limit, which can change in a running pod.
	cgroupInterval = time.Minute
)

// limitMemory keeps a soft memory limit until the context ends, unless GOMEMLIMIT sets one.
// The limit follows a larger live heap: a fixed one would make the collector run constantly.
// It always stays below the cgroup's limit, if that can be read.
func limitMemory(ctx context.Context, cgroupLimit func() (uint64, error), isStarting func() bool) {
	if debug.SetMemoryLimit(-1) != math.MaxInt64 || os.Getenv("GOMEMLIMIT") == "off" {
		return
	}
	defer debug.SetMemoryLimit(math.MaxInt64)
	var ceiling int64
	var read time.Time
	wasStarting := false
	for ctx.Err() == nil {
		if time.Since(read) >= cgroupInterval {
			ceiling, read = memoryCeiling(cgroupLimit), time.Now()
		}
		starting := isStarting()
		if wasStarting && !starting {
			collectAfterStart()
		}
		debug.SetMemoryLimit(min(wantedLimit(starting), ceiling))
		wasStarting = starting
		select {
		case <-ctx.Done():
		case <-time.After(time.Second):
		}
	}
}

// wantedLimit leaves the heap a quarter of its live size to grow in. A limit that the collector cannot reach would make
// it run constantly, so that is added to the gaps between live objects and to the collector's own metadata, which are
// large in a hub. A daemon that is loading its records outgrows any such limit between two readings, and so has none.
func wantedLimit(isStarting bool) int64 {
	if isStarting {
		return math.MaxInt64
	}
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/unused:bytes"}, {Name: "/memory/classes/metadata/other:bytes"}}
	metrics.Read(samples)
	live, gaps, metadata := samples[0].Value.Uint64(), samples[1].Value.Uint64(), samples[2].Value.Uint64()
	return max(softMemoryLimit, int64(1.25*float64(live)+float64(gaps+metadata))+runtimeOverhead)
}

// collectAfterStart frees the garbage of a large start. The next limit is then based on the true size of the live heap,
// and the first request does not pay for a collection.
func collectAfterStart() {
	heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	if metrics.Read(heap); heap[0].Value.Uint64() > softMemoryLimit {
		debug.FreeOSMemory()
	}
}

// memoryCeiling returns the maximum soft limit in bytes.
func memoryCeiling(cgroupLimit func() (uint64, error)) int64 {
	limit, err := cgroupLimit()
	if err != nil { // there is no cgroup, or it has no limit
		return math.MaxInt64
	}
	return int64(cgroupShare * float64(min(limit, math.MaxInt64)))
}
