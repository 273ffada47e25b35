package private

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/internal/kv"
	"github.com/karasu-project/karasu/store/internal/sparkcluster"
	"github.com/karasu-project/karasu/store/wire"
)

// This file has the migrations that need the store's keys, which package node/migration calls.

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

// MigrateExecutions applies today's rules for a Spark cluster to the executions that earlier releases read, and marks
// the logs whose truncation releases up to 0.3.0 only noted. Their runs follow when the executions are named again.
func (d *DB) MigrateExecutions(ctx context.Context, progress func(done, total int)) error {
	var p packer
	defer p.close()
	notesTruncation := func(note string) bool {
		return strings.HasPrefix(note, "too many stages") || strings.HasPrefix(note, "too many executors")
	}
	return d.rewrite(ctx, []byte{executionPrefix}, progress, func(key, value []byte) ([]byte, error) {
		head, headErr := decodeHead(&p, key[1:], value)
		e, err := wire.ToExecution(head.GetExecution())
		if isReadable := headErr == nil && err == nil; !isReadable { // fsck reports it, and the user can delete it
			return nil, nil
		}
		before, _ := wire.FromExecution(e)
		sparkcluster.Correct(&e)
		e.Quality.Truncated = e.Quality.Truncated || slices.ContainsFunc(e.Quality.Notes, notesTruncation)
		after, _ := wire.FromExecution(e)
		if proto.Equal(before, after) {
			return nil, nil
		}
		// The digest stays, so that importing the same record again is still recognised.
		head.Execution.Cluster, head.Execution.Executors, head.Execution.Quality = after.GetCluster(), after.GetExecutors(), after.GetQuality()
		return packHead(&p, head)
	})
}

// EraseDeleted makes all that has been deleted so far leave the database's files when it is next opened.
func (d *DB) EraseDeleted() error { return d.kv.Update((*kv.Txn).Erase) }

// Releases up to 0.15.0 noted among the cached results which holds they had taken over from their predecessors.
const (
	// holdsCompleteKey has the ID of the program that had named the executions when no hold was missing. A release
	// that stores no holds changes only the ID under [cachePrefix], and so shows that it has run.
	holdsCompleteKey = string(cachePrefix) + "holds complete"
	// inheritedPrefix is followed by the name of a change of the rules.
	inheritedPrefix = string(cachePrefix) + "inherited"
)

// HoldCoverage says whether the stored holds are all that earlier releases have raised.
type HoldCoverage int

// The coverages.
const (
	// HoldsNeverStored is that of a database from a release up to 0.13.0.
	HoldsNeverStored HoldCoverage = iota
	// HoldsInterrupted means that such a release has run after a later one.
	HoldsInterrupted
	// HoldsComplete means that none is missing.
	HoldsComplete
)

// HoldNotes are what earlier releases have noted about their holds.
type HoldNotes struct {
	Coverage HoldCoverage
	// Inherited has the changes of the rules whose earlier holds a release has turned into decisions.
	Inherited map[string]bool
}

// HoldNotes is valid only until this program first calls [DB.SetNamedBy].
func (d *DB) HoldNotes() (HoldNotes, error) {
	notes := HoldNotes{Inherited: map[string]bool{}}
	err := d.kv.View(func(t *kv.Txn) (err error) {
		if notes.Coverage, err = holdCoverage(t); err != nil {
			return err
		}
		return t.EachKey([]byte(inheritedPrefix), func(key []byte) error {
			notes.Inherited[string(key[len(inheritedPrefix):])] = true
			return nil
		})
	})
	return notes, err
}

func holdCoverage(t *kv.Txn) (HoldCoverage, error) {
	completeUnder, err := t.Get([]byte(holdsCompleteKey))
	if errors.Is(err, ErrNotFound) {
		return HoldsNeverStored, nil
	} else if err != nil {
		return 0, err
	}
	naming, err := t.Get([]byte{cachePrefix})
	if err != nil && !errors.Is(err, ErrNotFound) {
		return 0, err
	}
	namingProgram := make([]byte, programIDSize) // zeros if there is none
	copy(namingProgram, naming)
	if !bytes.Equal(completeUnder, namingProgram) {
		return HoldsInterrupted, nil
	}
	return HoldsComplete, nil
}
