package client

import (
	"context"
	"fmt"
	"sync/atomic"

	"connectrpc.com/connect"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/wire"
)

// OldDaemonError means that a daemon answers, but lacks what this release needs. It is not an [UnreachableError],
// because the daemon still holds its home.
type OldDaemonError struct {
	// Daemon and Own are the two releases, as their versions name them.
	Daemon, Own string
}

func (e *OldDaemonError) Error() string {
	return fmt.Sprintf("the daemon's release, %s, is too old for the commands of %s; whoever operates the daemon must upgrade and restart it", e.Daemon, e.Own)
}

// LevelCheck keeps requests from a daemon whose API level is below [wire.APILevel]. Connections to one daemon
// share it, so that only the first request waits for an answer to Status. A refusal is not remembered, because
// the daemon may be upgraded while a job runs. It is safe for concurrent use.
type LevelCheck struct {
	// Release is the version of this program.
	Release string

	passed atomic.Bool
}

// Judge returns an [OldDaemonError] if a daemon's status has too low a level.
func (l *LevelCheck) Judge(status *karasuv1.StatusResponse) error {
	if status.GetApiLevel() < wire.APILevel {
		return &OldDaemonError{Daemon: status.GetVersion(), Own: l.Release}
	}
	return nil
}

// checkLevel applies [Options.Level].
func (c *Conn) checkLevel(ctx context.Context) error {
	level := c.options.Level
	if level == nil || level.passed.Load() {
		return nil
	}
	unchecked := *c
	unchecked.options.Level = nil
	status, err := Service(&unchecked, karasuv1connect.NewKarasuServiceClient).Status(ctx, connect.NewRequest(&karasuv1.StatusRequest{}))
	if err != nil {
		return err
	}
	if err := level.Judge(status.Msg); err != nil {
		return err
	}
	level.passed.Store(true)
	return nil
}
