package e2e

import (
	"fmt"
	"time"
)

// imitateXZ is what the test binary does under the name xz. It scales perfectly whatever the machine's load, and
// takes long enough on one thread not to pass for a command that only submits a job.
func imitateXZ(args []string) {
	threads := 1
	for _, arg := range args {
		_, _ = fmt.Sscanf(arg, "-T%d", &threads) // other arguments do not match
	}
	time.Sleep(21 * time.Second / time.Duration(threads))
}
