package node

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"time"

	"github.com/karasu-project/karasu/node/internal/atomicfile"
	"github.com/karasu-project/karasu/store/private"
)

// migrationLogInterval is the time between progress lines of a migration.
const migrationLogInterval = 5 * time.Second

// openPrivate opens the private store and reports the progress of its migration, if any.
func (a *App) openPrivate(ctx context.Context) (*private.DB, error) {
	logger := a.logger.With("component", "private")
	if private.NeedsMigration(a.home.PrivateDir()) {
		if err := a.backUpUnmigrated(ctx, private.Options{Logger: logger}); err != nil {
			return nil, fmt.Errorf("the home was not migrated, because backing it up first failed: %w", err)
		}
	}
	var logged time.Time
	return private.Open(ctx, a.home.PrivateDir(), private.Options{Logger: logger}, func(done, total int) {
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
}

// backUpUnmigrated writes a backup that the previous version can restore. The commons must be open.
func (a *App) backUpUnmigrated(ctx context.Context, o private.Options) error {
	file := filepath.Join(a.home.DataDir, "before-migration.tar.gz")
	a.logger.InfoContext(ctx, "backing up the home before its migration; delete the file once the upgrade works", "file", file)
	return atomicfile.Stream(file, func(w io.Writer) error {
		// The previous version would reject a backup with the files that the configuration names.
		return a.writeBackup(ctx, w, nil, func(ctx context.Context, w io.Writer) error { return private.BackupDir(ctx, a.home.PrivateDir(), o, w) })
	})
}
