package share

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/recordfile"
	"github.com/karasu-project/karasu/node/base/statefile"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

type recordsExportCmd struct {
	File string `arg:"" help:"File to write, such as knowledge.karasu. An earlier export is replaced. - is standard output." type:"path"`
	Org  string `help:"Set the organisation name of a personal home that has none yet." placeholder:"NAME"`
	Yes  bool   `short:"y" help:"Make the first export of a personal home without asking."`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (recordsExportCmd) Help() string {
	return `Writes your organisation's published records and retractions, still signed, and enters them in
the audit log. Records of other organisations are never exported. Whoever gets the file can read
it and pass it on, also outside your circle; karasu share preview shows the records. Jobs that
are held for a doubt are left out, with a warning.

Examples:

  karasu share publish && karasu records export knowledge.karasu`
}

// exported is the JSON form of what was written.
type exported struct {
	File        string   `json:"file"`
	Records     int      `json:"records"`
	Retractions int      `json:"retractions"`
	Topics      []string `json:"topics"`
}

// Run writes the file whole, or not at all.
func (c recordsExportCmd) Run(a *cmdutil.App) error {
	if err := c.checkTarget(a); err != nil {
		return err
	}
	doubts, err := a.ListDoubts()
	if err != nil {
		return err
	}
	a.NoteHeld(doubts)
	holdsJobs := len(doubts) > 0
	if err := c.nameHome(a, holdsJobs); err != nil {
		return err
	}
	service, err := cmdutil.Service(a, karasuv1connect.NewCommonsServiceClient)
	if err != nil {
		return err
	}
	res, err := service.ExportRecords(a.Ctx, connect.NewRequest(&karasuv1.ExportRecordsRequest{}))
	if err != nil {
		return err
	}
	m := res.Msg
	if len(m.GetTopics()) == 0 && !holdsJobs {
		return errors.New("nothing is published, so there is nothing to export; karasu share preview shows why")
	}
	write := func(w io.Writer) error { return recordfile.Write(w, m.GetEnvelopes()) }
	if c.File == "-" {
		return write(a.Stdout)
	}
	// A web server must never serve half of the file. It holds only published records, so the umask decides its mode.
	if err := statefile.StreamWithMode(c.File, 0o666, write); err != nil {
		return fmt.Errorf("write %s: %w", c.File, err)
	}
	retractions := int(m.GetRetractions())
	done := exported{c.File, len(m.GetEnvelopes()) - retractions, retractions, append([]string{}, m.GetTopics()...)}
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, done)
	}
	return a.Print(func(w *bytes.Buffer) {
		fmt.Fprintf(w, "Exported %s and %s in %s to %s.\n",
			report.Counted(done.Records, "record"), report.Counted(done.Retractions, "retraction"), report.Counted(len(done.Topics), "topic"), c.File)
	})
}

// checkTarget runs first, so that the audit log lists no export that could not be written.
func (c recordsExportCmd) checkTarget(a *cmdutil.App) error {
	if c.File == "-" {
		if c.JSON || cmdutil.IsTerminal(a.Stdout) {
			return cmdutil.Usagef("records export - writes binary data to standard output: redirect it to a file, without --json")
		}
		return nil
	}
	if err := cmdutil.CanWrite("the export", c.File); err != nil {
		return err
	}
	existing, err := os.Open(c.File)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer existing.Close() //nolint:errcheck // only read
	info, err := existing.Stat()
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return cmdutil.Usagef("%s is not a regular file; use - for standard output", c.File)
	}
	if _, err := recordfile.Check(existing); info.Size() > 0 && errors.Is(err, recordfile.ErrFormat) {
		return cmdutil.Usagef("%s exists and is not an earlier export; choose another name", c.File)
	}
	return nil
}
