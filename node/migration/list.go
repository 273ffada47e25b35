package migration

import (
	"context"
	"os"

	"github.com/karasu-project/karasu/node/api/ignored"
	"github.com/karasu-project/karasu/node/base/conceal"
	"github.com/karasu-project/karasu/node/production/tuning"
	"github.com/karasu-project/karasu/node/training/elastic"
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
// No step deletes a run or a record: what should no longer count is marked, so that its owner can undo that.
// The first new step after a release must also raise the formats of the private store and of backups, and extend
// [backupFormats]. That release then refuses the home before it opens it.
var steps = []step{
	{name: "indexes", run: (*Migrator).indexRuns},
	{name: "command lines", run: (*Migrator).eraseCommandLines},
	{name: "observed jobs", run: (*Migrator).markObservedJobs},
	{name: "executions", run: (*Migrator).correctExecutions},
	{name: "training jobs", run: (*Migrator).addGPUsOfTrainingJobs},
	{name: "goals", run: (*Migrator).storeGoals},
	{name: "billing rates", run: (*Migrator).storeBills},
	// The holds precede every step that evaluates a job or changes which of its runs count.
	{name: "holds", needsServices: true, run: (*Migrator).storeHolds},
	// The trials precede every step that saves a search, after which it no longer looks like an old one.
	{name: "trials", needsServices: true, run: (*Migrator).convertTrials},
	{name: "spool", needsServices: true, run: (*Migrator).adoptSpool},
	{name: "search results", needsServices: true, run: (*Migrator).storeResults},
	{name: "ledgers", needsServices: true, run: (*Migrator).convertLedgers},
	{name: "approvals", needsServices: true, run: (*Migrator).noteApprovedRuns},
	{name: "neighbours", run: (*Migrator).partFromNeighbours},
	{name: "API settings", run: (*Migrator).keepPlainHTTP},
	{name: "allocations", run: (*Migrator).restoreAllocations},
	{name: "deleted data", run: (*Migrator).eraseDeletedData},
	{name: "exclusions", run: (*Migrator).keepExclusions},
}

// indexRuns replaces the indexes of release 0.1.0.
func (m *Migrator) indexRuns(ctx context.Context) error {
	return m.DB.MigrateIndexes(ctx, m.progress.within(ctx))
}

// eraseCommandLines replaces by hashes the command lines that release 0.9.0 stored, which may hold credentials.
func (m *Migrator) eraseCommandLines(ctx context.Context) error {
	return m.DB.RewriteLogbooks(ctx, m.progress.within(ctx), conceal.Logbook)
}

// markObservedJobs keeps karasu run from resizing the Slurm jobs that it has only observed since release 0.5.0.
func (m *Migrator) markObservedJobs(ctx context.Context) error {
	return m.DB.RewriteTunings(ctx, m.progress.within(ctx), tuning.MarkIfOnlyObserved)
}

// correctExecutions applies the rules that reading their logs again would apply.
func (m *Migrator) correctExecutions(ctx context.Context) error {
	return m.DB.MigrateExecutions(ctx, m.progress.within(ctx))
}

// addGPUsOfTrainingJobs adds those that the catalog of their release did not know.
func (m *Migrator) addGPUsOfTrainingJobs(ctx context.Context) error {
	return elastic.MigrateGPUs(ctx, m.DB, m.options.Catalog, m.progress.within(ctx))
}

// storeHolds stores the doubts of releases up to 0.13.0, which would otherwise end and let their jobs be published.
func (m *Migrator) storeHolds(ctx context.Context) error {
	notes, err := m.DB.HoldNotes()
	if err != nil {
		return err
	}
	return m.services.Sharing.MigrateHolds(ctx, notes, m.progress.within(ctx))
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

// noteApprovedRuns lets the approvals of release 0.7.0 end when their runs are replaced.
func (m *Migrator) noteApprovedRuns(ctx context.Context) error {
	return m.services.Sharing.MigrateApprovals(ctx, m.progress.within(ctx))
}

// restoreAllocations gives the unlabelled GPU runs of release 0.15.0 the CPUs or the nodes that it stored beside them.
func (m *Migrator) restoreAllocations(ctx context.Context) error {
	return m.DB.MigrateSizesWithoutGPUs(ctx, m.progress.within(ctx))
}

// eraseDeletedData removes from the database's files, at the next start, what releases up to 0.16.0 only marked as deleted.
func (m *Migrator) eraseDeletedData(context.Context) error { return m.DB.EraseDeleted() }

// keepExclusions leaves a hub's exclusions as they are, even if it has been upgraded and rolled back before.
func (m *Migrator) keepExclusions(context.Context) error {
	if _, err := os.Stat(m.options.Home.HoldFile()); err == nil { // the list is a backup's, so later decisions must win
		return nil
	}
	return ignored.MigrateDecisions(m.options.Home.HubExclusionsFile(), m.options.Commons)
}
