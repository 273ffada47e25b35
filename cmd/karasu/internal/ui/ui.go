// Package ui implements the ui command.
package ui

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"runtime"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/api/doctor"
	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/web"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// Flags are those of every command that serves the web interface.
type Flags struct {
	Port   uint16 `help:"Serve the web interface on this port of 127.0.0.1. Default: any free port." placeholder:"PORT"`
	NoOpen bool   `help:"Print the login link without opening a browser."`
}

// Cmd is the ui command.
type Cmd struct{ Flags }

// Help implements kong's interface for examples.
func (Cmd) Help() string {
	return `Serves the daemon's pages on loopback until interrupted. Keep the login link private: it
shows your jobs and can change their tuning and sharing.

Examples:

  karasu ui
  karasu ui --port 7748 --no-open`
}

// Run serves the pages of the daemon.
func (c Cmd) Run(a *cmdutil.App) error {
	conn, err := a.Conn()
	if err != nil {
		return err
	}
	if _, err := client.Service(conn, karasuv1connect.NewKarasuServiceClient).Status(a.Ctx, connect.NewRequest(&karasuv1.StatusRequest{})); err != nil {
		a.Note("for a report without a daemon, run: karasu analyze PATH --html report.html")
		return err
	}
	daemon := web.Daemon{Conn: conn}
	if home, err := a.LocateHome(); err == nil && a.API == "" {
		daemon.CheckHome = func(ctx context.Context) []*karasuv1.Check { return doctor.CheckHome(ctx, home) }
	}
	return c.Serve(a, daemon)
}

// Serve prints and opens the login link, and serves until the command is interrupted.
func (f Flags) Serve(a *cmdutil.App, daemons ...web.Daemon) error {
	server, err := web.Listen(a.Ctx, f.Port, daemons...)
	if err != nil {
		return fmt.Errorf("%w; choose another --port", err)
	}
	if err := a.Print(func(w *bytes.Buffer) { fmt.Fprintf(w, "Open %s\nPress Ctrl+C to stop.\n", server.LoginURL()) }); err != nil {
		return err
	}
	if !f.NoOpen {
		go func() {
			if err := openBrowser(a, server.OneTimeURL()); err != nil {
				a.Note("cannot open a browser (%v); use the link above", err)
			}
		}()
	}
	return server.Serve(a.Ctx)
}

// openBrowser does nothing on a machine without a display.
func openBrowser(a *cmdutil.App, url string) error {
	command := []string{"xdg-open", url}
	switch {
	case runtime.GOOS == "darwin":
		command = []string{"open", url}
	case runtime.GOOS == "windows":
		command = []string{"rundll32", "url.dll,FileProtocolHandler", url}
	case a.Getenv("DISPLAY") == "" && a.Getenv("WAYLAND_DISPLAY") == "":
		return nil
	}
	return exec.CommandContext(context.WithoutCancel(a.Ctx), command[0], command[1:]...).Run() //nolint:gosec // a fixed program and our own URL
}
