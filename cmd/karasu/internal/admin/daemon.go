package admin

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/ondemand"
	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/base/listener"
	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/config/lease"
	"github.com/karasu-project/karasu/node/web"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// stopTimeout bounds how long a stopping daemon waits for running requests.
const stopTimeout = 20 * time.Second

// DaemonCmd runs the node in the foreground.
type DaemonCmd struct {
	LogLevel  *slog.Level       `help:"Log at this level: DEBUG, INFO, WARN or ERROR. Default: log.level in config.toml." placeholder:"LEVEL"`
	LogFormat *config.LogFormat `help:"Log as text or json. Default: log.format in config.toml." placeholder:"FORMAT"`
	Stop      bool              `help:"Stop the daemon that a command has started for a personal home, and start none." xor:"action"`
	Start     bool              `help:"Start a personal home's daemon in the background, unless it runs here or on another host." xor:"action"`
	Yields    bool              `help:"Leave the home to a daemon that is running." hidden:""`
	OnDemand  bool              `help:"Run for the command that started this daemon, and exit when idle." hidden:""`
}

// Help implements kong's interface for examples.
func (DaemonCmd) Help() string {
	return `Logs to standard error. SIGTERM, SIGHUP or Ctrl-C stops it cleanly; a second SIGTERM or Ctrl-C
stops it immediately. A home from an earlier version is migrated on start.

A personal home does not need this command. There, it takes over from the daemon that other
commands start, and does not exit when idle.

Exits with code 5 if the home is missing, misconfigured or corrupt.

Example:

  karasu daemon --log-level DEBUG`
}

// Run starts the node and waits for the end of the context.
func (c DaemonCmd) Run(a *cmdutil.App) error {
	keepPrivate()
	h, err := a.LocateHome()
	if err != nil {
		return err
	}
	home := ondemand.Home{Home: h}
	if c.Stop {
		return stopOnDemand(a, home)
	}
	if c.Start {
		return startOnDemand(a, home)
	}
	go limitMemory(a.Ctx, memlimit.FromCgroup, func() bool {
		_, isStarting := home.Starting()
		return isStarting
	})
	defer stopOnHangup(a)()
	if c.OnDemand {
		if err := ondemand.CloseInherited(); err != nil {
			a.Note("the daemon may hold files of the command that started it: %v", err)
		}
	}
	stamp := home.Stamp()
	cfg, err := config.Load(h)
	if err != nil {
		return &cmdutil.BadHomeError{Err: err}
	}
	if _, err := h.Signer(); err != nil {
		return &cmdutil.BadHomeError{Err: err}
	}
	if c.OnDemand { // the next request restarts it
		return c.runNode(a, home.Served(), &cfg, whileNeeded{home, stamp, cfg})
	}
	return c.serve(a, h, cfg)
}

// stopOnHangup makes SIGHUP end the command's context, unless nohup has turned it off. It never counts as a
// second request to stop, because a logout sends it right after SIGTERM.
func stopOnHangup(a *cmdutil.App) (release func()) {
	if signal.Ignored(syscall.SIGHUP) {
		return func() {}
	}
	a.Ctx, release = signal.NotifyContext(a.Ctx, syscall.SIGHUP)
	return release
}

// startOnDemand serves the Python client, which may run on any host that shares the home.
func startOnDemand(a *cmdutil.App, home ondemand.Home) error {
	if a.API != "" || !home.Enabled() {
		return cmdutil.Usagef("only a personal home's daemon starts on demand; run karasu daemon, or create such a home with karasu init --personal")
	}
	a.YieldsHome = true
	_, err := cmdutil.Call(a, cmdutil.Daemon.Status, &karasuv1.StatusRequest{})
	return err
}

func stopOnDemand(a *cmdutil.App, home ondemand.Home) error {
	if a.API != "" || !home.Enabled() {
		return cmdutil.Usagef("--stop is for a personal home; stop any other daemon with SIGTERM or its service manager")
	}
	stopped, err := home.Stop(a.Ctx)
	if err != nil {
		return err
	}
	result := "No daemon that a command has started is running."
	if stopped {
		result = "Stopped the daemon. The next command that needs it, such as karasu status, starts it again."
		if settings, _ := a.LocalConfig(); settings.IsPersonalHub() {
			result += " Until then, members cannot reach it, and invitations do not work."
		}
	}
	_, err = fmt.Fprintln(a.Screen(), result)
	return err
}

// serve runs the node, and restarts it after a circle was founded or joined.
func (c DaemonCmd) serve(a *cmdutil.App, h config.Home, cfg config.Config) error {
	for {
		if err := c.runNode(a, h, &cfg, foreground{ondemand.Home{Home: h}}); err != nil || a.Ctx.Err() != nil {
			return err
		}
	}
}

// runNode returns when its lifetime or the context ends, even during the start, or when the node asks for a
// restart; config is then the one to restart with.
func (c DaemonCmd) runNode(a *cmdutil.App, h config.Home, cfg *config.Config, life lifetime) error {
	serving, endServing := context.WithCancel(a.Ctx)
	defer endServing()
	restart := make(chan config.Config, 1)
	logger := c.logger(a, cfg.Log)
	stopped := func(err error) bool { return a.Ctx.Err() != nil && errors.Is(err, context.Canceled) }
	start := ondemand.Home{Home: h}.AnnounceStart()
	defer start.End()
	options := node.Options{
		Version: version(), Logger: logger, Loading: start.Loading, Migrating: cmdutil.Progress(a, "migrating"), OnDemand: c.OnDemand,
		Restart: func(next config.Config) {
			restart <- next
			endServing()
		},
		Evicted: func() { os.Exit(cmdutil.ExitFailed) },
	}
	// After a failure, the end of the process releases the commands, which then find the reason in the log.
	releaseCommands, err := life.holdCommands(a.Ctx)
	var app *node.App
	if err == nil {
		err = ondemand.Home{Home: h, Yields: c.Yields}.TakeOver(a.Ctx, func() (err error) {
			app, err = node.New(a.Ctx, h, *cfg, options)
			return err
		})
	}
	switch {
	case errors.As(err, new(*lease.HeldError)):
		return err
	case errors.Is(err, private.ErrInUse):
		return fmt.Errorf("%w; is a daemon already running in this home?", err)
	case errors.Is(err, config.ErrConfig), errors.Is(err, private.ErrCorrupt), errors.Is(err, private.ErrFormat):
		return &cmdutil.BadHomeError{Err: err}
	case stopped(err):
		return nil
	case err != nil:
		return err
	}
	if err := life.enter(); err != nil {
		return errors.Join(err, c.stop(app))
	}
	defer life.leave()
	if err = app.Start(a.Ctx); err == nil && cfg.Web.Listen != "" {
		var page *listener.HTTP
		if page, err = web.NewShared(h, cfg.Web, web.Daemon{Conn: client.Unix(h.Socket(), client.Options{})}, logger.With("component", "web")); err == nil {
			defer func() { _ = page.Server.Close() }() // the node has stopped by then
			err = page.Start(a.Ctx)
		}
	}
	start.End()
	switch {
	case err == nil:
		logger.InfoContext(a.Ctx, "ready", "organisation", cfg.Organisation, "peer", app.Network().ID().String(), "socket", h.Socket(), "version", version())
	case !stopped(err):
		return errors.Join(fmt.Errorf("start: %w", err), c.stop(app))
	}
	releaseCommands()
	reason := life.await(serving, app)
	select {
	case *cfg = <-restart:
		logger.Info("restarting", "circle", cfg.Circle.Name)
	default:
		logger.Info("stopping", "reason", reason)
	}
	if err := c.stop(app); err != nil {
		return fmt.Errorf("stop: %w", err)
	}
	logger.Info("stopped")
	return nil
}

// stop shuts down first and cancels afterwards: running requests may end.
func (DaemonCmd) stop(app *node.App) error {
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	return app.Stop(ctx)
}

func (c DaemonCmd) logger(a *cmdutil.App, cfg config.LogConfig) *slog.Logger {
	if c.LogLevel != nil {
		cfg.Level = *c.LogLevel
	}
	if c.LogFormat != nil {
		cfg.Format = *c.LogFormat
	}
	options := &slog.HandlerOptions{Level: cfg.Level}
	if cfg.Format == config.LogJSON {
		return slog.New(slog.NewJSONHandler(a.Stderr, options))
	}
	return slog.New(slog.NewTextHandler(a.Stderr, options))
}
