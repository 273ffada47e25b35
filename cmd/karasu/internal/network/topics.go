package network

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// TopicsCmd is the command karasu topics.
type TopicsCmd struct {
	List topicsListCmd `cmd:"" default:"withargs" help:"List topics and their record counts (the default)."`
	Show topicsShowCmd `cmd:"" help:"Show who contributes to a topic or an algorithm, how it scales and where it fails."`

	All bool `help:"Include topics that peers announce and this node has no records of."`
	cmdutil.JSONFlag
}

type topicsListCmd struct{}

// Help implements kong's interface for examples.
func (topicsListCmd) Help() string {
	return `Topics are grouped by program. COUNTS AS names the program of a topic that spells it differently.
With --all, NODES counts the contributors and hubs that announce a topic, and MAX RECORDS is
the highest count that one of them claims. Topics matching network.subscribe are fetched
automatically; with network.keep = "used", only the programs that you publish or ask about are.

Once five of your jobs have a peer and three measured sizes, it also says how well those sizes
could be forecast with and without peers.

Examples:

  karasu topics
  karasu topics --all
  karasu topics --all --json`
}

// Run lists topics.
func (topicsListCmd) Run(a *cmdutil.App, c *TopicsCmd) error {
	res, err := cmdutil.Call(a, cmdutil.Daemon.ListTopics, &karasuv1.ListTopicsRequest{All: c.All, CompareForecasts: true})
	if err != nil {
		return err
	}
	if !c.All {
		defer a.NoteKeepsUsed()
	}
	return c.JSONFlag.Show(a, res, func(w *bytes.Buffer) {
		defer printWorth(w, res)
		if c.All {
			c.table(w, res.GetTopics())
			return
		}
		t := report.NewTable("TOPIC", ">PEERS", ">ORGANISATIONS", ">OWN RECORDS", ">RECEIVED", "SHARE POLICY", "COUNTS AS")
		for _, x := range report.ByProgram(res.GetTopics()) {
			t.Add(strings.TrimPrefix(x.GetName(), "/karasu/1/"), report.Number(x.GetPeers()), report.Number(x.GetOrganisations()),
				report.Number(x.GetOwnRecords()), report.Number(x.GetReceivedRecords()), report.Dash(x.GetPolicy()), countsAs(x))
		}
		t.HideUnknown("COUNTS AS").Print(w, "No topics are known yet.")
	})
}

// printWorth says what peers' records were worth to the user's jobs.
func printWorth(w *bytes.Buffer, res *karasuv1.ListTopicsResponse) {
	if text := report.WorthOfPeers(res); len(text) > 0 {
		fmt.Fprintf(w, "\n%s\n", strings.Join(text, "\n"))
	}
}

// table is of what the network knows.
func (TopicsCmd) table(w *bytes.Buffer, topics []*karasuv1.Topic) {
	const few = 3 // names a line
	t := report.NewTable("TOPIC", ">NODES", ">MAX RECORDS", ">STORED", "SUBSCRIBED", "ANNOUNCED BY", "COUNTS AS")
	for _, x := range report.ByProgram(topics) {
		part := "no"
		if x.GetJoined() {
			part = "yes"
		}
		names := x.GetAnnouncedBy()
		by := report.Listed(names[:min(few, len(names))])
		if len(names) > few {
			by = strings.Join(names[:few], ", ") + ", ..."
		}
		t.Add(strings.TrimPrefix(x.GetName(), "/karasu/1/"), report.Number(x.GetAnnouncers()), report.Number(x.GetAnnouncedRecords()),
			report.Number(x.GetOwnRecords()+x.GetReceivedRecords()), part, report.Dash(by), countsAs(x))
	}
	t.HideUnknown("COUNTS AS").Print(w, "No topics are known yet.")
}

// countsAs names a topic's program if the topic spells it differently.
func countsAs(t *karasuv1.Topic) string {
	if strings.HasSuffix(t.GetName(), "/"+t.GetProgram()) {
		return report.Unknown
	}
	return report.Dash(t.GetProgram())
}
