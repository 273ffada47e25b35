package clitest

import "time"

// Poll reports whether ok became true within [Patience]. The pauses grow with the time that has
// passed, because a check often starts a process, which slows down the daemon that it waits for.
func Poll(ok func() bool) bool {
	const shortestPause, longestPause = 50 * time.Millisecond, time.Second
	start := time.Now()
	for !ok() {
		waited := time.Since(start)
		if waited > Patience {
			return false
		}
		time.Sleep(min(shortestPause+waited/2, longestPause))
	}
	return true
}
