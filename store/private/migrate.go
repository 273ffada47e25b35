package private

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/internal/kv"
)

// Format 1 indexed runs by topic and by job: the prefix, the name, a zero byte and the
// position.
const (
	legacyTopicPrefix = 't'
	legacyJobPrefix   = 'j'
)

func legacyKeys(r model.Run, id []byte) (byTopic, byJob []byte) {
	key := func(prefix byte, name string) []byte {
		return slices.Concat([]byte{prefix}, []byte(name), []byte{0}, position(r, id))
	}
	return key(legacyTopicPrefix, r.Workload.Topic().String()), key(legacyJobPrefix, r.Workload.Job)
}

// MigrateIndexes replaces the indexes of format 1, leaving runs and executions untouched. Every batch commits together
// with its cursor, so an interrupted call resumes. progress receives the number of runs and executions that are indexed.
func (d *DB) MigrateIndexes(ctx context.Context, progress func(done, total int)) error {
	defer d.detectUpgrade() // it depends on the count of executions
	total := 0
	for first := true; ; first = false {
		runs, _, state := d.table.counts()
		if first && state.cursor != "" {
			err := d.kv.View(func(t *kv.Txn) error {
				executions, err1 := countKeys(ctx, t, executionPrefix)
				runs, err2 := countKeys(ctx, t, runPrefix)
				total = executions + runs
				return cmp.Or(err1, err2)
			})
			if err != nil {
				return err
			}
		}
		if done := runs + int(state.executions); total > 0 && (done < total || state.cursor == "") {
			progress(done, total)
		}
		if state.cursor == "" {
			return nil
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := d.update(migrateBatch); err != nil {
			return err
		}
	}
}

// migrateBatch indexes the next executions or, after the last of these, the next runs.
func migrateBatch(t *indexTxn) error {
	cursor, n := []byte(t.state.cursor), 0
	err := t.Scan(kv.Range{Prefix: cursor[:1], After: cursor[1:], Limit: indexBatch}, func(key, value []byte) error {
		n++
		t.state.cursor = string(key)
		if key[0] == executionPrefix {
			t.state.executions++
			return t.indexUnmatched(key[1:])
		}
		r, err := decodeRun(key, value)
		if err != nil {
			return err
		}
		byTopic, byJob := legacyKeys(r, key[1:])
		return errors.Join(t.indexRun(key[1:], r), t.Delete(byTopic), t.Delete(byJob))
	})
	switch {
	case n == indexBatch:
	case cursor[0] == executionPrefix:
		t.state.cursor = string(runPrefix)
	default:
		t.state.cursor = ""
	}
	return err
}
