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
//
// While the daemon loads its records, the live heap grows so fast that a close limit would make the time of the start
// quadratic in them. The heap may therefore double as long as isStarting is true.
func limitMemory(ctx context.Context, cgroupLimit func() (uint64, error), isStarting func() bool) {
	if debug.SetMemoryLimit(-1) != math.MaxInt64 || os.Getenv("GOMEMLIMIT") == "off" {
		return
	}
	defer debug.SetMemoryLimit(math.MaxInt64)
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	var ceiling int64
	var read time.Time
	for ctx.Err() == nil {
		if time.Since(read) >= cgroupInterval {
			ceiling, read = memoryCeiling(cgroupLimit), time.Now()
		}
		metrics.Read(live)
		growth := 1.25
		if isStarting() {
			growth = 2
		}
		wanted := max(softMemoryLimit, int64(growth*float64(live[0].Value.Uint64()))+runtimeOverhead)
		debug.SetMemoryLimit(min(wanted, ceiling))
		select {
		case <-ctx.Done():
		case <-time.After(time.Second):
		}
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
