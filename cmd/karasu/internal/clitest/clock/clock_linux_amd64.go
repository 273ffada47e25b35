package clock

import (
	"os"
	"strconv"
	_ "unsafe" // for go:linkname
)

// runtimeClock is the address of the clock_gettime that Go's runtime calls. Go does not use the C library, so
// libfaketime cannot replace it.
//
//go:linkname runtimeClock runtime.vdsoClockgettimeSym
var runtimeClock uintptr

// The assembly reads these.
var (
	systemClock  uintptr //nolint:unused // see above
	shiftSeconds int64   //nolint:unused // see above
)

// shiftedClock returns the address of a clock_gettime that adds shiftSeconds to the date.
func shiftedClock() uintptr

func init() {
	shift := os.Getenv("KARASU_TEST_CLOCK_SHIFT")
	if shift == "" {
		return
	}
	seconds, err := strconv.ParseInt(shift, 10, 64)
	if err != nil || runtimeClock == 0 {
		panic("the clock cannot be shifted by " + shift)
	}
	shiftSeconds, systemClock = seconds, runtimeClock
	runtimeClock = shiftedClock()
}
