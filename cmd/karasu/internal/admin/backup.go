package admin

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"connectrpc.com/connect"
	"github.com/schollz/progressbar/v3"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/base/draft"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// BackupCmd is the command karasu backup.
type BackupCmd struct {
	File string `arg:"" help:"File to write, such as karasu-2026-12-01.tar.gz. It must not exist. - is standard output." type:"path"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (BackupCmd) Help() string {
	return `Writes the configuration, keys, both databases and the audit log to a file with mode 0600.
The file contains the organisation's private key and all raw runs, and is not encrypted.
Restore it with karasu restore.

Example:

  karasu backup /backups/karasu-$(date +%F).tar.gz`
}

// backedUp is the JSON form of what was written.
type backedUp struct {
	File         string   `json:"file"`
	Bytes        int64    `json:"bytes"`
	SHA256       string   `json:"sha256"`
	Organisation string   `json:"organisation"`
	PeerID       string   `json:"peer_id"`
	LeftOut      []string `json:"left_out"`
}

// Run writes a backup: in whole, or not at all.
func (c BackupCmd) Run(a *cmdutil.App) (err error) {
	if a.API != "" {
		return cmdutil.Usagef("a backup contains keys and raw runs, so it requires the unix socket: run it on the daemon's machine, without --api")
	}
	if c.File == "-" {
		if c.JSON || cmdutil.IsTerminal(a.Stdout) {
			return cmdutil.Usagef("backup - writes an archive to standard output: redirect it to a file, without --json or a terminal (kubectl exec -t)")
		}
		_, err := receiveBackup(a, a.Stdout)
		return err
	}
	if _, err := os.Lstat(c.File); err == nil {
		return fmt.Errorf("%s exists; choose another name", c.File)
	}
	const pattern = ".karasu-backup-*"
	if err := draft.Sweep(filepath.Dir(c.File), pattern); err != nil {
		a.Note("warning: a killed backup has left a part of its file: %v", err)
	}
	f, err := draft.CreateTemp(filepath.Dir(c.File), pattern) // mode 0600
	if err != nil {
		return fmt.Errorf("write the backup: %w", err)
	}
	defer func() {
		if err != nil {
			_ = f.Close()
			err = errors.Join(err, os.Remove(f.Name()))
		}
	}()
	last, err := receiveBackup(a, f)
	if err != nil {
		return err
	}
	info, err := f.Stat()
	if err == nil {
		// A link, unlike a rename, replaces nothing that has come meanwhile.
		err = errors.Join(f.Sync(), os.Link(f.Name(), c.File))
	}
	if err == nil {
		err = errors.Join(os.Remove(f.Name()), f.Close())
	}
	if err != nil {
		return fmt.Errorf("write the backup: %w", err)
	}
	return c.done(a, info.Size(), last)
}

// receiveBackup copies the daemon's backup to w, checks it and returns its closing message.
func receiveBackup(a *cmdutil.App, w io.Writer) (*karasuv1.BackupResponse, error) {
	client, err := a.UnixClient(cmdutil.BackupTimeout)
	if err != nil {
		return nil, err
	}
	stream, err := client.Backup(a.Ctx, connect.NewRequest(&karasuv1.BackupRequest{}))
	if err != nil {
		return nil, err
	}
	defer func() { _ = stream.Close() }() // read to its end, or of no more use
	sum := sha256.New()
	out := io.MultiWriter(w, sum)
	if cmdutil.IsTerminal(a.Stderr) {
		bar := progressbar.NewOptions64(-1, progressbar.OptionSetWriter(a.Stderr), progressbar.OptionSetDescription("backup"),
			progressbar.OptionShowBytes(true), progressbar.OptionThrottle(100*time.Millisecond), progressbar.OptionClearOnFinish())
		defer func() { _ = bar.Finish() }()
		out = io.MultiWriter(w, sum, bar)
	}
	var last *karasuv1.BackupResponse
	for stream.Receive() {
		m := stream.Msg()
		if last != nil {
			return nil, errors.New("unexpected data after the end of the backup; check the daemon's version (karasu status)")
		}
		if len(m.GetChunk()) == 0 {
			last = m
			continue
		}
		if _, err := out.Write(m.GetChunk()); err != nil {
			return nil, fmt.Errorf("write the backup: %w", err)
		}
	}
	if err := stream.Err(); err != nil {
		return nil, a.StreamError(err)
	}
	if got := hex.EncodeToString(sum.Sum(nil)); last == nil || got != last.GetSha256() {
		return nil, errors.New("the backup is incomplete; try again")
	}
	for _, file := range last.GetLeftOut() {
		a.Note("%s is referenced in config.toml but is outside the home, hidden or missing: it is not part of the backup", report.Clean(file))
	}
	return last, nil
}

// done says what was written.
func (c BackupCmd) done(a *cmdutil.App, bytes int64, m *karasuv1.BackupResponse) error {
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, backedUp{c.File, bytes, m.GetSha256(), m.GetOrganisation(), m.GetPeerId(), append([]string{}, m.GetLeftOut()...)})
	}
	_, err := fmt.Fprintf(a.Screen(), "Wrote %s, %s: %s (%s).\nIt contains the organisation's key and all raw runs. Restore it with: karasu restore %s --home DIR\n",
		c.File, report.Size(float64(bytes)), homeOf(m.GetOrganisation()), report.Clean(m.GetPeerId()), terminal.ShellWord(c.File))
	return err
}
