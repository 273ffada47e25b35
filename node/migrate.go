package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/node/base/statefile"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// migrationLogInterval is the time between progress lines of a migration.
const migrationLogInterval = 5 * time.Second

// openPrivate opens the private store and reports the progress of its migration, if any.
func (a *App) openPrivate(ctx context.Context) (*private.DB, error) {
	logger := a.logger.With("component", "private")
	migrates := private.NeedsMigration(a.home.PrivateDir())
	if migrates {
		if err := a.backUpUnmigrated(ctx, private.Options{Logger: logger}); err != nil {
			return nil, fmt.Errorf("the home was not migrated, because backing it up first failed: %w", err)
		}
	}
	var logged time.Time
	db, err := private.Open(ctx, a.home.PrivateDir(), private.Options{Logger: logger}, func(done, total int) {
		if logged.IsZero() || a.options.Migrating == nil && time.Since(logged) >= migrationLogInterval {
			logged = time.Now()
			logger.InfoContext(ctx, "migrating the private store; it is safe to interrupt", "done", done, "total", total)
		}
		if a.options.Migrating != nil {
			a.options.Migrating(done, total)
		}
		if done == total {
			logger.InfoContext(ctx, "migration complete", "total", total)
		}
	})
	if err != nil || migrates {
		return db, err
	}
	if err := a.backUpBeforeRewrite(ctx, db); err != nil {
		return nil, errors.Join(fmt.Errorf("the home was not upgraded, because backing it up first failed: %w", err), db.Close())
	}
	return db, nil
}

// backUpBeforeRewrite writes a backup if this start may rewrite runs that another version stored: it names
// their logs again, and marks the trials of older searches. An interrupted upgrade keeps its first backup.
func (a *App) backUpBeforeRewrite(ctx context.Context, db *private.DB) error {
	searches, _ := db.ListSearches(ctx) // unreadable ones are not rewritten either
	isOlder := func(s *karasuv1.Search) bool { return s.GetResult() == nil }
	if !db.Upgraded() && !slices.ContainsFunc(searches, isOlder) {
		return nil
	}
	version := notInFileName.ReplaceAllString(a.options.Version, "")
	file := filepath.Join(a.home.DataDir, "before-upgrade-"+version+".tar.gz")
	if _, err := os.Stat(file); err == nil {
		return nil
	}
	a.logger.InfoContext(ctx, "backing up the home before its upgrade; delete the file once the upgrade works", "file", file)
	return statefile.Stream(file, func(w io.Writer) error { return a.writeBackup(ctx, w, nil, db.Backup) })
}

var notInFileName = lazyregexp.New(`[^\w.+-]`)

// backUpUnmigrated writes a backup that the previous version can restore. The commons must be open.
func (a *App) backUpUnmigrated(ctx context.Context, o private.Options) error {
	file := filepath.Join(a.home.DataDir, "before-migration.tar.gz")
	a.logger.InfoContext(ctx, "backing up the home before its migration; delete the file once the upgrade works", "file", file)
	return statefile.Stream(file, func(w io.Writer) error {
		// The previous version would reject a backup with the files that the configuration names.
		return a.writeBackup(ctx, w, nil, func(ctx context.Context, w io.Writer) error { return private.BackupDir(ctx, a.home.PrivateDir(), o, w) })
	})
}
