package private

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/karasu-project/karasu/store/internal/kv"
)

// migrationKey holds a [storedMigrationState]. A database of format 1 or 2 lacks it until its migration begins.
const migrationKey = "m"

// MigrationState says how far a database is through the list of migrations, which package node/migration has.
type MigrationState struct {
	// Done counts the migrations that have ended.
	Done int `json:"done"`
	// Target is the length of the list when a migration last began. It is stored before the first change.
	Target int `json:"target"`
	// IsNew is true from the creation of a database until its first state is stored. It needs no migration.
	IsNew bool `json:"new,omitempty"`
	// ByThisProgram is true if the running program has stored the state. Storing a state ignores it.
	ByThisProgram bool `json:"-"`
	// InThisFormat is true if the database had today's label when the state was stored. Storing a state ignores it.
	InThisFormat bool `json:"-"`
}

type storedMigrationState struct {
	MigrationState
	Program []byte `json:"program,omitempty"`
	Kind    string `json:"kind,omitempty"`
}

// OlderFormat returns the format of the closed database in dir, such as 2, if opening it would make it
// unreadable for the release that wrote it. Otherwise it returns 0.
func OlderFormat(dir string) int { return kv.OlderVersion(dir, kind) }

// MigrationState returns the zero value if no migration has begun.
func (d *DB) MigrationState() (MigrationState, error) {
	var stored storedMigrationState
	err := d.kv.View(func(t *kv.Txn) error {
		value, err := t.Get([]byte(migrationKey))
		if err == nil {
			stored, err = decodeMigrationState(value)
		}
		return err
	})
	if errors.Is(err, ErrNotFound) {
		return MigrationState{}, nil
	}
	stored.ByThisProgram, stored.InThisFormat = bytes.Equal(stored.Program, d.cache.program[:]), stored.Kind == kind
	return stored.MigrationState, err
}

// SetMigrationState returns once the state is on disk.
func (d *DB) SetMigrationState(s MigrationState) error {
	return d.kv.Update(func(t *kv.Txn) error { return storedMigrationState{s, d.cache.program[:], kind}.store(t) })
}

func (s storedMigrationState) store(t *kv.Txn) error {
	value, err := json.Marshal(s)
	if err != nil {
		return fmt.Errorf("state of the migration: %w", err)
	}
	return t.Set([]byte(migrationKey), value)
}

func decodeMigrationState(value []byte) (s storedMigrationState, _ error) {
	if err := json.Unmarshal(value, &s); err != nil {
		return s, fmt.Errorf("%w: state of the migration: %w", ErrCorrupt, err)
	}
	if s.Done < 0 || s.Done > s.Target {
		return s, fmt.Errorf("%w: %d of %d migrations are done", ErrCorrupt, s.Done, s.Target)
	}
	return s, nil
}

// initialiseIfEmpty stores the keys that tell a new database from one of an earlier format.
func initialiseIfEmpty(k *kv.DB) error {
	var isEmpty bool
	if err := k.View(func(t *kv.Txn) error { isEmpty = t.IsEmpty(); return nil }); err != nil || !isEmpty {
		return err
	}
	return k.Update(func(t *kv.Txn) error {
		state := storedMigrationState{MigrationState: MigrationState{IsNew: true}}
		return errors.Join(state.store(t), t.Set([]byte{statePrefix}, indexState{}.encode()))
	})
}
