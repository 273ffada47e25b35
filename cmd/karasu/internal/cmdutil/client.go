package cmdutil

import (
	"cmp"
	"context"
	"crypto/x509"
	"os"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/ondemand"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/config"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

const (
	// RequestTimeout bounds an ordinary request.
	RequestTimeout = client.DefaultTimeout
	// StartTimeout is how long a job waits for a daemon that is started on demand, before it runs without.
	// It covers the 33 seconds after which a daemon takes over the home of one that was killed on another host.
	StartTimeout = 45 * time.Second
	// BackupTimeout bounds a backup: 100 GB at 10 MB/s take 3 hours.
	BackupTimeout = 12 * time.Hour
)

// Service returns a client of one of the daemon's services.
func Service[T any](a *App, construct client.Constructor[T]) (service T, err error) {
	conn, err := a.Conn()
	if err != nil {
		return service, err
	}
	return client.Service(conn, construct), nil
}

// Daemon is the client of the daemon's main service.
type Daemon = karasuv1connect.KarasuServiceClient

// Call sends one request to a method of the main service, such as Daemon.Status.
func Call[Req, Res any](a *App, method func(Daemon, context.Context, *connect.Request[Req]) (*connect.Response[Res], error), req *Req) (*Res, error) {
	daemon, err := a.Client()
	if err != nil {
		return nil, err
	}
	res, err := method(daemon, a.Ctx, connect.NewRequest(req))
	if err != nil {
		return nil, err
	}
	return res.Msg, nil
}

// Client returns a client of the daemon's main service.
func (a *App) Client() (karasuv1connect.KarasuServiceClient, error) {
	return Service(a, karasuv1connect.NewKarasuServiceClient)
}

// UnixClient returns a client of the home's socket whose requests may take so long.
func (a *App) UnixClient(timeout time.Duration) (karasuv1connect.KarasuServiceClient, error) {
	conn, err := a.unixConn(timeout)
	if err != nil {
		return nil, err
	}
	return client.Service(conn, karasuv1connect.NewKarasuServiceClient), nil
}

func (a *App) unixConn(timeout time.Duration) (*client.Conn, error) {
	h, err := a.LocateHome()
	if err != nil {
		return nil, err
	}
	o := client.Options{Timeout: timeout, StartCommand: a.DaemonCommand(), Level: a.Level}
	if a.namesHome() && !h.HasIdentity() { // karasu daemon would fail
		o.StartCommand = "karasu init --personal --home " + terminal.ShellWord(h.ConfigDir)
	}
	a.usesHome = true
	a.awaitStart(ondemand.Home{Home: h})
	if reason := cmp.Or(h.CheckHistory(), h.CheckOwner(), a.checkNotSiteUser(h), a.checkHasHome(h)); reason != nil {
		return runningOnly(h, reason, o), nil
	}
	if personal := (ondemand.Home{Home: h, Yields: a.YieldsHome}); personal.Enabled() {
		return a.onDemandConn(personal, o), nil
	}
	return client.Unix(h.Socket(), o), nil
}

// Conn returns the connection to the daemon: --api, else the home's socket.
func (a *App) Conn() (*client.Conn, error) {
	if a.API == "" {
		if err := a.createHome(); err != nil {
			return nil, err
		}
		return a.unixConn(RequestTimeout)
	}
	if err := client.CheckURL(a.API); err != nil {
		return nil, Usagef("--api %w", err)
	}
	token, err := a.token()
	if err != nil {
		return nil, err
	}
	o := client.Options{Token: strings.TrimSpace(token), Level: a.Level}
	if a.CAFile != "" {
		pem, err := os.ReadFile(a.CAFile)
		if err != nil {
			return nil, Usagef("--ca-file: %w", err)
		}
		if o.RootCAs = x509.NewCertPool(); !o.RootCAs.AppendCertsFromPEM(pem) {
			return nil, Usagef("--ca-file: %s contains no PEM certificate", a.CAFile)
		}
	}
	return client.TCP(a.API, o), nil
}

func (a *App) token() (string, error) {
	path := a.TokenFile
	if path == "" {
		if token := a.Getenv("KARASU_TOKEN"); token != "" {
			return token, nil
		}
		h, err := a.LocateHome()
		if err != nil {
			return "", Usagef("--api needs a token; set KARASU_TOKEN or pass --token-file")
		}
		path = h.TokenFile()
	}
	token, err := os.ReadFile(path)
	if err != nil {
		return "", Usagef("the token for --api cannot be read (%v); specify its file with --token-file", err)
	}
	return string(token), nil
}

// StreamError is the error of a stream in the words of one of a single answer.
func (a *App) StreamError(err error) error {
	if conn, cerr := a.unixConn(RequestTimeout); cerr == nil {
		return conn.Explain(err)
	}
	return err
}

// NoteHold warns that peers do not receive a change yet if sharing is on hold or has not begun, and reports whether it did.
func (a *App) NoteHold() bool {
	if a.Unnamed() {
		a.Note(config.UnnamedNotice)
		return true
	}
	status, _ := Call(a, Daemon.Status, &karasuv1.StatusRequest{}) // the change itself has succeeded
	if status.GetSharingHeld() {
		a.Note("sharing is paused after a restore or a lost history; peers receive changes only after: karasu share resume")
	}
	return status.GetSharingHeld()
}
