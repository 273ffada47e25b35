package watchdog

import (
	"context"
	"time"
)

// gather waits for changes that come close together.
const gather = 100 * time.Millisecond

// OnChange calls pass at once, after each burst of changes and at every interval, until the context ends.
func OnChange(ctx context.Context, changed <-chan struct{}, interval time.Duration, pass func()) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		pass()
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		case <-changed:
			select {
			case <-ctx.Done():
				return
			case <-time.After(gather):
			}
		}
	}
}
