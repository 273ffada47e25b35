package admin

import (
	"context"
	"time"

	"github.com/karasu-project/karasu/cmd/karasu/internal/ondemand"
	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/config"
)

// lifetime is all that differs between a daemon in the foreground and one that a command has started.
type lifetime interface {
	// holdCommands keeps commands from starting another daemon until release is called.
	holdCommands(ctx context.Context) (release func(), err error)
	// enter is called once the node holds the home, and leave once it has released it.
	enter() error
	leave()
	// await returns when the node should stop, which is at the latest when the context ends.
	await(ctx context.Context, app *node.App) (reason string)
}

// foreground runs until it is stopped.
type foreground struct{ home ondemand.Home }

func (f foreground) holdCommands(ctx context.Context) (func(), error) {
	return f.home.HoldCommands(ctx)
}

func (foreground) enter() error { return nil }
func (foreground) leave()       {}

func (foreground) await(ctx context.Context, _ *node.App) string {
	<-ctx.Done()
	return "asked to stop"
}

// whileNeeded runs until it is idle or dismissed.
type whileNeeded struct {
	home     ondemand.Home
	stamp    string
	settings config.Config
}

func (whileNeeded) holdCommands(context.Context) (func(), error) {
	return ondemand.ReleaseCommands, nil
}

func (w whileNeeded) enter() error { return w.home.Enter(w.stamp) }
func (w whileNeeded) leave()       { w.home.Leave() }

func (w whileNeeded) await(ctx context.Context, app *node.App) string {
	reason := w.home.AwaitExit(ctx, func() bool {
		return !w.settings.IsPersonalHub() && app.IdleFor() >= time.Duration(w.settings.Daemon.IdleExit)
	})
	app.Drain(ctx)
	return reason
}
