package org

import (
	"bytes"
	"fmt"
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
	Org     string        `help:"With --circle, set the organisation name of a personal home that has none yet." placeholder:"NAME"`
	Listen  []string      `help:"With --circle, make a personal home listen on this multiaddr. Default: TCP and QUIC on port 4747." placeholder:"ADDR"`
	Yes     bool          `short:"y" help:"Found the circle in a personal home without asking."`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (inviteCreateCmd) Help() string {
	return `Prints a karasu join command to send privately: whoever runs it first becomes a member.
This daemon must be running and reachable at that time, so it opens port 4747 unless
config.toml sets network.listen.

In a personal home, --circle first shows what will be published and which peers' records will be
deleted, and asks for confirmation. That home's daemon then no longer exits when idle.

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
	if err := c.foundIfNeeded(a, conn); err != nil {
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
