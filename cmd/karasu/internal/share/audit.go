package share

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// AuditCmd is the command karasu audit.
type AuditCmd struct {
	Since cmdutil.Moment `help:"Start at a date such as 2026-11-30, or an age such as 24h or 7d." placeholder:"TIME"`
	Limit uint32         `help:"Show only the latest N entries." default:"1000" placeholder:"N"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (AuditCmd) Help() string {
	return `Reads audit.jsonl in the data directory, where the daemon logs the first 8 recipients of
each of your records, and its first export. Recipients may forward a record; the log cannot
show that. To see a record's contents, use karasu records show ID.

Examples:

  karasu audit --since 7d
  karasu audit --json`
}

// Run lists what has left.
func (c AuditCmd) Run(a *cmdutil.App) error {
	m, err := cmdutil.Call(a, cmdutil.Daemon.ListAudit, &karasuv1.ListAuditRequest{SinceUnixMillis: c.Since.UnixMillis(a.Now()), Limit: c.Limit})
	if err != nil {
		return err
	}
	return c.Show(a, m, func(w *bytes.Buffer) {
		t := report.NewTable("TIME", "TOPIC", "KIND", ">REVISION", ">BYTES", "VIA", "RECORD", "FIRST RECIPIENTS")
		for _, e := range m.GetEntries() {
			t.Add(report.LocalTime(e.GetUnixMillis()), shortTopic(e.GetTopic()), report.RecordKind(e.GetKind()), fmt.Sprint(e.GetRevision()), report.Size(float64(e.GetBytes())),
				e.GetVia(), e.GetId()[:min(16, len(e.GetId()))], recipients(e, m.GetOrganisations()))
		}
		t.Print(w, "No records have been sent.")
		if n, total := uint32(len(m.GetEntries())), m.GetTotal(); n < total {
			fmt.Fprintf(w, "The latest %s of %s; --limit shows more.\n", report.Number(n), report.Plural(total, "entry", "entries"))
		}
		if m.GetBeginsUnixMillis() > 0 {
			fmt.Fprintf(w, "The log begins at %s.\n", report.LocalTime(m.GetBeginsUnixMillis()))
		}
		if n := m.GetUnreadable(); n > 0 {
			fmt.Fprintf(w, "%s of the log cannot be read: another program has modified it.\n", report.Counted(n, "line"))
		}
	})
}

// recipients lists an entry's peer ids, each with the name that it claims.
func recipients(e *karasuv1.AuditEntry, names map[string]string) string {
	var words []string
	for _, id := range e.GetPeers() {
		words = append(words, id)
		if name := names[id]; name != "" {
			words = append(words, "("+report.Clean(name)+")")
		}
	}
	return strings.Join(words, " ")
}
