package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"github.com/karasu-project/karasu/node/config/lease"
	"github.com/karasu-project/karasu/store/private"
)

// leaseHome must succeed before anything in the data folder is opened.
func (a *App) leaseHome(ctx context.Context) (*lease.Lease, error) {
	if err := os.MkdirAll(a.home.DataDir, 0o700); err != nil {
		return nil, fmt.Errorf("create the data folder: %w", err)
	}
	l, err := lease.Acquire(ctx, a.home.DataDir, lease.Options{
		Waiting: func(host string, atMost time.Duration) {
			a.logger.InfoContext(ctx, "checking whether the home's previous daemon still runs", "host", host, "at_most", atMost.String())
		},
		Failed: func(err error) {
			a.logger.ErrorContext(ctx, "cannot renew the lease on the home", "error", err)
			if errors.Is(err, lease.ErrLost) && a.options.Evicted != nil {
				a.options.Evicted()
			}
		},
	})
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return nil, fmt.Errorf("%w: %w; free some space", private.ErrDiskFull, err)
	}
	return l, err
}
