package e2e

import (
	"fmt"
	"sync"
	"time"
)

// imitateXZ is what the test binary does under the name xz. It scales perfectly whatever the machine's load, and
// keeps its threads busy, so as not to pass for a command that works elsewhere.
func imitateXZ(args []string) {
	threads := 1
	for _, arg := range args {
		_, _ = fmt.Sscanf(arg, "-T%d", &threads) // other arguments do not match
	}
	end := time.Now().Add(11 * time.Second / time.Duration(threads))
	var workers sync.WaitGroup
	for range threads {
		workers.Go(func() {
			for time.Now().Before(end) {
				continue
			}
		})
	}
	workers.Wait()
}
