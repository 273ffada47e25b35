package admin

import (
	"context"
	"math"
	"runtime"
	"runtime/debug"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

func TestLimitMemory(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(math.MaxInt64))
	t.Setenv("GOMEMLIMIT", "")
	synctest.Test(t, func(t *testing.T) {
		expect := func(when string, low, high int64) {
			t.Helper()
			runtime.GC()
			time.Sleep(2 * time.Second)
			if got := debug.SetMemoryLimit(-1); got < low || got > high {
				t.Errorf("%s: the limit is %d, want %d to %d", when, got, low, high)
			}
		}
		var cgroup atomic.Uint64
		cgroupLimit := func() (uint64, error) {
			if cgroup.Load() == 0 {
				return 0, memlimit.ErrNoLimit
			}
			return cgroup.Load(), nil
		}
		ctx, cancel := context.WithCancel(t.Context())
		var isStarting atomic.Bool
		isStarting.Store(true)
		go limitMemory(ctx, cgroupLimit, isStarting.Load)
		expect("starting", math.MaxInt64, math.MaxInt64)
		isStarting.Store(false)
		expect("small heap", softMemoryLimit, softMemoryLimit)
		live := make([]byte, softMemoryLimit)
		expect("large heap", softMemoryLimit*5/4, softMemoryLimit*2)
		runtime.KeepAlive(live)
		expect("small again", softMemoryLimit, softMemoryLimit)
		cgroup.Store(250 << 20)
		time.Sleep(cgroupInterval)
		expect("small cgroup", 200<<20, 200<<20)
		cgroup.Store(4 << 30)
		time.Sleep(cgroupInterval)
		expect("large cgroup", softMemoryLimit, softMemoryLimit)
		cancel()
		expect("stopped", math.MaxInt64, math.MaxInt64)
		debug.SetMemoryLimit(1 << 40)
		go limitMemory(t.Context(), cgroupLimit, func() bool { return false })
		expect("GOMEMLIMIT", 1<<40, 1<<40)
		debug.SetMemoryLimit(math.MaxInt64)
		t.Setenv("GOMEMLIMIT", "off")
		go limitMemory(t.Context(), cgroupLimit, func() bool { return false })
		expect("GOMEMLIMIT=off", math.MaxInt64, math.MaxInt64)
	})
}
