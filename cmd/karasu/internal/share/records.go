package share

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// RecordsCmd is the command karasu records.
type RecordsCmd struct {
	List   recordsListCmd   `cmd:"" help:"List own and received records."`
	Show   recordsShowCmd   `cmd:"" help:"Show a record's contents, signature and expiry."`
	Export recordsExportCmd `cmd:"" help:"Write your organisation's published records to a file."`
	Import recordsImportCmd `cmd:"" help:"Validate and store the records in a file or at a URL."`
}

// kindName is a kind of record by its name, such as run_summary.
type kindName karasuv1.RecordKind

// UnmarshalText implements [encoding.TextUnmarshaler].
func (k *kindName) UnmarshalText(text []byte) error {
	name := strings.ToUpper(strings.ReplaceAll(string(text), "-", "_"))
	v, ok := karasuv1.RecordKind_value["RECORD_KIND_"+name]
	if !ok || v == 0 {
		return fmt.Errorf("must be one of %s: %q", strings.Join(kindNames(), ", "), text)
	}
	*k = kindName(v)
	return nil
}

// kindNames lists the kinds of record by number.
func kindNames() []string {
	var numbers []int32
	for n := range karasuv1.RecordKind_name {
		if n != 0 {
			numbers = append(numbers, n)
		}
	}
	slices.Sort(numbers)
	names := make([]string, len(numbers))
	for i, n := range numbers {
		names[i] = report.RecordKind(karasuv1.RecordKind(n))
	}
	return names
}

type recordsListCmd struct {
	Topic  string   `help:"Filter by topic or pattern, such as aws-ec2/spark/*." placeholder:"PATTERN"`
	Author string   `help:"Filter by peer id or organisation name." placeholder:"ID|NAME"`
	Kind   kindName `help:"Filter by kind, such as run_summary, support_model, runtime_model or retraction." placeholder:"KIND"`
	Usable bool     `help:"List only active records."`
	Limit  uint32   `help:"Maximum number of records." default:"1000" placeholder:"N"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (recordsListCmd) Help() string {
	return `Examples:

  karasu records list --topic 'aws-ec2/spark/*' --kind run_summary
  karasu records list --author acme --json`
}

// Run lists records.
func (c recordsListCmd) Run(a *cmdutil.App) error {
	res, err := cmdutil.Call(a, cmdutil.Daemon.ListRecords, &karasuv1.ListRecordsRequest{
		Topic: c.Topic, Author: c.Author, Kind: karasuv1.RecordKind(c.Kind), Usable: c.Usable, Limit: c.Limit,
	})
	if err != nil {
		return err
	}
	return c.Show(a, res, func(w *bytes.Buffer) {
		t := report.NewTable("ID", "TOPIC", "KIND", "ORGANISATION", "AUTHOR", ">REVISION", "CREATED", "UNTIL", ">BYTES", "STATE")
		for _, r := range res.GetRecords() {
			t.Add(r.GetId()[:min(16, len(r.GetId()))], shortTopic(r.GetTopic()), report.RecordKind(r.GetKind()), report.TableName(report.Dash(r.GetOrganisation())), authorOf(r),
				fmt.Sprint(r.GetRevision()), report.Day(r.GetCreated()), report.Day(r.GetNotAfter()), report.Size(float64(r.GetBytes())), stateText(r.GetState()))
		}
		t.Print(w, "No matching records.")
		if n, total := uint32(len(res.GetRecords())), res.GetTotal(); n < total {
			fmt.Fprintf(w, "The first %s of %s; --limit shows more.\n", report.Number(n), report.Counted(total, "record"))
		}
	})
}

func shortTopic(s string) string { return strings.TrimPrefix(s, "/karasu/1/") }

// authorOf tells own records from those of others.
func authorOf(r *karasuv1.HeldRecord) string {
	if r.GetOwn() {
		return "this node"
	}
	return r.GetAuthor()
}

func stateText(s karasuv1.RecordState) string {
	return map[karasuv1.RecordState]string{
		karasuv1.RecordState_RECORD_STATE_USABLE:       "active",
		karasuv1.RecordState_RECORD_STATE_RETRACTION:   "retraction",
		karasuv1.RecordState_RECORD_STATE_EQUIVOCAL:    "conflicting",
		karasuv1.RecordState_RECORD_STATE_EXPIRED:      "expired",
		karasuv1.RecordState_RECORD_STATE_UNKNOWN_KIND: "relayed",
		karasuv1.RecordState_RECORD_STATE_IGNORED:      "ignored",
	}[s]
}

// stateReason says in words what a state means.
func stateReason(s karasuv1.RecordState) string {
	return map[karasuv1.RecordState]string{
		karasuv1.RecordState_RECORD_STATE_USABLE:       "active: the newest revision, not withdrawn and not expired",
		karasuv1.RecordState_RECORD_STATE_RETRACTION:   "retracts the author's record with this key",
		karasuv1.RecordState_RECORD_STATE_EQUIVOCAL:    "conflicting: its author signed two bodies with one revision, so neither is used",
		karasuv1.RecordState_RECORD_STATE_EXPIRED:      "expired: not used, and will be deleted",
		karasuv1.RecordState_RECORD_STATE_UNKNOWN_KIND: "relayed only: this version does not know its kind",
		karasuv1.RecordState_RECORD_STATE_IGNORED:      "ignored: relayed, but not used; see karasu peers ignore",
	}[s]
}

type recordsShowCmd struct {
	ID string `arg:"" help:"Record ID, or a prefix of at least 8 digits."`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (recordsShowCmd) Help() string {
	return `The table shows every field of a summary or a model; --json shows them as they are encoded.

Example:

  karasu records show 3f2a90c1`
}

// Run shows a record.
func (c recordsShowCmd) Run(a *cmdutil.App) error {
	m, err := cmdutil.Call(a, cmdutil.Daemon.GetRecord, &karasuv1.GetRecordRequest{Id: c.ID})
	if err != nil {
		return err
	}
	return c.Show(a, m, func(w *bytes.Buffer) {
		h := m.GetHeld()
		line := func(name, format string, args ...any) {
			fmt.Fprintf(w, "%-12s  %s\n", name, report.Clean(fmt.Sprintf(format, args...)))
		}
		line("id", "%s", h.GetId())
		line("topic", "%s", h.GetTopic())
		line("kind", "%s", report.RecordKind(h.GetKind()))
		line("key", "%s", h.GetKey())
		line("revision", "%d", h.GetRevision())
		line("organisation", "%s (self-declared)", report.Dash(h.GetOrganisation()))
		own := ""
		if h.GetOwn() {
			own = ", this node"
		}
		line("author", "%s%s", h.GetAuthor(), own)
		signature := "the author's"
		if m.GetHost() != "" {
			signature = "of host " + m.GetHost() + ", delegated by the author"
		}
		if p := m.GetSignatureProblem(); p != "" {
			signature = p
		}
		line("signature", "%s", signature)
		line("created", "%s", report.Day(h.GetCreated()))
		line("until", "%s (%s)", report.Day(h.GetNotAfter()), lasting(a, h.GetNotAfter()))
		line("size", "%s", report.Size(float64(h.GetBytes())))
		line("state", "%s", stateReason(h.GetState()))
		switch {
		case m.GetBodyProblem() != "":
			line("body", "%s of %s", m.GetBodyProblem(), report.Size(float64(len(m.GetRecord().GetBody()))))
		default:
			report.PrintRecordBody(w, m)
		}
	})
}

// lasting says how long something is still to last, in days.
func lasting(a *cmdutil.App, unix int64) string {
	left := time.Unix(unix, 0).Sub(a.Now())
	if left < 0 {
		return "over"
	}
	return "in " + report.Counted(int(left.Hours()/24), "day")
}
