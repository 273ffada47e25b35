package admin

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// TokenCmd manages the tokens of the TCP API.
type TokenCmd struct {
	Create tokenCreateCmd `cmd:"" help:"Create a token and print it once."`
	List   tokenListCmd   `cmd:"" help:"List tokens and their scopes."`
	Revoke tokenRevokeCmd `cmd:"" help:"Revoke a token immediately."`

	Certificate tokenCertificateCmd `cmd:"" help:"Print the daemon's own certificate, for clients that do not log in."`
}

type tokenCreateCmd struct {
	Name  string        `arg:"" help:"Name of the token in lists and logs."`
	Scope []string      `required:"" help:"Grant these scopes: report, read or admin, separated by commas; or only user." words:"report,read,admin,user" placeholder:"SCOPE"`
	Valid time.Duration `help:"Expire after this time, such as 90d. Default: never." placeholder:"TIME"`
	Yes   bool          `short:"y" help:"Create it without asking, even if it will cross the network in clear text."`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (tokenCreateCmd) Help() string {
	return `Standard error has the command with which the token's holder logs in. The first token with the
scope user enables the TCP API, on port 7747 and with TLS. If the API serves plain HTTP beyond
loopback, and api.url has no HTTPS address, the command asks first.

Scopes:

  report  submit results and get a job's next configuration; cannot list or export runs
  read    run all queries, including exports of raw runs
  admin   do everything except backups, like api.token in the home
  user    search, import and run the jobs of the user NAME, and no others

Example:

  (umask 077; karasu token create jobs --scope report > jobs.token)`
}

// Run creates a token.
func (c tokenCreateCmd) Run(a *cmdutil.App) error {
	service, err := cmdutil.Service(a, karasuv1connect.NewTokenServiceClient)
	if err != nil {
		return err
	}
	if err := c.confirmClearText(a, service); err != nil {
		return err
	}
	res, err := service.CreateToken(a.Ctx, connect.NewRequest(&karasuv1.CreateTokenRequest{
		Name: c.Name, Scopes: c.Scope, ValidSeconds: int64(math.Ceil(c.Valid.Seconds())),
	}))
	if err != nil {
		return err
	}
	if err := c.Show(a, res.Msg, func(w *bytes.Buffer) { fmt.Fprintln(w, res.Msg.GetSecret()) }); err != nil {
		return err
	}
	if res.Msg.GetEnabledApi() {
		a.Note("the daemon now serves the TCP API, as api.tcp in config.toml states")
	}
	if endpoint := res.Msg.GetEndpoint(); endpoint != nil && !c.JSON {
		a.Note("give %s the token and this command, which asks for it:", c.Name)
		_, _ = fmt.Fprintln(a.Stderr, " ", loginCommand(endpoint)) // never wrapped, so that it can be copied
	}
	return nil
}

// confirmClearText asks before it lets a token be created that anyone on the network could read.
func (c tokenCreateCmd) confirmClearText(a *cmdutil.App, service karasuv1connect.TokenServiceClient) error {
	if c.Yes {
		return nil
	}
	served, err := service.ListTokens(a.Ctx, connect.NewRequest(&karasuv1.ListTokensRequest{}))
	if err != nil {
		return err
	}
	// The daemon knows what it serves now, and config.toml what it will serve once it is enabled or restarted.
	settings, _ := a.LocalConfig()
	if slices.Contains(c.Scope, string(api.ScopeUser)) {
		settings.API.TCP = cmp.Or(settings.API.TCP, config.SiteAPIAddress)
	}
	if !config.IsClearText(served.Msg.GetEndpoint().GetUrl()) && !settings.API.ExposesTokens() {
		return nil
	}
	a.Note("the API serves plain HTTP, so anyone on the network could read this token. To switch to TLS, set plain_http = false under [api] " +
		"and restart the daemon; existing clients then need the steps under \"Switch the API to TLS\" in the manual. If a proxy provides TLS, set api.url to its https address")
	if !a.Confirm("Create the token anyway?") {
		return errors.New("no token was created; add --yes to create it without a prompt")
	}
	return nil
}

// loginCommand omits the token, because other users of a machine can see a command's arguments.
func loginCommand(e *karasuv1.ApiEndpoint) string {
	command := "karasu login " + terminal.ShellWord(report.Clean(e.GetUrl()))
	if e.GetFingerprint() != "" {
		command += " --fingerprint " + terminal.ShellWord(report.Clean(e.GetFingerprint()))
	}
	return command
}

type tokenCertificateCmd struct{ cmdutil.JSONFlag }

// Help implements kong's interface for examples.
func (tokenCertificateCmd) Help() string {
	return `The certificate is public. Name its file in KARASU_CA_FILE, or in curl's --cacert. --json adds the
address and the fingerprint.

Example:

  karasu token certificate > ca.pem`
}

// Run prints the certificate.
func (c tokenCertificateCmd) Run(a *cmdutil.App) error {
	service, err := cmdutil.Service(a, karasuv1connect.NewTokenServiceClient)
	if err != nil {
		return err
	}
	res, err := service.ListTokens(a.Ctx, connect.NewRequest(&karasuv1.ListTokensRequest{}))
	if err != nil {
		return err
	}
	endpoint := res.Msg.GetEndpoint()
	if endpoint.GetCertificate() == "" {
		return errors.New("the daemon uses no certificate of its own: its TCP API is disabled, serves plain HTTP, or has api.tls_cert")
	}
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, cmdutil.Message{Message: endpoint})
	}
	_, err = fmt.Fprint(a.Stdout, endpoint.GetCertificate()) // a narrow terminal must not wrap it
	return err
}

type tokenListCmd struct{ cmdutil.JSONFlag }

// Run lists tokens.
func (c tokenListCmd) Run(a *cmdutil.App) error {
	service, err := cmdutil.Service(a, karasuv1connect.NewTokenServiceClient)
	if err != nil {
		return err
	}
	res, err := service.ListTokens(a.Ctx, connect.NewRequest(&karasuv1.ListTokensRequest{}))
	if err != nil {
		return err
	}
	return c.Show(a, res.Msg, func(w *bytes.Buffer) {
		t := report.NewTable("NAME", "SCOPES", "CREATED", "EXPIRES")
		for _, m := range res.Msg.GetTokens() {
			expires := report.Day(m.GetExpires())
			if m.GetExpires() == 0 {
				expires = "never"
			} else if m.GetExpires() <= a.Now().Unix() {
				expires += " (expired)"
			}
			t.Add(m.GetName(), strings.Join(m.GetScopes(), ","), report.Day(m.GetCreated()), expires)
		}
		t.Print(w, "No named tokens. Create one with: karasu token create NAME --scope report")
	})
}

type tokenRevokeCmd struct {
	Name string `arg:"" help:"Name of the token."`
	cmdutil.JSONFlag
}

// Run revokes a token.
func (c tokenRevokeCmd) Run(a *cmdutil.App) error {
	service, err := cmdutil.Service(a, karasuv1connect.NewTokenServiceClient)
	if err != nil {
		return err
	}
	res, err := service.RevokeToken(a.Ctx, connect.NewRequest(&karasuv1.RevokeTokenRequest{Name: c.Name}))
	if err != nil {
		return err
	}
	return c.Show(a, res.Msg, func(w *bytes.Buffer) { fmt.Fprintf(w, "Revoked token %s.\n", c.Name) })
}
