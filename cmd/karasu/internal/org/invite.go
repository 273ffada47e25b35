package org

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/api/invite"
	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/commons"
)

// InviteCmd manages invitations to a circle.
type InviteCmd struct {
	Create inviteCreateCmd `cmd:"" default:"withargs" help:"Create a single-use invitation (the default)."`
	List   inviteListCmd   `cmd:"" help:"List this daemon's invitations."`
	Revoke inviteRevokeCmd `cmd:"" help:"Revoke an unused invitation."`
}

// Help implements kong's interface for examples.
func (InviteCmd) Help() string { return inviteCreateCmd{}.Help() }

type inviteCreateCmd struct {
	Name    string        `arg:"" help:"Name of the organisation to invite."`
	Circle  string        `help:"Found a circle of this name, with this daemon as admin and hub." placeholder:"NAME"`
	Address []string      `help:"Set where others reach this daemon: HOST:PORT, wss://HOST or a multiaddr. Remembered for later invitations. Default: its announced addresses." placeholder:"ADDR"`
	Valid   time.Duration `help:"Expire after this time, at most 90d. Default: 7d." default:"168h" placeholder:"TIME"`
	Role    role          `help:"Grant this role: member, hub or admin. Default: member." placeholder:"ROLE"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (inviteCreateCmd) Help() string {
	return `Prints a karasu join command to send privately: whoever runs it first becomes a member.
This daemon must be running and reachable at that time, so it opens port 4747 unless
config.toml sets network.listen.

Examples:

  karasu invite globex --circle research --address karasu.example.org:4747
  karasu invite initech --valid 2d
  karasu invite revoke initech`
}

// Run creates an invitation, founding the circle first if needed.
func (c inviteCreateCmd) Run(a *cmdutil.App) error {
	if c.Valid < time.Second {
		return cmdutil.Usagef("--valid must be between 1s and 90d")
	}
	req := &karasuv1.CreateInvitationRequest{Name: c.Name, Role: karasuv1.Role(c.Role), ValidSeconds: int64(c.Valid.Seconds()), Addresses: c.Address}
	if err := invite.Validate(req); err != nil {
		return &cmdutil.UsageError{Err: err}
	}
	conn, err := a.Conn()
	if err != nil {
		return err
	}
	if err := c.found(a, conn); err != nil {
		return err
	}
	res, err := client.Service(conn, karasuv1connect.NewInvitationServiceClient).CreateInvitation(a.Ctx, connect.NewRequest(req))
	if err != nil {
		return err
	}
	if listensOnRandomPort(a) {
		a.Note("network.listen has port 0, so the address changes on restart and members can no longer reach it; set a fixed port in config.toml, restart and invite again")
	}
	m := res.Msg
	return c.Show(a, m, func(w *bytes.Buffer) {
		fmt.Fprintf(w, "Send this command privately to %s:\n\n  karasu join %s\n\n", report.Clean(c.Name), m.GetToken())
		fmt.Fprintf(w, "It can be used once, until %s. To cancel it: karasu invite revoke %s\n", expiry(m.GetInvitation()), m.GetInvitation().GetId())
		fmt.Fprintf(w, "It connects to %s.\n", report.Clean(strings.Join(m.GetAddresses(), ", ")))
		if len(c.Address) == 0 && !invite.AnyPublic(m.GetAddresses()) {
			fmt.Fprintln(w, "That is not reachable from the internet. For a member on another network, add --address HOST:PORT.")
		}
	})
}

// listensOnRandomPort is false if the daemon's configuration cannot be read from here.
func listensOnRandomPort(a *cmdutil.App) bool {
	home, err := a.LocateHome()
	if err != nil || a.API != "" {
		return false
	}
	c, err := config.Load(home)
	return err == nil && invite.AnyRandomPort(c.Network.Listen)
}

func (c inviteCreateCmd) found(a *cmdutil.App, conn *client.Conn) error {
	res, err := client.Service(conn, karasuv1connect.NewKarasuServiceClient).ListMembers(a.Ctx, connect.NewRequest(&karasuv1.ListMembersRequest{}))
	if err != nil {
		return err
	}
	switch current := res.Msg.GetCircle(); {
	case current != "" && (c.Circle == "" || c.Circle == current):
		return nil
	case current != "":
		return cmdutil.Usagef("this daemon already belongs to circle %q; omit --circle", current)
	case c.Circle == "":
		return cmdutil.Usagef("this daemon is not in a circle yet; found one by adding --circle NAME")
	case !commons.ValidCircle(c.Circle):
		return cmdutil.Usagef("--circle must be 1 to %d characters of a-z, 0-9, '.' and '-': %q", commons.MaxCircle, c.Circle)
	case a.API != "":
		return cmdutil.Usagef("founding a circle changes config.toml; run this on the daemon's machine, without --api")
	}
	home, err := a.LocateHome()
	if err != nil {
		return err
	}
	status, err := cmdutil.Call(a, cmdutil.Daemon.Status, &karasuv1.StatusRequest{})
	if err != nil {
		return err
	}
	hasPort := slices.ContainsFunc(status.GetAddresses(), func(address string) bool { return !strings.Contains(address, "/p2p-circuit") })
	lasting := makesLasting(home)
	removed, err := invite.Found(home, c.Circle, hasPort)
	if err != nil {
		return err
	}
	for _, address := range removed {
		a.Note("removed bootstrap peer %s: it is not a member", report.Clean(address))
	}
	if len(removed) > 0 {
		a.Note("what you have published there stays until it expires, and no retraction reaches it while this home is in the circle")
	}
	if lasting {
		edit, err := home.PrepareEdit(config.LastingSetting(true))
		if err != nil {
			return err
		}
		if err := edit.Write(); err != nil {
			return err
		}
		a.Note("your records now last five years, unless you retract them")
	}
	if err := client.ApplyCircle(a.Ctx, conn); err != nil {
		return fmt.Errorf("the circle is saved in config.toml; restart the daemon and repeat this command: %w", err)
	}
	a.Note("founded circle %s; this daemon is its hub and now accepts members only", c.Circle)
	return nil
}

func expiry(m *karasuv1.Invitation) string {
	return time.Unix(m.GetExpires(), 0).UTC().Format("2006-01-02 15:04 UTC")
}

type inviteListCmd struct{ cmdutil.JSONFlag }

// Run lists invitations.
func (c inviteListCmd) Run(a *cmdutil.App) error {
	service, err := cmdutil.Service(a, karasuv1connect.NewInvitationServiceClient)
	if err != nil {
		return err
	}
	res, err := service.ListInvitations(a.Ctx, connect.NewRequest(&karasuv1.ListInvitationsRequest{}))
	if err != nil {
		return err
	}
	return c.Show(a, res.Msg, func(w *bytes.Buffer) {
		t := report.NewTable("ID", "ORGANISATION", "ROLE", "STATE", "EXPIRES", "USED BY")
		for _, m := range res.Msg.GetInvitations() {
			t.Add(m.GetId(), m.GetName(), roleText(m.GetRole()), m.GetState(), expiry(m), report.Dash(m.GetUsedBy()))
		}
		t.Print(w, "No invitations. Create one with: karasu invite NAME")
	})
}

type inviteRevokeCmd struct {
	ID string `arg:"" help:"Id of the invitation, or name of the invited organisation."`
	cmdutil.JSONFlag
}

// Run revokes invitations.
func (c inviteRevokeCmd) Run(a *cmdutil.App) error {
	service, err := cmdutil.Service(a, karasuv1connect.NewInvitationServiceClient)
	if err != nil {
		return err
	}
	res, err := service.RevokeInvitation(a.Ctx, connect.NewRequest(&karasuv1.RevokeInvitationRequest{Id: c.ID}))
	if err != nil {
		return err
	}
	return c.Show(a, res.Msg, func(w *bytes.Buffer) {
		for _, m := range res.Msg.GetInvitations() {
			fmt.Fprintf(w, "Revoked invitation %s for %s.\n", m.GetId(), report.Clean(m.GetName()))
		}
	})
}
