package migration

import (
	"context"

	"github.com/karasu-project/karasu/node/base/conceal"
	"github.com/karasu-project/karasu/node/production/tuning"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// step is one migration.
type step struct {
	// name says in the log what is migrated.
	name string
	// needsServices is true if run uses [Migrator.services].
	needsServices bool
	// run may be interrupted anywhere, and is then called again from its beginning. It must therefore leave alone
	// what it has already converted, and write in transactions whose size does not depend on that of the home.
	run func(*Migrator, context.Context) error
}

// steps run in this order. A store counts those that it has passed, so append a new one, and never move or remove one.
var steps = []step{
	{name: "indexes", run: (*Migrator).indexRuns},
	{name: "command lines", run: (*Migrator).eraseCommandLines},
	{name: "observed jobs", run: (*Migrator).markObservedJobs},
	{name: "ledgers", needsServices: true, run: (*Migrator).convertLedgers},
}

// indexRuns replaces the indexes of release 0.1.0.
func (m *Migrator) indexRuns(ctx context.Context) error {
	return m.DB.MigrateIndexes(ctx, m.progress.within(ctx))
}

// eraseCommandLines replaces by hashes the command lines that release 0.9.0 stored, which may hold credentials.
func (m *Migrator) eraseCommandLines(ctx context.Context) error {
	return m.DB.RewriteLogbooks(ctx, m.progress.within(ctx), func(_ string, logbook *karasuv1.Logbook) bool { return conceal.Logbook(logbook) })
}

// markObservedJobs keeps karasu run from resizing the Slurm jobs that it has only observed since release 0.5.0.
func (m *Migrator) markObservedJobs(ctx context.Context) error {
	return m.DB.RewriteTunings(ctx, m.progress.within(ctx), tuning.MarkIfOnlyObserved)
}

// convertLedgers converts the tuning states of releases up to 0.13.0.
func (m *Migrator) convertLedgers(ctx context.Context) error {
	tuned := m.services.Tuning
	return forEach(ctx, m, tuned.Statuses(), func(t *karasuv1.TuningStatus) error {
		if err := tuned.MigrateLedger(ctx, t.GetJob()); err != nil {
			return err
		}
		return m.tolerate(ctx, t.GetJob(), tuned.MigrateSlowdowns(ctx, t.GetJob()))
	})
}
