package migration

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/node/base/statefile"
	"github.com/karasu-project/karasu/store/private"
)

const (
	// BackupFile is the automatic backup in a home's data folder. Each migration replaces that of the one before.
	BackupFile = "before-migration.tar.gz"
	// earlierBackupFile is the one that release 0.16.0 made, if the home still has it.
	earlierBackupFile = "before-migration-to-0.16.0.tar.gz"
	// draftDir has a backup until it is complete, so that the next start can delete what a killed one has left.
	draftDir = ".unfinished-backup"
)

// backupFormats has, for each earlier format of the store, that of the backups which its releases read.
var backupFormats = map[int]int{1: 1, 2: 1, 3: 2}

// BackupRequest says what [Options.Backup] writes.
type BackupRequest struct {
	// Private writes the private store.
	Private func(context.Context, io.Writer) error
	// Format is that of the backup file, or 0 for today's.
	Format int
	// OmitsConfiguredFiles leaves out the further files that config.toml names, such as a catalog in CSV.
	OmitsConfiguredFiles bool
}

// backUpOlderFormat backs up a store that opening would relabel. As long as it has its old label, it is unchanged.
func (m *Migrator) backUpOlderFormat(ctx context.Context, o private.Options) error {
	dir := m.options.Home.PrivateDir()
	format := private.OlderFormat(dir)
	if format == 0 {
		return nil
	}
	if err := m.keepBackupWithDeletedRecords(format); err != nil {
		return err
	}
	return m.backUpBeforeMigration(ctx, BackupRequest{
		Private:              func(ctx context.Context, w io.Writer) error { return private.BackupDir(ctx, dir, o, w) },
		Format:               backupFormats[format],
		OmitsConfiguredFiles: format == 1, // release 0.1.0 would reject them
	})
}

// keepBackupWithDeletedRecords renames the backup of release 0.16.0, whose migration deleted records that may exist nowhere else.
func (m *Migrator) keepBackupWithDeletedRecords(storeFormat int) error {
	const formatOfThatRelease = 3
	home := m.options.Home
	kept := filepath.Join(home.DataDir, earlierBackupFile)
	_, neighboursErr := os.Stat(home.FormerNeighboursFile())
	_, keptErr := os.Stat(kept)
	if hadNeighbours, isKept := neighboursErr == nil, keptErr == nil; storeFormat != formatOfThatRelease || !hadNeighbours || isKept {
		return nil
	}
	if err := os.Rename(filepath.Join(home.DataDir, BackupFile), kept); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

func (m *Migrator) backUpBeforeMigration(ctx context.Context, r BackupRequest) error {
	if err := m.backUp(ctx, BackupFile, r); err != nil {
		return fmt.Errorf("the home was not migrated, because backing it up first failed: %w", err)
	}
	return nil
}

// backUpBeforeUpgrade covers an upgrade without a migration, which still names the stored logs again and so may
// rewrite their runs. An interrupted upgrade keeps its first backup.
func (m *Migrator) backUpBeforeUpgrade(ctx context.Context) error {
	if !m.DB.Upgraded() || m.state.ByThisProgram {
		return nil
	}
	name := "before-upgrade-" + notInFileName.ReplaceAllString(m.options.Version, "") + ".tar.gz"
	if _, err := os.Stat(filepath.Join(m.options.Home.DataDir, name)); err == nil {
		return nil
	}
	if err := m.backUp(ctx, name, BackupRequest{Private: m.DB.Backup}); err != nil {
		return fmt.Errorf("the home was not upgraded, because backing it up first failed: %w", err)
	}
	return nil
}

var notInFileName = lazyregexp.New(`[^\w.+-]`)

func (m *Migrator) backUp(ctx context.Context, name string, r BackupRequest) error {
	dataDir := m.options.Home.DataDir
	file, drafts := filepath.Join(dataDir, name), filepath.Join(dataDir, draftDir)
	m.options.Logger.InfoContext(ctx, "backing up the home before its upgrade; delete the file once the upgrade works", "file", file)
	if err := errors.Join(os.RemoveAll(drafts), os.Mkdir(drafts, 0o700)); err != nil {
		return err
	}
	draft := filepath.Join(drafts, name)
	err := statefile.Stream(draft, func(w io.Writer) error { return m.options.Backup(ctx, w, r) })
	if err == nil {
		err = os.Rename(draft, file)
	}
	return errors.Join(err, os.RemoveAll(drafts))
}
