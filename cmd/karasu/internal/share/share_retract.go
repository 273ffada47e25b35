package share

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

type shareRetractCmd struct {
	Job      string `help:"Retract this job." placeholder:"NAME"`
	Topic    string `help:"Retract this topic or pattern, such as aws-ec2/spark/*." placeholder:"PATTERN"`
	Workload string `help:"Retract this summary, which was recovered from peers after a restore. This cannot be undone." placeholder:"DIGITS"`
	Undo     bool   `help:"Resume publishing."`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (shareRetractCmd) Help() string {
	return `Withdraws the published records and publishes no new ones until --undo. Peers stop using
them, but may have kept copies. The retraction itself names the topic for one year, or for five
if your records last that long. Your runs are not deleted.
--topic matches only the given spelling of a program, and names other
spellings that remain published.

Waits up to ten seconds for the connected peers, and names those that have stored all your
retractions. If none has, a personal home's daemon keeps trying for up to a day. Without
--job or --topic, lists what is retracted and asks the peers again.

Examples:

  karasu share retract --job nightly-pagerank
  karasu share retract --topic 'aws-ec2/spark/*'
  karasu share retract --job nightly-pagerank --undo`
}

// what is retracted, as the command line says it.
func (c shareRetractCmd) what() string {
	if c.Job != "" {
		return "--job " + terminal.ShellWord(c.Job)
	}
	return "--topic " + terminal.ShellWord(c.Topic)
}

// Run retracts.
func (c shareRetractCmd) Run(a *cmdutil.App) error {
	if c.Job != "" && c.Topic != "" {
		return cmdutil.Usagef("--job and --topic are mutually exclusive")
	}
	if c.Undo && c.Job == "" && c.Topic == "" {
		return cmdutil.Usagef("--undo needs the --job or --topic that was retracted")
	}
	m, err := cmdutil.Call(a, cmdutil.Daemon.RetractShare, &karasuv1.RetractShareRequest{Job: c.Job, Topic: c.Topic, Workload: c.Workload, Undo: c.Undo})
	if err != nil {
		return err
	}
	held := a.NoteHold()
	var delivery string
	if m.GetUnconfirmedRetractions() > 0 && !c.JSON {
		delivery = explainDelivery(a, report.Counted(m.GetUnconfirmedRetractions(), "retraction"))
	}
	return c.Show(a, m, func(w *bytes.Buffer) {
		switch {
		case held:
		case c.Undo:
			fmt.Fprintf(w, "Publishing resumed: %s shared.\n", report.Counted(m.GetShared(), "record"))
		case c.Job != "" || c.Topic != "":
			if n := m.GetWithdrawn(); n > 0 {
				fmt.Fprintf(w, "%s withdrawn.\n", report.Counted(n, "record"))
			}
			if n := m.GetShared(); n > 0 { // such as what several jobs teach together
				fmt.Fprintf(w, "%s republished without it.\n", report.Plural(n, "record was", "records were"))
			}
			if m.GetWithdrawn()+m.GetShared() == 0 {
				fmt.Fprintln(w, "No published record had to change.")
			}
			printReceipts(w, m, delivery)
			fmt.Fprintf(w, "To resume publishing: karasu share retract %s --undo\n", c.what())
		case c.Workload != "":
			fmt.Fprintf(w, "%s withdrawn.\n", report.Counted(m.GetWithdrawn(), "record"))
			printReceipts(w, m, delivery)
		default:
			printReceipts(w, m, delivery)
		}
		printSpellings(w, m.GetPublishedSpellings())
		t := report.NewTable("RETRACTED", "NAME").KeepAll()
		for _, j := range m.GetJobs() {
			t.Add("job", j)
		}
		for _, p := range m.GetTopics() {
			t.Add("topic", strings.TrimPrefix(p, "/karasu/1/"))
		}
		if c.Workload == "" {
			t.Print(w, "Nothing is retracted.")
		}
		printRecovered(w, m.GetRecoveredStudies())
	})
}

// explainDelivery says how some retractions that no peer has confirmed will arrive.
func explainDelivery(a *cmdutil.App, retractions string) string {
	status, err := cmdutil.Call(a, cmdutil.Daemon.Status, &karasuv1.StatusRequest{})
	hasNetwork := len(status.GetNetworks()) > 0
	switch {
	case hasNetwork && status.GetIdleExitSeconds() > 0:
		return "No peer has confirmed " + retractions + ". The daemon keeps running and trying for up to a day, and karasu doctor names what is pending."
	case err == nil && !hasNetwork && hasOnlyExported(a):
		return "Your records were exported, so only a new file delivers the " + retractions + ". Send it to everyone who has the old one: karasu records export FILE"
	}
	return "No peer has confirmed " + retractions + ". Keep the daemon running until karasu status shows none pending."
}

// hasOnlyExported reports whether the home's latest records have left only in files.
func hasOnlyExported(a *cmdutil.App) bool {
	const examined = 1000
	log, err := cmdutil.Call(a, cmdutil.Daemon.ListAudit, &karasuv1.ListAuditRequest{Limit: examined})
	wasSent := func(e *karasuv1.AuditEntry) bool { return e.GetVia() != "export" }
	return err == nil && len(log.GetEntries()) > 0 && !slices.ContainsFunc(log.GetEntries(), wasSent)
}

func printRecovered(w *bytes.Buffer, studies []*karasuv1.RecoveredStudy) {
	if len(studies) == 0 {
		return
	}
	day := func(unix int64) string { return time.Unix(unix, 0).UTC().Format(time.DateOnly) }
	t := report.NewTable("WORKLOAD", "TOPIC", "PUBLISHED", "EXPIRES").KeepAll()
	for _, s := range studies {
		t.Add(report.Short(s.GetWorkload()), strings.TrimPrefix(s.GetTopic(), model.TopicPrefix), day(s.GetPublished()), day(s.GetExpires()))
	}
	fmt.Fprintln(w, "\nThese summaries of yours were recovered from peers, and stay published:")
	t.Print(w, "")
	fmt.Fprintln(w, "To retract one: karasu share retract --workload DIGITS")
}

func printSpellings(w *bytes.Buffer, topics []string) {
	if len(topics) == 0 {
		return
	}
	fmt.Fprintln(w, "Other spellings remain published. To retract them too:")
	for _, topic := range topics {
		fmt.Fprintf(w, "  karasu share retract --topic %s\n", terminal.ShellWord(topic))
	}
}

// printReceipts reports which peers have the retractions, and the delivery of any that has reached no peer.
func printReceipts(w *bytes.Buffer, m *karasuv1.RetractShareResponse, delivery string) {
	if former := m.GetFormerNetworks(); len(former) > 0 {
		fmt.Fprintf(w, "Note: %s.\n", report.Clean(report.Unreached(former)))
	}
	var confirmed, unconfirmed []string
	for _, r := range m.GetReceipts() {
		name := report.Clean(cmp.Or(r.GetOrganisation(), r.GetPeerId()))
		if r.GetMissing() == 0 {
			confirmed = append(confirmed, name)
		} else {
			unconfirmed = append(unconfirmed, name)
		}
	}
	printPeers(w, "Confirmed by", confirmed)
	printPeers(w, "Not confirmed by", unconfirmed)
	switch {
	case delivery != "":
		fmt.Fprintln(w, delivery)
	case m.GetWithdrawn() > 0 && len(m.GetReceipts()) == 0:
		fmt.Fprintln(w, "They had not left this home, so no confirmation is needed.")
	}
}

func printPeers(w *bytes.Buffer, label string, names []string) {
	const maxNames = 10
	total := len(names)
	if total == 0 {
		return
	}
	slices.Sort(names)
	if total > maxNames {
		names = append(names[:maxNames], report.Counted(total-maxNames, "other"))
	}
	fmt.Fprintf(w, "%s %s: %s.\n", label, report.Counted(total, "peer"), report.Listed(names))
}
