package network

import (
	"bytes"
	"cmp"
	"fmt"
	"strings"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

type peersIgnoreCmd struct {
	Organisation   string `arg:"" optional:"" help:"An organisation's name or ID."`
	Workload       string `help:"Ignore only this workload, as karasu topics show prints it." placeholder:"DIGITS"`
	User           string `help:"Instead of an organisation, ignore the jobs of this user of the site's daemon." placeholder:"NAME"`
	StopForwarding bool   `help:"Also delete and refuse the records, so that this node does not pass them on."`
	Undo           bool   `help:"Use and forward the records again."`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (peersIgnoreCmd) Help() string {
	return `Answers are then given as if the records had never arrived, which also applies to later ones.
Without --stop-forwarding, the node still stores them for its peers. Without an organisation,
lists what is ignored. The jobs of an ignored user are kept, but inform no colleague and are retracted.

A hub tells its members what it has stopped forwarding. With network.follow_hubs, they ignore
that too, and --undo overrides such an entry.

Examples:

  karasu peers ignore initech
  karasu peers ignore initech --workload 3f2a17c8
  karasu peers ignore initech --stop-forwarding
  karasu peers ignore initech --undo
  karasu peers ignore --user ada`
}

// Run changes or lists what is ignored.
func (c peersIgnoreCmd) Run(a *cmdutil.App) error {
	hasFlags := c.Workload != "" || c.StopForwarding || c.Undo
	isListing := c.Organisation == "" && c.User == ""
	if c.User != "" && (c.Organisation != "" || c.Workload != "" || c.StopForwarding) {
		return cmdutil.Usagef("--user cannot be combined with an organisation, --workload or --stop-forwarding")
	}
	if isListing && hasFlags {
		return cmdutil.Usagef("--workload, --stop-forwarding and --undo need an organisation")
	}
	if c.Undo && c.StopForwarding {
		return cmdutil.Usagef("--undo and --stop-forwarding are mutually exclusive; --undo also resumes forwarding")
	}
	service, err := cmdutil.Service(a, karasuv1connect.NewEvidenceServiceClient)
	if err != nil {
		return err
	}
	if isListing {
		res, err := service.ListIgnored(a.Ctx, connect.NewRequest(&karasuv1.ListIgnoredRequest{}))
		if err != nil {
			return err
		}
		return c.Show(a, res.Msg, func(w *bytes.Buffer) {
			printIgnored(w, res.Msg.GetIgnored())
			printNotFollowed(w, res.Msg)
		})
	}
	res, err := service.Ignore(a.Ctx, connect.NewRequest(&karasuv1.IgnoreRequest{
		Organisation: c.Organisation, Workload: c.Workload, StopForwarding: c.StopForwarding, Undo: c.Undo, User: c.User,
	}))
	if err != nil {
		return err
	}
	return c.Show(a, res.Msg, func(w *bytes.Buffer) {
		if c.User != "" {
			c.printUserChange(w)
		} else {
			c.printChange(w, res.Msg.GetChanged())
		}
		printIgnored(w, res.Msg.GetIgnored())
	})
}

func (c peersIgnoreCmd) printUserChange(w *bytes.Buffer) {
	user := report.Clean(c.User)
	if c.Undo {
		fmt.Fprintf(w, "Removed the entry for the user %s, whose jobs inform colleagues and are published again.\n", user)
		return
	}
	fmt.Fprintf(w, "Ignoring the user %s, whose jobs are kept, but inform no colleague and are not published.\n", user)
	fmt.Fprintf(w, "To undo: karasu peers ignore --user %s --undo\n", user)
}

func (c peersIgnoreCmd) printChange(w *bytes.Buffer, e *karasuv1.IgnoredEvidence) {
	subject := subjectOf(e)
	records := report.Counted(e.GetRecords(), "record")
	switch {
	case e.GetHub() != "":
		fmt.Fprintf(w, "No longer following the hubs' exclusion of %s. This node has %s of it.\n", subject, records)
	case c.Undo && e.GetStopForwarding():
		fmt.Fprintf(w, "Removed the entry for %s. Its records are fetched from peers again.\n", subject)
	case c.Undo:
		fmt.Fprintf(w, "Removed the entry for %s, which covered %s.\n", subject, records)
	case e.GetAnnounced():
		fmt.Fprintf(w, "Stopped forwarding %s, and deleted %s. Members that follow this hub ignore the copies that they have.\n", subject, records)
	case e.GetStopForwarding():
		fmt.Fprintf(w, "Stopped forwarding %s, and deleted %s. Peers keep the copies that they have.\n", subject, records)
	default:
		fmt.Fprintf(w, "Ignoring %s: %s, and any that arrive later.\n", subject, records)
	}
	if !c.Undo {
		fmt.Fprintf(w, "To undo: %s --undo\n", commandFor(e))
	}
}

func printIgnored(w *bytes.Buffer, ignored []*karasuv1.IgnoredEvidence) {
	t := report.NewTable("IGNORED", "WORKLOAD", "TOPIC", ">RECORDS", "FORWARDED", "ID").KeepAll()
	for _, e := range ignored {
		if e.GetUser() != "" {
			t.Add("user "+report.TableName(e.GetUser()), "all", "all", report.Unknown, "no", report.Unknown)
			continue
		}
		forwarded := "yes"
		if e.GetStopForwarding() || e.GetFormerNeighbour() {
			forwarded = "no"
		}
		t.Add(report.TableName(report.Dash(e.GetOrganisation())), cmp.Or(report.Short(e.GetWorkload()), "all"),
			cmp.Or(strings.TrimPrefix(e.GetTopic(), model.TopicPrefix), "all"), report.Number(e.GetRecords()), forwarded, e.GetOrganisationId())
	}
	t.Print(w, "Nothing is ignored.")
	for _, e := range ignored {
		if e.GetHub() != "" {
			fmt.Fprintf(w, "Hub %s excludes %s. To override that: %s --undo\n", e.GetHub(), subjectOf(e), commandFor(e))
		}
		if e.GetFormerNeighbour() {
			fmt.Fprintf(w, "The records of %s came over the local network, without either owner's choice. To use them: %s --undo\n", subjectOf(e), commandFor(e))
		}
	}
}

func printNotFollowed(w *bytes.Buffer, m *karasuv1.ListIgnoredResponse) {
	for _, e := range m.GetNotFollowed() {
		fmt.Fprintf(w, "Hub %s excludes %s, which this node does not follow.\n", e.GetHub(), subjectOf(e))
	}
}

func subjectOf(e *karasuv1.IgnoredEvidence) string {
	organisation := report.Clean(cmp.Or(e.GetOrganisation(), e.GetOrganisationId()))
	if e.GetWorkload() == "" {
		return organisation
	}
	return fmt.Sprintf("workload %s of %s", report.Short(e.GetWorkload()), organisation)
}

func commandFor(e *karasuv1.IgnoredEvidence) string {
	command := "karasu peers ignore " + e.GetOrganisationId()
	if e.GetWorkload() != "" {
		command += " --workload " + e.GetWorkload()
	}
	return command
}
