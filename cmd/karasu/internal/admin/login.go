package admin

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"os"
	"strings"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// LoginCmd is the command karasu login.
type LoginCmd struct {
	URL         string `arg:"" name:"url" help:"Address of the daemon's TCP API."`
	Fingerprint string `help:"Trust the daemon's own certificate, which has this fingerprint." placeholder:"HASH"`
}

// Help implements kong's interface for examples.
func (LoginCmd) Help() string {
	return `karasu token create prints this command. It asks for the token, unless that is in --token-file or
on standard input, and saves it with the address and the certificate in your configuration folder.
Later commands and the Python client then use that daemon, unless --api or KARASU_API names another.

Example:

  karasu login https://karasu.example.org:7747 --token-file ada.token`
}

// Run checks the certificate and the token, and then saves them.
func (c LoginCmd) Run(a *cmdutil.App) error {
	login := cmdutil.Login{URL: strings.TrimRight(c.URL, "/")}
	if err := client.CheckURL(login.URL); err != nil {
		return cmdutil.Usagef("the address %w", err)
	}
	home, err := a.LocateHome()
	if err != nil {
		return err
	}
	if login.CA, err = c.trusted(a); err != nil {
		return err
	}
	if login.Token, err = a.AskToken(); err != nil {
		return err
	}
	if login.Token == "" {
		return cmdutil.Usagef("the token is missing; type it at the prompt, or pass --token-file FILE")
	}
	status, err := statusWith(a, login)
	if err != nil {
		return err
	}
	if err := cmdutil.SaveLogin(home, login); err != nil {
		return fmt.Errorf("saving the login: %w", err)
	}
	if home.HasIdentity() {
		a.Note("commands no longer use your own home, until you run: karasu logout")
	}
	if stated := strings.TrimRight(a.API, "/"); stated != "" && stated != login.URL {
		a.Note("warning: KARASU_API names %s, so unset it to use this login", stated)
	}
	_, err = fmt.Fprintf(a.Screen(), "Logged in to %s as %s.\n", report.Clean(cmp.Or(status.GetOrganisation(), login.URL)), report.Clean(status.GetToken()))
	return err
}

// trusted returns the PEM certificates by which the daemon is verified; none stands for those of the system.
func (c LoginCmd) trusted(a *cmdutil.App) ([]byte, error) {
	switch {
	case c.Fingerprint != "" && !strings.HasPrefix(c.URL, "https://"):
		return nil, cmdutil.Usagef("--fingerprint needs an address that starts with https://")
	case c.Fingerprint != "":
		return client.FetchCertificate(a.Ctx, c.URL, strings.ToLower(c.Fingerprint))
	case a.CAFile != "":
		return os.ReadFile(a.CAFile)
	}
	return nil, nil
}

func statusWith(a *cmdutil.App, login cmdutil.Login) (*karasuv1.StatusResponse, error) {
	o := client.Options{Token: login.Token}
	if login.CA != nil {
		if o.RootCAs = x509.NewCertPool(); !o.RootCAs.AppendCertsFromPEM(login.CA) {
			return nil, cmdutil.Usagef("--ca-file: %s contains no PEM certificate", a.CAFile)
		}
	}
	daemon := client.Service(client.TCP(login.URL, o), karasuv1connect.NewKarasuServiceClient)
	res, err := daemon.Status(a.Ctx, connect.NewRequest(&karasuv1.StatusRequest{}))
	if err != nil {
		return nil, err
	}
	return res.Msg, nil
}

// LogoutCmd is the command karasu logout.
type LogoutCmd struct{}

// Help implements kong's interface for examples.
func (LogoutCmd) Help() string {
	return `Deletes what karasu login has saved. The token stays valid until the daemon's operator revokes it.

Example:

  karasu logout`
}

// Run deletes the login.
func (LogoutCmd) Run(a *cmdutil.App) error {
	home, err := a.LocateHome()
	if err != nil {
		return err
	}
	result := "You were not logged in."
	if url := cmdutil.LoggedInAt(home); url != "" {
		result = "Logged out of " + report.Clean(url) + "."
	}
	if err := cmdutil.ForgetLogin(home); err != nil {
		return fmt.Errorf("deleting the login: %w", err)
	}
	_, err = fmt.Fprintln(a.Screen(), result)
	return err
}
