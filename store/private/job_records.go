package private

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/internal/kv"
)

// The keys of job records and of inherited pseudonyms lie among the cached results.
// A job's name follows the first prefix, and a workload's ID the second.
const (
	jobRecordPrefix = string(cachePrefix) + "job record "
	pseudonymPrefix = string(cachePrefix) + "pseudonym "
)

// maxJobRecord bounds a record in bytes. That is enough for the marks of 100,000 runs.
const maxJobRecord = 900 << 10

// jobTable mirrors the job records and the inherited pseudonyms in memory. It is safe for concurrent use,
// and the records in it are immutable.
type jobTable struct {
	mu         sync.RWMutex
	records    map[string]*karasuv1.StoredJob
	pseudonyms map[workloadID]string
	// logMoves are those of all records, by the name that they apply to, oldest first.
	logMoves map[string][]logMove

	// retracts is set by [DB.InterpretRetractions], and guarded by the lock for writing instead.
	retracts func(model.Workload) bool
}

// jobEdits are the changes that a transaction makes to a [jobTable].
type jobEdits struct {
	records    map[string]*karasuv1.StoredJob
	pseudonyms map[workloadID]string
}

func newJobEdits() jobEdits {
	return jobEdits{map[string]*karasuv1.StoredJob{}, map[workloadID]string{}}
}

func (j *jobTable) load(t *kv.Txn) error {
	stored := newJobEdits()
	recordsErr := t.Each([]byte(jobRecordPrefix), func(key, value []byte) error {
		record, err := decodeJobRecord(key, value)
		stored.records[record.GetJob()] = record
		return err
	})
	pseudonymsErr := t.Each([]byte(pseudonymPrefix), func(key, value []byte) error {
		var id workloadID
		copy(id[:], key[len(pseudonymPrefix):])
		stored.pseudonyms[id] = string(value)
		return nil
	})
	j.records, j.pseudonyms = map[string]*karasuv1.StoredJob{}, map[workloadID]string{}
	j.apply(stored)
	return errors.Join(recordsErr, pseudonymsErr)
}

// apply takes over the edits of a committed transaction.
func (j *jobTable) apply(edits jobEdits) {
	j.mu.Lock()
	defer j.mu.Unlock()
	maps.Copy(j.pseudonyms, edits.pseudonyms)
	movesLogs := false
	for name, record := range edits.records {
		movesLogs = movesLogs || len(record.GetLogMoves())+len(j.records[name].GetLogMoves()) > 0
		j.records[name] = record
		if isEmptyRecord(record) {
			delete(j.records, name)
		}
	}
	if movesLogs {
		j.logMoves = indexLogMoves(j.records)
	}
}

func (j *jobTable) get(name string) *karasuv1.StoredJob {
	j.mu.RLock()
	defer j.mu.RUnlock()
	return j.records[name]
}

func (j *jobTable) pseudonym(id workloadID) string {
	j.mu.RLock()
	defer j.mu.RUnlock()
	return j.pseudonyms[id]
}

// unfinished returns the records of the jobs whose move or deletion has begun, or that await their sizes.
func (j *jobTable) unfinished() (records []*karasuv1.StoredJob) {
	j.mu.RLock()
	defer j.mu.RUnlock()
	for _, record := range j.records {
		if isChanging(record) || awaitsSizes(record) {
			records = append(records, record)
		}
	}
	return records
}

func isChanging(record *karasuv1.StoredJob) bool {
	return record.GetPendingMove() != nil || record.GetPendingDeletion()
}

func isEmptyRecord(record *karasuv1.StoredJob) bool {
	return proto.Equal(record, &karasuv1.StoredJob{Job: record.GetJob()})
}

func decodeJobRecord(key, value []byte) (*karasuv1.StoredJob, error) {
	name, record := string(key[len(jobRecordPrefix):]), new(karasuv1.StoredJob)
	if err := proto.Unmarshal(value, record); err != nil {
		return nil, fmt.Errorf("%w: record of the job %q: %w", ErrCorrupt, name, err)
	}
	if record.GetJob() != name {
		return nil, fmt.Errorf("%w: the record of the job %q is stored as %q", ErrCorrupt, record.GetJob(), name)
	}
	return record, nil
}

// JobRecord returns the record of a job, or nil if it has needed none. The caller must not modify it.
func (d *DB) JobRecord(job string) *karasuv1.StoredJob { return d.jobs.get(model.NormalizeName(job)) }

// EditJob changes a job's record. In the same transaction, it removes the doubts of some runs, by their whole IDs.
// The error may wrap [ErrTooLarge].
func (d *DB) EditJob(ctx context.Context, job string, edit func(*karasuv1.StoredJob), undoubted ...string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	defer d.kv.Notify()
	return d.update(func(t *indexTxn) error {
		edit(t.editRecord(model.NormalizeName(job)))
		for _, id := range undoubted {
			if err := amendRun(t, id, func(r *model.Run) { r.Doubts = nil }); err != nil {
				return err
			}
		}
		return nil
	})
}

// record returns a job's record as the transaction sees it, or nil. It must not be modified.
func (t *indexTxn) record(job string) *karasuv1.StoredJob {
	return cmp.Or(t.edits.records[job], t.jobs.get(job))
}

// editRecord returns a copy of a job's record, which is stored when the transaction ends.
func (t *indexTxn) editRecord(job string) *karasuv1.StoredJob {
	if t.edits.records[job] == nil {
		t.edits.records[job] = proto.CloneOf(cmp.Or(t.jobs.get(job), &karasuv1.StoredJob{Job: job}))
		t.touchJob(job)
	}
	return t.edits.records[job]
}

func (t *indexTxn) deleteRecord(job string) { t.edits.records[job] = &karasuv1.StoredJob{Job: job} }

func (t *indexTxn) storeJobEdits() error {
	for name, record := range t.edits.records {
		if err := t.storeRecord(name, record); err != nil {
			return err
		}
	}
	for id, pseudonym := range t.edits.pseudonyms {
		if err := t.Set(append([]byte(pseudonymPrefix), id[:]...), []byte(pseudonym)); err != nil {
			return err
		}
	}
	return nil
}

func (t *indexTxn) storeRecord(name string, record *karasuv1.StoredJob) error {
	key := []byte(jobRecordPrefix + name)
	if isEmptyRecord(record) {
		return t.Delete(key)
	}
	value, err := marshal(record)
	if err != nil {
		return fmt.Errorf("record of the job %q: %w: %w", name, model.ErrInvalid, err)
	}
	if len(value) > maxJobRecord {
		return fmt.Errorf("%w: the job %q has too many runs without a date to tell its versions apart; delete those of earlier versions", ErrTooLarge, name)
	}
	return t.Set(key, value)
}

// RunMark identifies a run within its job's record. Unlike its ID, it does not change with the job's name or labels.
// That of a run with an allocation does not change with its size either.
func RunMark(r *model.Run) uint64 {
	size := cmp.Or(r.Allocation.GPUs, r.Allocation.CPUs, r.Configuration.ScaleOut)
	text := fmt.Appendf(nil, "%d %.6g %d %d %.0f", size, r.RuntimeSeconds, r.Outcome, order(*r), r.Workload.InputBytes)
	if r.Allocation.FromDump {
		text = fmt.Appendf(nil, "%q %.0f %d", r.Allocation.JobID, r.RuntimeSeconds, order(*r))
	}
	sum := sha256.Sum256(text)
	return binary.BigEndian.Uint64(sum[:])
}
