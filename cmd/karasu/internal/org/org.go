package org

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"time"

	"connectrpc.com/connect"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/membership"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// Cmd is the command karasu org.
type Cmd struct {
	Show     orgShowCmd     `cmd:"" help:"Show this host's organisation and delegation. Needs no daemon."`
	Create   orgCreateCmd   `cmd:"" help:"Create an organisation key. Needs no daemon."`
	Request  orgRequestCmd  `cmd:"" help:"Write this host's request for a delegation. Needs no daemon."`
	Delegate orgDelegateCmd `cmd:"" help:"Authorise a host to sign for the organisation. Needs no daemon."`
	Import   orgImportCmd   `cmd:"" help:"Install a delegation on this host. Needs no daemon."`
	Announce orgAnnounceCmd `cmd:"" help:"Publish a delegation, rotation or revocation."`
	Rotate   orgRotateCmd   `cmd:"" help:"Revoke all existing delegations. Needs no daemon."`
	Revoke   orgRevokeCmd   `cmd:"" help:"Revoke the delegations of one host. Needs no daemon."`
	Export   orgExportCmd   `cmd:"" help:"Write the organisation's key, encrypted, or its public key. Needs no daemon."`
}

type orgShowCmd struct{ cmdutil.JSONFlag }

// Help implements kong's interface for examples.
func (orgShowCmd) Help() string {
	return `An organisation is identified by its key. By default that is the host's key; delegations
let several hosts sign for one organisation.

Example:

  karasu org show --json`
}

// orgState is what a host may sign.
type orgState struct {
	OrganisationID string `json:"organisation_id"`
	HostID         string `json:"host_id"`
	Name           string `json:"name"`
	Writer         string `json:"writer"`
	Delegated      bool   `json:"delegated"`
	Epoch          uint64 `json:"epoch"`
	Admin          bool   `json:"may_sign_membership"`
	NotBefore      string `json:"not_before,omitempty"`
	NotAfter       string `json:"not_after,omitempty"`
	Expired        bool   `json:"expired"`
	// Key is where the organisation's key is, if it is here.
	Key string `json:"organisation_key,omitempty"`
	// Next is the host that has asked to replace this one's key.
	Next string `json:"next_host_id,omitempty"`
}

// Run says who signs here.
func (c orgShowCmd) Run(a *cmdutil.App) error {
	h, err := a.LocateHome()
	if err != nil {
		return err
	}
	s, err := readOrgState(h, a.Now())
	if err != nil {
		return err
	}
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, s)
	}
	return a.Print(func(w *bytes.Buffer) {
		fmt.Fprintf(w, "organisation  %s  (%s)\nhost          %s\n", s.OrganisationID, report.Dash(report.Clean(s.Name)), s.HostID)
		if s.Delegated {
			state := "valid until"
			if s.Expired {
				state = "EXPIRED on"
			}
			fmt.Fprintf(w, "delegation    %s %s, writer %s, epoch %d", state, s.NotAfter[:len(time.DateOnly)], quoteEmpty(s.Writer), s.Epoch)
			if s.Admin {
				fmt.Fprint(w, ", may sign membership lists")
			}
			fmt.Fprintln(w)
		} else {
			fmt.Fprintln(w, "delegation    none: the host's key is the organisation's")
		}
		if s.Key != "" {
			fmt.Fprintf(w, "key           %s\n", s.Key)
		}
		if s.Next != "" {
			fmt.Fprintf(w, "next host     %s, once a delegation for it is imported\n", s.Next)
		}
	})
}

func readOrgState(h config.Home, now time.Time) (*orgState, error) {
	signer, err := h.Signer()
	if err != nil {
		return nil, err
	}
	config, err := config.Load(h)
	if err != nil {
		return nil, err
	}
	s := &orgState{
		OrganisationID: signer.Writer().Organisation.String(), HostID: signer.Host().String(), Name: config.Organisation,
		Writer: signer.Writer().Name, Admin: signer.Admin(),
	}
	if d := signer.Delegation(); d != nil {
		s.Delegated, s.Epoch, s.Expired = true, d.Epoch, now.After(d.NotAfter)
		s.NotBefore, s.NotAfter = d.NotBefore.Format(time.RFC3339), d.NotAfter.Format(time.RFC3339)
	}
	if _, err := os.Stat(h.OrganisationFile()); err == nil {
		s.Key = h.OrganisationFile()
	}
	next, err := h.NextHost()
	if err == nil && next != "" {
		s.Next = next.String()
	}
	return s, err
}

// quoteEmpty shows an empty name, too.
func quoteEmpty(s string) string {
	if s == "" {
		return `""`
	}
	return s
}

type orgCreateCmd struct {
	FromIdentity bool `help:"Use this host's key as the organisation key, keeping the current id."`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (orgCreateCmd) Help() string {
	return `Writes organisation.key to the home. Anyone with that file can sign for the organisation, so
move it offline with karasu org export --remove.

Examples:

  karasu org create                 # a new organisation, for several hosts
  karasu org create --from-identity # this host's organisation gets more hosts, or a new key of the host`
}

// Run makes a key.
func (c orgCreateCmd) Run(a *cmdutil.App) error {
	h, err := a.LocateHome()
	if err != nil {
		return err
	}
	key, err := h.CreateOrganisation(c.FromIdentity)
	if err != nil {
		return err
	}
	id, err := key.ID()
	if err != nil {
		return err
	}
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, map[string]string{"organisation_id": id.String(), "organisation_key": h.OrganisationFile()})
	}
	return a.Print(func(w *bytes.Buffer) {
		fmt.Fprintf(w, "Organisation %s, key in %s.\n", id, h.OrganisationFile())
		if c.FromIdentity {
			fmt.Fprintf(w, "This host is unchanged. Other hosts: karasu org request %s there, karasu org delegate here.\n", id)
		} else {
			fmt.Fprintf(w, "Next, on each host: karasu org request %s -o request.json; here: karasu org delegate request.json -o delegation.json; there: karasu org import delegation.json\n", id)
		}
	})
}

type orgRequestCmd struct {
	Organisation string `arg:"" optional:"" help:"Organisation id, from karasu org show. Default: this home's organisation." placeholder:"ID"`

	Out    string  `short:"o" help:"File to write. It must not exist. Default: standard output." placeholder:"FILE" type:"path"`
	NewKey bool    `help:"Generate a new host key, used once the delegation is imported. The peer id changes."`
	Writer *string `help:"Set the writer name of the host's records (a-z, 0-9, '-'), unique among running hosts. Default: unchanged, or derived from its id." placeholder:"NAME"`
}

// Help implements kong's interface for examples.
func (orgRequestCmd) Help() string {
	return `The request is the host's signed consent to join one organisation. It is valid for 400 days.

Examples:

  karasu org request 12D3KooW... -o request.json   # become a host of that organisation
  karasu org request -o request.json               # renew
  karasu org request --new-key -o request.json     # replace this host's key`
}

// Run writes a request.
func (c orgRequestCmd) Run(a *cmdutil.App) error {
	if c.Writer != nil && !commons.ValidWriter(*c.Writer) {
		return cmdutil.Usagef("--writer must be at most %d of a-z, 0-9 and '-': %q", commons.MaxWriter, *c.Writer)
	}
	ask := config.Ask{NewKey: c.NewKey, Writer: c.Writer}
	if c.Organisation != "" {
		if err := checkOrganisationID(c.Organisation); err != nil {
			return err
		}
		ask.Organisation, _ = peer.Decode(c.Organisation) // it was checked
	}
	h, err := a.LocateHome()
	if err != nil {
		return err
	}
	r, err := h.Request(ask, a.Now())
	if err != nil {
		return err
	}
	raw, err := r.Encode()
	if err != nil {
		return err
	}
	return writeOut(a, c.Out, raw, fmt.Sprintf("Request of host %s to organisation %s. Next, where the organisation key is: karasu org delegate %s",
		r.Consent.Host, r.Consent.Organisation, c.Out))
}

type orgImportCmd struct {
	File string `arg:"" help:"File from karasu org delegate." type:"path"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (orgImportCmd) Help() string {
	return `A running daemon uses the delegation immediately. A new host key needs a restart.

Example:

  karasu org import delegation.json`
}

// imported is the JSON form of an import.
type imported struct {
	OrganisationID string `json:"organisation_id"`
	HostID         string `json:"host_id"`
	NotAfter       string `json:"not_after"`
	ReplacedKey    string `json:"replaced_key"`
	// Daemon is "follows", "restart" where it has to be started again, or "none".
	Daemon string `json:"daemon"`
}

// Run takes a delegation over.
func (c orgImportCmd) Run(a *cmdutil.App) error {
	h, err := a.LocateHome()
	if err != nil {
		return err
	}
	g, err := membership.ReadGrant(c.File)
	if err != nil {
		return err
	}
	replaced, err := h.Import(g, a.Now())
	if err != nil {
		return err
	}
	daemon, err := c.reload(a)
	if err != nil {
		return fmt.Errorf("the delegation is saved, but the daemon cannot use it: %w", err)
	}
	d := g.Delegation
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, imported{d.Organisation.String(), d.Host.String(), d.NotAfter.Format(time.RFC3339), replaced, daemon})
	}
	return a.Print(func(w *bytes.Buffer) {
		fmt.Fprintf(w, "This host signs for organisation %s until %s.\n", d.Organisation, d.NotAfter.Format(time.DateOnly))
		if replaced != "" {
			fmt.Fprintf(w, "The host has a new key and peer id: %s. The old key is in %s; delete it once the new one works.\n", d.Host, replaced)
		}
		switch daemon {
		case "follows":
			fmt.Fprintln(w, "The running daemon now uses this delegation.")
		case "restart":
			fmt.Fprintln(w, "Restart the daemon to use the new key.")
		}
	})
}

// reload tells the home's daemon, if one runs.
func (orgImportCmd) reload(a *cmdutil.App) (string, error) {
	client, err := a.UnixClient(cmdutil.RequestTimeout)
	if err != nil {
		return "", err
	}
	res, err := client.ReloadDelegation(a.Ctx, connect.NewRequest(&karasuv1.ReloadDelegationRequest{}))
	var gone *cmdutil.UnreachableError
	switch {
	case errors.As(err, &gone):
		return "none", nil
	case err != nil:
		return "", err
	case res.Msg.GetRestartNeeded():
		return "restart", nil
	}
	return "follows", nil
}

type orgAnnounceCmd struct {
	File string `arg:"" help:"File from karasu org delegate, rotate or revoke." type:"path"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (orgAnnounceCmd) Help() string {
	return `A daemon announces its own delegation on start. A circle rejects unknown hosts, so announce
a new host's delegation through any member's daemon first.

Examples:

  karasu org announce delegation.json
  karasu org announce rotation.json`
}

// Run publishes a record of an organisation.
func (c orgAnnounceCmd) Run(a *cmdutil.App) error {
	r, err := membership.ReadRecord(c.File)
	if err != nil {
		return err
	}
	res, err := cmdutil.Call(a, cmdutil.Daemon.AnnounceOrganisation, &karasuv1.AnnounceOrganisationRequest{Record: r.Envelope})
	if err != nil {
		return err
	}
	if a.NoteHold() {
		res.Peers = 0
	}
	return c.Show(a, res, func(w *bytes.Buffer) {
		if res.GetNew() {
			fmt.Fprintf(w, "Announced for organisation %s, to %s.\n", res.GetOrganisationId(), report.Counted(res.GetPeers(), "peer"))
		} else {
			fmt.Fprintf(w, "This record of organisation %s is already published, or superseded.\n", res.GetOrganisationId())
		}
	})
}

// checkOrganisationID refuses what is no id of an organisation.
func checkOrganisationID(s string) error {
	if _, err := peer.Decode(s); err != nil {
		return cmdutil.Usagef("%q is not an organisation id; karasu org show prints one", s)
	}
	return nil
}

// writeOut writes a new file of mode 0600, and says so; without a name it writes to
// standard output.
func writeOut(a *cmdutil.App, path string, data []byte, say string) error {
	if path == "" {
		_, err := a.Stdout.Write(data)
		return err
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, os.ErrExist) {
		return fmt.Errorf("%s exists; choose another name", path)
	}
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	return a.Print(func(w *bytes.Buffer) { fmt.Fprintln(w, say) })
}
