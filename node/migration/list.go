package migration

import (
	"context"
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
}

// indexRuns replaces the indexes of release 0.1.0.
func (m *Migrator) indexRuns(ctx context.Context) error {
	return m.DB.MigrateIndexes(ctx, m.progress.within(ctx))
}
