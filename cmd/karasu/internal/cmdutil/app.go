package cmdutil

import (
	"context"
	"io"
	"time"

	"github.com/alecthomas/kong"

	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/client"
)

// Globals are the flags of every command.
type Globals struct {
	Home      string `help:"Configuration and data folder. Default: $KARASU_HOME, then the XDG folders." placeholder:"DIR" type:"path"`
	API       string `help:"URL of a daemon's TCP API, instead of the unix socket of the home." placeholder:"URL" env:"KARASU_API"`
	TokenFile string `help:"File with the token for --api. Default: $KARASU_TOKEN, then api.token of the home." placeholder:"FILE" type:"path" env:"KARASU_TOKEN_FILE"`
	CAFile    string `name:"ca-file" help:"PEM certificates to trust for --api. Default: those of the system." placeholder:"FILE" type:"path" env:"KARASU_CA_FILE"`
}

// App is what a command's Run method gets.
type App struct {
	Globals
	Ctx            context.Context
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Getenv         func(string) string
	Now            func() time.Time
	Parser         *kong.Kong
	// CreatesHome lets the command create a personal home when it first needs a daemon.
	CreatesHome bool
	// AwaitsStart makes the command wait for a daemon that is still starting.
	AwaitsStart bool
	// YieldsHome keeps a daemon that the command starts from taking over that of another host.
	YieldsHome bool
	// Level refuses a daemon that is too old. It is nil for a command that works with any daemon.
	Level *client.LevelCheck

	// usesHome is true once the command has chosen the home's own daemon.
	usesHome bool
}

// DaemonCommand is what starts the daemon of the home that this command was about, in any
// shell.
func (a *App) DaemonCommand() string {
	h, err := a.LocateHome()
	if err != nil || !a.namesHome() {
		return "karasu daemon"
	}
	return "karasu daemon --home " + terminal.ShellWord(h.ConfigDir)
}
