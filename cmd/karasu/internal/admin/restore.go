package admin

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/schollz/progressbar/v3"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/config/backup"
	"github.com/karasu-project/karasu/node/report"
)

// RestoreCmd is the command karasu restore.
type RestoreCmd struct {
	File   string `arg:"" help:"Archive created by karasu backup; - is standard input." type:"path"`
	Verify bool   `help:"Check that the backup can be restored and has the files to start, without creating a home."`
	JSON   bool   `name:"json" help:"Print JSON."`
}

// Help implements kong's interface for examples.
func (RestoreCmd) Help() string {
	return `Creates a home with the same identity, in a directory that is empty or does not exist. The
restore either completes or leaves nothing behind. If it is killed, its repeat removes what it
left. --verify does a trial restore in a private directory under TMPDIR, which needs as much
space as the home, and then removes it.

Stop the old daemon permanently before starting this one. Two daemons with one key sign
conflicting records, and peers then ignore both.

The restored daemon sends no records until you run karasu share resume. Repeat any imports
first. Summaries that were published after the backup stay published.

Examples:

  karasu restore karasu-2026-12-01.tar.gz --verify
  karasu restore karasu-2026-12-01.tar.gz --home /var/lib/karasu`
}

// restored is the JSON form of a backup's contents.
type restored struct {
	File         string    `json:"file"`
	Home         string    `json:"home"`
	Organisation string    `json:"organisation"`
	PeerID       string    `json:"peer_id"`
	Created      time.Time `json:"created"`
	Version      string    `json:"version"`
	PrivateKeys  int       `json:"private_keys"`
	CommonsKeys  int       `json:"commons_keys"`
}

// Run restores a home, or verifies a backup.
func (c RestoreCmd) Run(a *cmdutil.App) (err error) {
	keepPrivate()
	f, err := c.open(a)
	if err != nil {
		return fmt.Errorf("read the backup: %w", err)
	}
	defer func() { _ = f.Close() }() // only read
	in, finish := c.progress(a, f)
	defer finish()
	var done config.Restored
	var warnings []string
	dir := ""
	if c.Verify {
		var external []string
		done, external, err = config.TryRestore(a.Ctx, in)
		for _, file := range external {
			warnings = append(warnings, fmt.Sprintf("the restored daemon will also need %s, which was not checked", report.Clean(file)))
		}
	} else {
		var h config.Home
		if h, err = a.LocateHome(); err != nil {
			return err
		}
		dir = h.ConfigDir
		done, err = h.Restore(a.Ctx, in)
		warnings = append(h.RestoreWarnings(), "sharing is paused, because the backup lacks later removals, retractions and revoked approvals; "+
			"once the daemon has reconnected, review and resume it with: karasu share resume")
	}
	if errors.Is(err, backup.ErrDamaged) {
		return fmt.Errorf("%s: %w; nothing was written", c.File, err)
	}
	if errors.Is(err, config.ErrIncomplete) {
		return fmt.Errorf("%s: %w; correct the file and make a new backup, or add the file after restoring", c.File, err)
	}
	if err != nil {
		return err
	}
	finish()
	for _, text := range warnings {
		a.Note("%s", text)
	}
	m := done.Manifest
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, restored{c.File, dir, m.Organisation, m.PeerID, m.Created.UTC(), m.Version, done.PrivateKeys, done.CommonsKeys})
	}
	return a.Print(func(w *bytes.Buffer) {
		what := fmt.Sprintf("%s (%s) as of %s", homeOf(m.Organisation), report.Clean(m.PeerID), m.Created.UTC().Format("2006-01-02 15:04:05 MST"))
		if c.Verify {
			fmt.Fprintf(w, "%s is valid: %s, written by version %s, with %d entries of the private database and %d of the commons.\n", c.File, what, report.Clean(m.Version), done.PrivateKeys, done.CommonsKeys)
			return
		}
		fmt.Fprintf(w, "Restored %s to %s.\n", what, dir)
		fmt.Fprintln(w, "Never run two daemons with one identity: stop the old one permanently, then start this one with: "+a.DaemonCommand())
	})
}

// open copies standard input to an unlinked temporary file, because a restore reads it twice.
func (c RestoreCmd) open(a *cmdutil.App) (*os.File, error) {
	if c.File != "-" {
		return os.Open(c.File)
	}
	f, err := os.CreateTemp("", "karasu-backup-*")
	if err != nil {
		return nil, err
	}
	if err = os.Remove(f.Name()); err == nil {
		_, err = io.Copy(io.NewOffsetWriter(f, 0), a.Stdin)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// progress shows on a terminal how far the file has been read. The file is read twice
// where it is restored.
func (RestoreCmd) progress(a *cmdutil.App, f *os.File) (in io.ReadSeeker, finish func()) {
	info, err := f.Stat()
	if err != nil || !cmdutil.IsTerminal(a.Stderr) {
		return f, func() {}
	}
	bar := progressbar.NewOptions64(info.Size(), progressbar.OptionSetWriter(a.Stderr), progressbar.OptionSetDescription("reading"),
		progressbar.OptionShowBytes(true), progressbar.OptionThrottle(100*time.Millisecond), progressbar.OptionClearOnFinish())
	return &barReader{f, bar}, func() { _ = bar.Finish() }
}

// barReader moves a bar as a file is read.
type barReader struct {
	*os.File

	bar *progressbar.ProgressBar
}

func (b *barReader) Read(p []byte) (int, error) {
	n, err := b.File.Read(p)
	_ = b.bar.Add(n) // what cannot be drawn is nobody's loss
	return n, err
}

func (b *barReader) Seek(offset int64, whence int) (int64, error) {
	b.bar.Reset()
	return b.File.Seek(offset, whence)
}
