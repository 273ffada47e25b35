package org

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/api/invite"
	"github.com/karasu-project/karasu/node/base/statefile"
	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// foundIfNeeded founds the circle of --circle, unless the daemon is in it. Of several such commands at once, one founds
// it. The others wait, since they would otherwise take its new port and its restart for faults.
func (c inviteCreateCmd) foundIfNeeded(a *cmdutil.App, conn *client.Conn) error {
	home, err := a.LocateHome()
	if mayFound := c.Circle != "" && a.API == "" && err == nil && home.HasIdentity(); !mayFound {
		return c.foundUnlessMember(a, conn)
	}
	return statefile.Locked(filepath.Join(home.DataDir, "founding"), func() error { return c.foundUnlessMember(a, conn) })
}

func (c inviteCreateCmd) foundUnlessMember(a *cmdutil.App, conn *client.Conn) error {
	members, err := cmdutil.Call(a, cmdutil.Daemon.ListMembers, &karasuv1.ListMembersRequest{})
	if err != nil {
		return err
	}
	switch current := members.GetCircle(); {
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
	f := &founding{inviteCreateCmd: c, app: a, conn: conn}
	for _, step := range []func() error{f.prepare, f.ask, f.found} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// founding is the part of karasu invite that founds a circle.
type founding struct {
	inviteCreateCmd
	app  *cmdutil.App
	conn *client.Conn
	home config.Home
	// previewed is the text of settings, which the plan and the question are about.
	previewed config.Reading
	settings  config.Config
	plan      *invite.Founding
}

func (f *founding) prepare() (err error) {
	if f.home, err = f.app.LocateHome(); err != nil {
		return err
	}
	f.previewed = f.home.ReadConfig()
	if f.settings, err = config.Load(f.home); err != nil {
		return err
	}
	if f.Org != "" && f.Org != f.settings.Organisation && !f.settings.Unnamed() {
		return cmdutil.Usagef("this home belongs to %q; omit --org", f.settings.Organisation)
	}
	status, err := cmdutil.Call(f.app, cmdutil.Daemon.Status, &karasuv1.StatusRequest{})
	if err != nil {
		return err
	}
	hasPort := slices.ContainsFunc(status.GetAddresses(), func(address string) bool { return !strings.Contains(address, "/p2p-circuit") })
	f.plan, err = invite.PrepareFounding(f.home, f.settings, invite.FoundingOptions{Name: f.Circle, Listen: f.Listen, HasPort: hasPort})
	return err
}

// ask shows the owner of a personal home what changes, since that home may have published nothing and opened no
// port so far. The operator of any other home chose both by creating it.
func (f *founding) ask() error {
	if !f.settings.Daemon.OnDemand {
		return nil
	}
	err := f.preview()
	if err == nil && f.settings.Unnamed() {
		f.Org, err = f.app.AskOrganisation(f.Org, !f.Yes)
	}
	if err != nil {
		return err
	}
	if !f.Yes && !f.app.Confirm(fmt.Sprintf("Found %s and publish to its members?", f.Circle)) {
		return errors.New("no circle was founded; add --yes to found it without a prompt")
	}
	return nil
}

func (f *founding) preview() error {
	asMember := JoinCmd{JSON: f.JSON, lasting: f.plan.Lasting} // a founder publishes what any member does
	own, err := asMember.ownPreview(f.app, f.conn, f.home, false)
	if err != nil {
		return err
	}
	held, err := cmdutil.Call(f.app, cmdutil.Daemon.ListRecords, &karasuv1.ListRecordsRequest{})
	if err != nil {
		return err
	}
	return asMember.printPreview(f.app, func(w *bytes.Buffer) {
		asMember.printPublication(f.app, w, own, f.home, f.Org)
		printWithheld(w, own.GetWithheld())
		fmt.Fprintf(w, "\nThis home becomes the hub of circle %s, and keeps all its runs.\n", f.Circle)
		fmt.Fprintln(w, readersOfCircle)
		if len(f.plan.Opens) > 0 {
			fmt.Fprintf(w, "Its daemon will listen on %s, and accept only members.\n", report.Clean(report.Listed(f.plan.Opens)))
		}
		asMember.printLifetime(w, own, f.home, "karasu share retract --topic '*/*/*'") // karasu leave would wait for another hub
		printOutsiders(w, held.GetRecords(), f.settings.Circle.Trust)
		if len(f.plan.Removed) > 0 {
			fmt.Fprintf(w, "It stops exchanging with %s. What you have published there stays until it expires, and no later retraction reaches it. "+
				"To retract it, first run: karasu leave\n", report.Clean(report.Listed(f.plan.Removed)))
		}
	})
}

// printWithheld names the first jobs that members will not get, since one of them may be why the circle is founded.
func printWithheld(w *bytes.Buffer, withheld []*karasuv1.WithheldWorkload) {
	const maxListed = 5
	for _, x := range withheld[:min(len(withheld), maxListed)] {
		fmt.Fprintf(w, "Withheld: %s: %s.\n", report.Clean(cmp.Or(x.GetJob(), x.GetTopic())), report.Clean(x.GetReason()))
	}
}

// printOutsiders lists whose records a new circle deletes: those of everyone but the founder and whom it trusts.
func printOutsiders(w *bytes.Buffer, held []*karasuv1.HeldRecord, trusted []string) {
	const maxListed = 20
	records, names := map[string]int{}, map[string]string{}
	for _, r := range held {
		if author := r.GetAuthor(); !r.GetOwn() && !slices.Contains(trusted, author) {
			records[author]++
			names[author] = cmp.Or(names[author], r.GetOrganisation())
		}
	}
	if len(records) == 0 {
		return
	}
	authors := slices.SortedFunc(maps.Keys(records), func(x, y string) int { return cmp.Or(records[y]-records[x], strings.Compare(x, y)) })
	fmt.Fprintf(w, "\nA circle holds only its members' records, so those of %s will be deleted when the first member joins:\n", report.Counted(len(authors), "other organisation"))
	t := report.NewTable("ORGANISATION", "RECORDS", "ID")
	for _, author := range authors[:min(len(authors), maxListed)] {
		t.Add(report.Dash(names[author]), fmt.Sprint(records[author]), author)
	}
	t.Print(w, "")
	if more := len(authors) - maxListed; more > 0 {
		fmt.Fprintf(w, "karasu records list also shows the other %d.\n", more)
	}
	fmt.Fprintln(w, "To keep an organisation's records, first add its ID to circle.trust in config.toml.")
}

func (f *founding) found() error {
	if err := f.previewed.CheckCurrent(); err != nil {
		return err
	}
	if err := f.plan.Write(f.Org); err != nil {
		return err
	}
	isPersonal := f.settings.Daemon.OnDemand
	if !isPersonal { // it has seen no preview
		f.noteChanges()
	}
	if _, err := f.app.ApplyConfig(f.conn); err != nil {
		return fmt.Errorf("the circle is saved in config.toml; restart the daemon and repeat this command: %w", err)
	}
	f.app.Note("founded circle %s; this daemon is its hub and now accepts members only", f.Circle)
	if isPersonal {
		f.app.Note("the daemon now keeps running, so that members can reach it; karasu status starts it again after a reboot. "+
			"If this machine ends your processes when you log out, run this as a service: %s", f.app.DaemonCommand())
	}
	return nil
}

func (f *founding) noteChanges() {
	for _, address := range f.plan.Removed {
		f.app.Note("removed bootstrap peer %s: it is not a member", report.Clean(address))
	}
	if len(f.plan.Removed) > 0 {
		f.app.Note("what you have published there stays until it expires, and no retraction reaches it while this home is in the circle")
	}
	if f.plan.Lasting {
		f.app.Note("your records now last five years, unless you retract them")
	}
}
