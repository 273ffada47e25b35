package org

import (
	"bytes"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/network/membership"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// MembersCmd is the command karasu members.
type MembersCmd struct {
	List   membersListCmd   `cmd:"" help:"List the members."`
	Add    membersAddCmd    `cmd:"" help:"Add a member by id, or change its name or role."`
	Remove membersRemoveCmd `cmd:"" help:"Remove a member and disconnect its hosts."`
	PSK    membersPSKCmd    `cmd:"" name:"psk" help:"Generate a pre-shared key. Needs no daemon."`
}

// role is what a member does.
type role karasuv1.Role

// UnmarshalText implements [encoding.TextUnmarshaler].
func (r *role) UnmarshalText(text []byte) error {
	v, ok := karasuv1.Role_value["ROLE_"+strings.ToUpper(string(text))]
	if !ok || v == 0 {
		return fmt.Errorf("must be member, hub or admin: %q", text)
	}
	*r = role(v)
	return nil
}

func roleText(r karasuv1.Role) string {
	return strings.ToLower(strings.TrimPrefix(r.String(), "ROLE_"))
}

type membersListCmd struct{ cmdutil.JSONFlag }

// Run lists members.
func (c membersListCmd) Run(a *cmdutil.App) error {
	m, err := cmdutil.Call(a, cmdutil.Daemon.ListMembers, &karasuv1.ListMembersRequest{})
	if err != nil {
		return err
	}
	return c.Show(a, m, func(w *bytes.Buffer) {
		if m.GetCircle() == "" {
			fmt.Fprintln(w, "The network is open: config.toml names no [circle].")
			return
		}
		switch {
		case m.GetRevision() == 0 && m.GetFoundersNotAfter() > 0:
			fmt.Fprintf(w, "Circle %s. The membership list has expired: only the admins are members.\n", report.Clean(m.GetCircle()))
		case m.GetRevision() == 0:
			fmt.Fprintf(w, "Circle %s. No membership list yet: only the founding admins are members.\n", report.Clean(m.GetCircle()))
		default:
			fmt.Fprintf(w, "Circle %s, membership revision %d of %s, valid until %s.\n", report.Clean(m.GetCircle()), m.GetRevision(), report.Day(m.GetCreated()), report.Day(m.GetNotAfter()))
		}
		if until := m.GetNotAfter(); until > 0 && until-a.Now().Unix() < 30*24*3600 {
			fmt.Fprintln(w, "The membership list expires soon; an admin's daemon must be running to renew it.")
		}
		printSuccession(w, m, a.Now())
		t := report.NewTable("ORGANISATION", "ROLE", ">HOSTS", ">CONNECTED", ">RECORDS", "STATE", "ID")
		for _, x := range m.GetMembers() {
			t.Add(report.Dash(x.GetName()), roleText(x.GetRole()), report.Number(uint32(len(x.GetHosts()))), report.Number(x.GetConnected()), report.Number(x.GetRecords()),
				memberState(x), x.GetOrganisationId())
		}
		t.Print(w, "The circle has no members.")
	})
}

// printSuccession gives the expiry of the founders' list, if the list in force outlives it.
func printSuccession(w *bytes.Buffer, m *karasuv1.ListMembersResponse, now time.Time) {
	switch until := m.GetFoundersNotAfter(); {
	case until == 0 || until >= m.GetNotAfter():
	case until < now.Unix():
		fmt.Fprintf(w, "The founders' list expired on %s; the remaining admins run the circle.\n", report.Day(until))
	default:
		fmt.Fprintf(w, "The founders' list expires on %s. The remaining admins then run the circle.\n", report.Day(until))
	}
}

func memberState(m *karasuv1.CircleMember) string {
	switch {
	case m.GetDropped():
		return "removed " + report.Day(m.GetRemoved()) + ", dropped"
	case m.GetRemoved() > 0:
		return "removed " + report.Day(m.GetRemoved())
	case m.GetSelf():
		return "this organisation"
	case m.GetFounding():
		return "founding"
	}
	return "active"
}

type membersAddCmd struct {
	Organisation string `arg:"" help:"Id of the organisation, the delegation file of its first host, or a member's name." placeholder:"ID|DELEGATION"`
	Name         string `help:"Set its display name." placeholder:"NAME"`
	Role         role   `help:"Set the role: member, hub (connections to it are kept open) or admin. Default: unchanged, or member." placeholder:"ROLE"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (membersAddCmd) Help() string {
	return `Requires an admin's daemon. Give the id from karasu org show, or a delegation file to also
announce that host. The member must configure the circle itself; karasu invite avoids that.

Examples:

  karasu members add 12D3KooW... --name globex
  karasu members add globex-delegation.json --name globex --role hub
  karasu members add globex --role admin`
}

// Run adds a member.
func (c membersAddCmd) Run(a *cmdutil.App) error {
	request := &karasuv1.ChangeMembersRequest{OrganisationId: c.Organisation, Name: c.Name, Role: karasuv1.Role(c.Role)}
	var grant *membership.Grant
	if info, err := os.Stat(c.Organisation); err == nil && !info.IsDir() {
		if grant, err = membership.ReadGrant(c.Organisation); err != nil {
			return err
		}
		request.OrganisationId = grant.Delegation.Organisation.String()
	} else if request.OrganisationId, err = memberID(a, c.Organisation); errors.As(err, new(*cmdutil.UsageError)) {
		return checkOrganisationID(c.Organisation) // a new member has no name here yet
	} else if err != nil {
		return err
	}
	res, err := cmdutil.Call(a, cmdutil.Daemon.ChangeMembers, request)
	if err != nil {
		return err
	}
	if grant != nil {
		announce := &karasuv1.AnnounceOrganisationRequest{Record: grant.Record.Envelope}
		if _, err := cmdutil.Call(a, cmdutil.Daemon.AnnounceOrganisation, announce); err != nil {
			return fmt.Errorf("the organisation was added, but its host was not announced; run karasu org announce: %w", err)
		}
	}
	return c.Show(a, res, func(w *bytes.Buffer) { printChanged(w, res) })
}

func printChanged(w *bytes.Buffer, m *karasuv1.ChangeMembersResponse) {
	fmt.Fprintf(w, "Membership revision %d: %s.\n", m.GetRevision(), report.Counted(m.GetMembers(), "member"))
}

type membersRemoveCmd struct {
	Organisation string `arg:"" help:"Id or name of the organisation, as karasu members list shows it." placeholder:"ID"`
	Drop         bool   `help:"Also delete all its records on every node."`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (membersRemoveCmd) Help() string {
	return `All nodes disconnect its hosts and reject its records dated today or later. Older records
remain until they expire, unless you add --drop. To undo, use karasu members add.

Example:

  karasu members remove 12D3KooW... --drop`
}

// Run removes a member.
func (c membersRemoveCmd) Run(a *cmdutil.App) error {
	id, err := memberID(a, c.Organisation)
	if err != nil {
		return err
	}
	res, err := cmdutil.Call(a, cmdutil.Daemon.ChangeMembers, &karasuv1.ChangeMembersRequest{
		OrganisationId: id, Remove: true, Drop: c.Drop,
	})
	if err != nil {
		return err
	}
	a.NoteHold()
	return c.Show(a, res, func(w *bytes.Buffer) { printChanged(w, res) })
}

// memberID resolves a name that exactly one member has. An id is returned unchanged.
func memberID(a *cmdutil.App, name string) (string, error) {
	if checkOrganisationID(name) == nil {
		return name, nil
	}
	list, err := cmdutil.Call(a, cmdutil.Daemon.ListMembers, &karasuv1.ListMembersRequest{})
	if err != nil {
		return "", err
	}
	named := slices.DeleteFunc(list.GetMembers(), func(m *karasuv1.CircleMember) bool { return name == "" || m.GetName() != name })
	if len(named) != 1 {
		return "", cmdutil.Usagef("%q is not an organisation id or the name of exactly one member; karasu members list shows each member's id", name)
	}
	return named[0].GetOrganisationId(), nil
}

type membersPSKCmd struct {
	Out string `short:"o" required:"" help:"File to write, with mode 0600. It must not exist." placeholder:"FILE" type:"path"`
}

// Help implements kong's interface for examples.
func (membersPSKCmd) Help() string {
	return `Nodes without the key cannot complete a handshake. Send the file to each member securely, for
circle.psk_file or karasu join --psk-file. QUIC does not work with a pre-shared key.

Example:

  karasu members psk -o circle.psk`
}

// Run makes a key.
func (c membersPSKCmd) Run(a *cmdutil.App) error {
	var key [32]byte
	if _, err := rand.Read(key[:]); err != nil {
		return err
	}
	text := "/key/swarm/psk/1.0.0/\n/base16/\n" + hex.EncodeToString(key[:]) + "\n"
	return writeOut(a, c.Out, []byte(text), "Wrote a pre-shared key to "+c.Out+`. Set circle.psk_file in every member's config.toml.`)
}
