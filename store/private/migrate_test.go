package private

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/internal/crash"
	"github.com/karasu-project/karasu/store/internal/kv"
	"github.com/karasu-project/karasu/store/wire"
)

const legacyRuns, legacyExecutions = 3 * indexBatch, 3

// writeFormat1 creates a format 1 database, with one matched execution, and returns its backup.
func writeFormat1(t *testing.T, dir string) *bytes.Buffer {
	t.Helper()
	db, err := kv.Open(dir, "private/1", kv.Options{})
	must(t, err)
	rng := rand.New(rand.NewPCG(3, 4))
	must(t, db.Update(func(txn *kv.Txn) error {
		for i := range legacyRuns {
			r := randomRun(rng)
			if i == 0 {
				r.Origin = testExecution(0).Origin
			}
			id, err1 := hex.DecodeString(r.ID())
			value, err2 := marshal(wire.FromRun(r))
			byTopic, byJob := legacyKeys(r, id)
			must(t, errors.Join(err1, err2, txn.Set(append([]byte{runPrefix}, id...), value), txn.Set(byTopic, nil), txn.Set(byJob, nil)))
		}
		for i := range legacyExecutions {
			e, err := packExecution(new(packer), testExecution(i))
			must(t, errors.Join(err, setHead(txn, new(packer), e.id, e.head)))
		}
		return nil
	}))
	var backup bytes.Buffer
	must(t, errors.Join(db.Backup(t.Context(), &backup), db.Close()))
	return &backup
}

func migrateIndexes(ctx context.Context, dir string, progress func(done, total int)) error {
	db, err := Open(dir, Options{})
	if err != nil {
		return err
	}
	return errors.Join(db.MigrateIndexes(ctx, progress), db.Close())
}

func checkMigrated(t *testing.T, dir string) {
	t.Helper()
	db, err := Open(dir, Options{})
	must(t, err)
	must(t, db.MigrateIndexes(t.Context(), func(int, int) {}))
	if !db.Upgraded() {
		t.Error("the indexed executions are not named again")
	}
	checkQueries(t, db, 1000)
	if c, err := db.Counts(t.Context()); err != nil || c != (Counts{Runs: legacyRuns, Workloads: 12, Executions: legacyExecutions, Unmatched: 2}) {
		t.Errorf("%+v, %v", c, err)
	}
	must(t, db.Close())
	checkSound(t, dir)
	if _, err := kv.Open(dir, "private/1", kv.Options{}); !errors.Is(err, ErrFormat) {
		t.Errorf("opening as format 1: %v", err)
	}
}

func TestMigrationOfARestoredBackupResumes(t *testing.T) {
	dir := t.TempDir()
	must(t, Restore(t.Context(), dir, writeFormat1(t, t.TempDir())))
	var starts []int
	for range 3 {
		checkSound(t, dir)
		ctx, cancel := context.WithCancel(t.Context())
		calls := 0
		err := migrateIndexes(ctx, dir, func(done, _ int) {
			if calls++; calls == 1 {
				starts = append(starts, done)
			} else {
				cancel()
			}
		})
		cancel()
		if !errors.Is(err, context.Canceled) {
			t.Fatalf("interrupted migration: %v", err)
		}
	}
	if want := []int{0, legacyExecutions, legacyExecutions + indexBatch}; !slices.Equal(starts, want) {
		t.Errorf("resumed at %v, want %v", starts, want)
	}
	checkMigrated(t, dir)
}

func TestKilledWhileMigrating(t *testing.T) {
	if dir := crash.Dir(); dir != "" {
		calls := 0
		err := migrateIndexes(t.Context(), dir, func(int, int) {
			crash.Ack("progress")
			if calls++; calls == 2 {
				time.Sleep(time.Minute) // leave work for the next process
			}
		})
		t.Fatalf("not killed: %v", err)
	}
	dir := t.TempDir()
	writeFormat1(t, dir)
	checkSound(t, dir)
	crash.Loop(t, "TestKilledWhileMigrating", dir, 4, func(int, []string) { checkSound(t, dir) })
	checkMigrated(t, dir)
}

func TestRewritingSplitsLargeHomesIntoTransactions(t *testing.T) {
	db, err := Open(t.TempDir(), Options{})
	must(t, err)
	t.Cleanup(func() { must(t, db.Close()) })
	const jobs = 12
	for i := range jobs { // together they have several times the size of a transaction
		must(t, db.PutLogbook(t.Context(), fmt.Sprint("job", i), &karasuv1.Logbook{Setup: &karasuv1.TrialSetup{Sizing: make([]byte, MaxSearch-100)}}))
	}
	var done, total int
	must(t, db.RewriteLogbooks(t.Context(), func(d, n int) { done, total = d, n }, func(l *karasuv1.Logbook) bool { l.Renewals++; return true }))
	must(t, db.EachLogbook(t.Context(), func(job string, l *karasuv1.Logbook) {
		if l.GetRenewals() != 1 {
			t.Errorf("the logbook of %s was rewritten %d times", job, l.GetRenewals())
		}
	}))
	if done != jobs || total != jobs {
		t.Errorf("the progress ended at %d of %d", done, total)
	}
}

func TestHoldNotesShowAReleaseThatRanAfterADowngrade(t *testing.T) {
	db, err := Open(t.TempDir(), Options{})
	must(t, err)
	t.Cleanup(func() { must(t, db.Close()) })
	for _, step := range []struct {
		key, value string
		want       HoldCoverage
	}{
		{inheritedPrefix + " former fit", "1", HoldsNeverStored},
		{holdsCompleteKey, string(make([]byte, programIDSize)), HoldsComplete},
		{string(cachePrefix), "release 0.12.0..and its rules", HoldsInterrupted},
		{holdsCompleteKey, "release 0.12.0..", HoldsComplete},
		{holdsCompleteKey, "no program", HoldsInterrupted},
	} {
		must(t, db.kv.Update(func(t *kv.Txn) error { return t.Set([]byte(step.key), []byte(step.value)) }))
		if notes, err := db.HoldNotes(); err != nil || notes.Coverage != step.want || !notes.Inherited[" former fit"] {
			t.Errorf("after %q = %q, the notes are %+v, %v; want the coverage %d", step.key, step.value, notes, err, step.want)
		}
	}
}
