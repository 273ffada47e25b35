package private

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/internal/kv"
	"github.com/karasu-project/karasu/store/wire"
)

// Indexes are derived from runs and executions and written in the same transaction.
// A run's position is its start time followed by its ID.
//
//	'i' workload position   the run without its workload's names; empty if too large
//	'o' position            nothing: all runs in order of time
//	'u' ID                  nothing: executions without a run
//	'v' workload            a [workloadEntry]
//	'c'                     the [indexState]
const (
	byWorkloadPrefix = 'i'
	byTimePrefix     = 'o'
	unmatchedPrefix  = 'u'
	workloadPrefix   = 'v'
	statePrefix      = 'c'

	positionSize = 8 + runIDSize
	// maxInlineRun bounds a run's copy in the workload index, in bytes. The copies make
	// reading a workload sequential; the bound keeps [MaxBatch] runs in one transaction.
	maxInlineRun = 256
)

// indexState holds the stored counts and the progress of a migration.
type indexState struct {
	executions, unmatched int64
	// cursor is the last key that has been migrated; empty once all are.
	cursor string
}

// unindexed is the state of a format 1 database, which stores none.
func unindexed() indexState { return indexState{cursor: string(executionPrefix)} }

// covers reports whether the run or execution under a key is indexed.
func (s indexState) covers(key []byte) bool { return s.cursor == "" || string(key) <= s.cursor }

func (s indexState) encode() []byte {
	return append(binary.AppendVarint(binary.AppendVarint(nil, s.executions), s.unmatched), s.cursor...)
}

func decodeState(value []byte) (indexState, error) {
	r := bytes.NewBuffer(value)
	executions, err1 := binary.ReadVarint(r)
	unmatched, err2 := binary.ReadVarint(r)
	if err := errors.Join(err1, err2); err != nil {
		return indexState{}, fmt.Errorf("%w: stored counts: %w", ErrCorrupt, err)
	}
	return indexState{executions, unmatched, r.String()}, nil
}

// indexTxn is a transaction that changes runs or executions.
type indexTxn struct {
	*kv.Txn
	table   *workloadTable
	state   indexState
	changed map[workloadID]*workloadEntry
	// uncached are the workloads whose cached results the transaction has deleted.
	uncached map[workloadID]bool
	// upgraded is set if an upgrade causes the transaction's changes; see [DB.Upgraded].
	upgraded bool
	jobs     *jobTable
	edits    jobEdits
}

// update runs fn in a transaction, stores the counts that it changed and then makes them
// visible in memory.
func (d *DB) update(fn func(*indexTxn) error) error {
	d.writing.Lock()
	defer d.writing.Unlock()
	var t *indexTxn
	_, _, before := d.table.counts()
	err := d.kv.Update(func(txn *kv.Txn) error {
		t = &indexTxn{
			Txn: txn, table: d.table, state: before, upgraded: d.Upgraded(),
			changed: map[workloadID]*workloadEntry{}, uncached: map[workloadID]bool{},
			jobs: d.jobs, edits: newJobEdits(),
		}
		if err := fn(t); err != nil {
			return err
		}
		if err := errors.Join(t.closeEmptiedJobs(), t.storeJobEdits()); err != nil {
			return err
		}
		for _, e := range t.changed {
			if err := e.store(txn); err != nil {
				return err
			}
		}
		if t.state == before {
			return nil
		}
		return t.Set([]byte{statePrefix}, t.state.encode())
	})
	if err == nil {
		d.jobs.apply(t.edits) // first, so that nothing is cached for a new revision from an old record
		d.table.apply(t.changed, t.state)
	}
	return err
}

// touch gives a workload a new revision, drops its statistics and returns its entry.
func (t *indexTxn) touch(w model.Workload) *workloadEntry {
	id := idOf(w)
	e := t.changed[id]
	if e == nil {
		w.InputBytes, w.Arguments = 0, nil
		// Random rather than counted, so that a restored backup repeats no revision.
		e = &workloadEntry{id: id, names: w, revision: rand.Uint64()}
		if old := t.table.get(id); old != nil {
			e.runs = old.runs
		}
		t.changed[id] = e
	}
	return e
}

func (t *indexTxn) indexRun(id []byte, r model.Run) error {
	e := t.touch(r.Workload)
	e.runs++
	inline, err := inlineRun(r)
	if err != nil {
		return err
	}
	byWorkload, byTime := indexKeys(e.id, r, id)
	return errors.Join(t.Set(byWorkload, inline), t.Set(byTime, nil))
}

func (t *indexTxn) unindexRun(id []byte, r model.Run) error {
	e := t.touch(r.Workload)
	e.runs--
	byWorkload, byTime := indexKeys(e.id, r, id)
	return errors.Join(t.Delete(byWorkload), t.Delete(byTime), t.dropCache(e.id))
}

// indexUnmatched updates the index of unmatched executions after the execution or the
// run with an ID was added or deleted.
func (t *indexTxn) indexUnmatched(id []byte) error {
	key := append([]byte{unmatchedPrefix}, id...)
	listed, err1 := t.Has(key)
	execution, err2 := t.Has(executionKey(id))
	run, err3 := t.Has(append([]byte{runPrefix}, id...))
	if err := errors.Join(err1, err2, err3); err != nil || listed == (execution && !run) {
		return err
	}
	if listed {
		t.state.unmatched--
		return t.Delete(key)
	}
	t.state.unmatched++
	return t.Set(key, nil)
}

func position(r model.Run, id []byte) []byte {
	return append(binary.BigEndian.AppendUint64(nil, order(r)), id...)
}

func indexKeys(w workloadID, r model.Run, id []byte) (byWorkload, byTime []byte) {
	p := position(r, id)
	return append(w.key(byWorkloadPrefix), p...), append([]byte{byTimePrefix}, p...)
}

// inlineRun encodes a run for the workload index.
func inlineRun(r model.Run) ([]byte, error) {
	r.Workload = model.Workload{InputBytes: r.Workload.InputBytes, Arguments: r.Workload.Arguments}
	m := wire.FromRun(r)
	m.Id, m.Doubt = "", ""
	value, err := marshal(m)
	if len(value) > maxInlineRun {
		return nil, err
	}
	return value, err
}

// runRef is an index entry. Entries of the time index have only a position.
type runRef struct {
	position, inline []byte
	workload         *workloadEntry
}

func (ref runRef) read(t *kv.Txn) (model.Run, error) {
	id := ref.position[positionSize-runIDSize:]
	if len(ref.inline) == 0 || ref.workload == nil {
		r, err := storedRun(t, id)
		if err != nil || r == nil {
			return model.Run{}, cmp.Or(err, fmt.Errorf("%w: indexed run %x is not stored", ErrCorrupt, id))
		}
		return *r, nil
	}
	m := karasuv1.Run{Workload: wire.FromWorkload(ref.workload.names)}
	err := proto.UnmarshalOptions{Merge: true}.Unmarshal(ref.inline, &m)
	var r model.Run
	if err == nil {
		r, err = wire.ToRun(&m)
	}
	if err != nil {
		return r, fmt.Errorf("%w: index entry of run %x: %w", ErrCorrupt, id, err)
	}
	return r, nil
}

// scanIndex visits the runs of a workload, or all runs if it is nil.
func scanIndex(ctx context.Context, t *kv.Txn, e *workloadEntry, r kv.Range, fn func(runRef) error) error {
	r.Prefix = []byte{byTimePrefix}
	if e != nil {
		r.Prefix = e.id.key(byWorkloadPrefix)
	}
	return t.Scan(r, func(key, value []byte) error {
		if len(key) != len(r.Prefix)+positionSize {
			return fmt.Errorf("%w: index key %q", ErrCorrupt, key)
		}
		return cmp.Or(fn(runRef{key[len(r.Prefix):], value, e}), ctx.Err())
	})
}
