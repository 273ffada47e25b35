package node

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash"
	"io"
	"time"

	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/config/backup"
	"github.com/karasu-project/karasu/node/migration"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// backupChunk is how much of a backup one message of the API carries, in bytes.
const backupChunk = 256 << 10

// Backup sends a backup of the home, in order, while the daemon goes on. Each database
// is as it was at one moment, the commons somewhat later: what is shared of runs that came
// in between is withdrawn after a restore, as the runs are not there.
func (a *App) Backup(ctx context.Context, send func(*karasuv1.BackupResponse) error) error {
	onDisk, err := loadForBackup(a.home)
	if err != nil {
		return err
	}
	out := &chunkWriter{send: send, sum: sha256.New()}
	err = a.writeBackup(ctx, out, migration.BackupRequest{Private: a.private.Backup})
	if err == nil {
		err = out.flush()
	}
	if err != nil {
		return err
	}
	a.logger.InfoContext(ctx, "backup created", "bytes", out.total)
	return send(&karasuv1.BackupResponse{
		Sha256: hex.EncodeToString(out.sum.Sum(nil)), Organisation: a.config.Organisation, PeerId: a.signer.Host().String(),
		LeftOut: a.home.LeftOut(onDisk),
	})
}

// loadForBackup reads config.toml as a backup holds it. It may name other files than at the node's start.
func loadForBackup(home config.Home) (config.Config, error) {
	onDisk, err := config.Load(home)
	if err != nil {
		return onDisk, fmt.Errorf("a backup with this configuration could not be restored: %w", err)
	}
	return onDisk, nil
}

func (a *App) writeBackup(ctx context.Context, w io.Writer, r migration.BackupRequest) error {
	onDisk, err := loadForBackup(a.home)
	if err != nil {
		return err
	}
	files, err := a.home.BackupFiles()
	if err != nil {
		return err
	}
	if !r.OmitsConfiguredFiles {
		files = append(files, a.home.ConfiguredFiles(onDisk)...)
	}
	manifest := backup.Manifest{
		Format: r.Format, Version: a.options.Version, Created: time.Now(), Organisation: a.config.Organisation, PeerID: a.signer.Host().String(),
	}
	return backup.Write(ctx, w, backup.Source{Manifest: manifest, Files: files, Private: r.Private, Commons: a.commons.Backup})
}

// chunkWriter sends what is written in chunks.
type chunkWriter struct {
	send  func(*karasuv1.BackupResponse) error
	sum   hash.Hash
	buf   []byte
	total int64
}

func (c *chunkWriter) Write(b []byte) (int, error) {
	c.buf = append(c.buf, b...)
	if len(c.buf) < backupChunk {
		return len(b), nil
	}
	return len(b), c.flush()
}

func (c *chunkWriter) flush() error {
	if len(c.buf) == 0 {
		return nil
	}
	c.total += int64(len(c.buf))
	if _, err := c.sum.Write(c.buf); err != nil {
		return err
	}
	err := c.send(&karasuv1.BackupResponse{Chunk: c.buf})
	c.buf = nil // the message keeps it
	return err
}
