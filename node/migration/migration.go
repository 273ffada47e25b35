// Package migration brings what any release has stored in a home into today's format, so that no other code needs
// to know an earlier one. The migrations are one ordered list, in list.go. One that needs the internals of another
// package calls a function in that package's migrate.go.
//
// Before the first change, the home is backed up and its private store gets a label that earlier releases refuse.
// The store then counts the migrations that have ended, so that a start which is interrupted or killed resumes.
// A restored backup passes through the same list, and a new home through none of it.
package migration

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/api/sharing"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/production/tuning"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/private"
)

// Options are the dependencies of a [Migrator]. All but Progress are required.
type Options struct {
	Home    config.Home
	Config  config.Config
	Catalog *catalog.Catalog
	Commons *commons.DB
	// Organisation is the one for which the home signs.
	Organisation peer.ID
	// Version is that of the running program.
	Version string
	// Backup writes a backup of the home.
	Backup func(context.Context, io.Writer, BackupRequest) error
	Logger *slog.Logger
	// Progress receives the share of the list that is done. If it is nil, progress is logged.
	Progress func(done, total int)
}

// Services are those that some migrations need. They must not be started, and since they keep what they have read
// before the migration, they must be discarded after it.
type Services struct {
	Sharing *sharing.Service
	Advisor *advisor.Advisor
	Tuning  *tuning.Service
}

// Migrator is a private store with the migrations that remain. It is not safe for concurrent use.
type Migrator struct {
	// DB is the open store, which the caller closes.
	DB *private.DB

	options  Options
	services Services
	state    private.MigrationState
	progress progress
}

// Open opens or creates the private store of a home, and migrates it as far as that needs no services. Nothing may
// be published or answered from the store while [Migrator.IsPending]. If a later release has migrated it, the error
// wraps [private.ErrFormat].
func Open(ctx context.Context, o Options) (*Migrator, error) {
	m := &Migrator{options: o, progress: progress{logger: o.Logger, report: o.Progress, steps: len(steps)}}
	dir, storeOptions := o.Home.PrivateDir(), private.Options{Logger: o.Logger}
	if err := m.backUpOlderFormat(ctx, storeOptions); err != nil {
		return nil, err
	}
	var err error
	if m.DB, err = private.Open(dir, storeOptions); err != nil {
		return nil, err
	}
	if err = m.begin(ctx); err == nil {
		err = m.runWhile(ctx, func(s step) bool { return !s.needsServices })
	}
	if err != nil {
		return nil, errors.Join(err, m.DB.Close())
	}
	return m, nil
}

// IsPending reports whether [Migrator.Finish] has work to do.
func (m *Migrator) IsPending() bool { return m.state.Done < len(steps) }

// Finish runs the remaining migrations.
func (m *Migrator) Finish(ctx context.Context, s Services) error {
	m.services = s
	return m.runWhile(ctx, func(step) bool { return true })
}

// begin reads the store's state. Before a migration, it stores the list's length, by which a release with a
// shorter list knows to refuse the store, and this one that its backup has been made.
func (m *Migrator) begin(ctx context.Context) (err error) {
	if m.state, err = m.DB.MigrationState(); err != nil {
		return err
	}
	switch s := m.state; {
	case s.IsNew:
		m.state = private.MigrationState{Done: len(steps)}
	case s.Target > len(steps):
		return fmt.Errorf("store: %s %w: a later release has migrated it", m.options.Home.PrivateDir(), private.ErrFormat)
	case s.Done == len(steps):
		return m.backUpBeforeUpgrade(ctx)
	case s.Done == s.Target && s.InThisFormat:
		// An earlier program has completed its shorter list. In every other case there is a backup already:
		// the store was restored from one, had an older format a moment ago, or is half migrated.
		if err := m.backUpBeforeMigration(ctx, BackupRequest{Private: m.DB.Backup}); err != nil {
			return err
		}
	}
	m.state.Target = len(steps)
	return m.DB.SetMigrationState(m.state)
}

// runWhile runs the remaining steps up to the first that cannot run yet.
func (m *Migrator) runWhile(ctx context.Context, canRun func(step) bool) error {
	for m.IsPending() && canRun(steps[m.state.Done]) {
		s := steps[m.state.Done]
		m.progress.begin(ctx, m.state.Done, s.name)
		err := s.run(m, ctx)
		if err == nil {
			err = ctx.Err() // the step may have skipped work because of it
		}
		if err == nil {
			m.state.Done++
			err = m.DB.SetMigrationState(m.state)
		}
		if err != nil {
			return fmt.Errorf("migrating the home's %s, which resumes at the next start: %w", s.name, err)
		}
		if !m.IsPending() {
			m.progress.end(ctx)
		}
	}
	return nil
}

// forEach migrates the items of a step, and reports its progress.
func forEach[T any](ctx context.Context, m *Migrator, items []T, migrate func(T) error) error {
	report := m.progress.within(ctx)
	for i, item := range items {
		if err := errors.Join(ctx.Err(), migrate(item)); err != nil {
			return err
		}
		report(i+1, len(items))
	}
	return nil
}

// tolerate logs why one job could not be evaluated, for example because the catalog has lost its machine type. That must
// not keep the daemon from starting. It returns only an error that a later start may not have.
func (m *Migrator) tolerate(ctx context.Context, job string, err error) error {
	if err == nil || ctx.Err() != nil || errors.Is(err, private.ErrDiskFull) {
		return err
	}
	m.options.Logger.WarnContext(ctx, "a job was migrated only in part", "job", job, "error", err)
	return nil
}
