package kv

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/karasu-project/karasu/store/internal/crash"
)

// secret returns bytes that no compression changes, and that differ for each number.
func secret(n, size int) []byte {
	b := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{byte(n), byte(n >> 8), byte(n >> 16)}).Read(b)
	return b
}

// filesWith lists the files of a database that have the middle of one of some values.
func filesWith(t *testing.T, dir string, values ...[]byte) (names []string) {
	t.Helper()
	files, _ := filepath.Glob(filepath.Join(dir, "*"))
	for _, file := range files {
		content, err := readSparse(file)
		if err != nil && !errors.Is(err, os.ErrNotExist) { // Badger may just have flushed a log
			t.Fatal(err)
		}
		for _, v := range values {
			if bytes.Contains(content, v[len(v)/2:][:12]) {
				names = append(names, filepath.Base(file))
			}
		}
	}
	return names
}

func erase(t *testing.T, d *DB, key string) {
	t.Helper()
	if err := d.Update(func(txn *Txn) error { return errors.Join(txn.Delete([]byte(key)), txn.Erase()) }); err != nil {
		t.Fatal(err)
	}
}

func restart(t *testing.T, d *DB, opts Options) *DB {
	t.Helper()
	if err := d.Close(); err != nil {
		t.Fatal(err)
	}
	return open(t, d.Dir(), opts)
}

func contents(t *testing.T, d *DB) map[string]string {
	t.Helper()
	all := map[string]string{}
	err := d.View(func(txn *Txn) error {
		return txn.Each([]byte("k"), func(key, value []byte) error { all[string(key)] = string(value); return nil })
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// Whatever the history of a database, the start after an erasing deletion leaves no dead value, and every live one.
func TestErasedDataLeavesTheFilesAtTheNextStart(t *testing.T) {
	t.Parallel()
	for seed := range uint64(4) {
		random, d := rand.New(rand.NewPCG(seed, 1)), open(t, t.TempDir(), Options{})
		live, dead := map[string]string{}, [][]byte{}
		for step := range 60 {
			key := fmt.Sprint("k", random.IntN(8))
			old, exists := live[key]
			action := random.IntN(10)
			if exists && action < 8 {
				dead = append(dead, []byte(old))
			}
			switch {
			case action < 7:
				size := 64
				if action == 0 {
					size = ValueThreshold + 1 // it goes to the value log
				}
				live[key] = string(secret(step, size))
				set(t, d, key, live[key])
			case action < 8:
				delete(live, key)
				erase(t, d, key)
				if random.IntN(2) == 0 {
					d.compaction.running.Lock() // a copy during a compaction is no state that a crash leaves
					dir := crashed(t, d)
					d.compaction.running.Unlock()
					d = open(t, dir, Options{})
				} else {
					d = restart(t, d, Options{})
				}
				if files := filesWith(t, d.Dir(), dead...); len(files) > 0 {
					t.Fatalf("seed %d, step %d: dead values are in %v", seed, step, files)
				}
				if !cmp.Equal(live, contents(t, d)) {
					t.Fatalf("seed %d, step %d: live values have changed", seed, step)
				}
			default:
				d = restart(t, d, Options{})
			}
		}
	}
}

// A compaction during a long read, such as a backup, takes a deleted value into the last level, where no later write
// need overlap with it.
func TestErasingReachesEveryTableOfTheLastLevel(t *testing.T) {
	t.Parallel()
	d := open(t, t.TempDir(), Options{})
	// Badger ends a table once enough of its blocks have been compressed, which lags on a busy machine. With small
	// values, the waiting blocks add little to a table.
	const values, perTransaction, size = 4000, 200, 5 << 10
	for first := 0; first < values; first += perTransaction {
		err := d.Update(func(txn *Txn) (err error) {
			for i := first; i < first+perTransaction; i++ {
				err = errors.Join(err, txn.Set(fmt.Appendf(nil, "k%04d", i), secret(i, size)))
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	reader := d.b.NewTransaction(false)
	erase(t, d, "k1700")
	err := d.rewriteTables()
	reader.Discard()
	gone := secret(1700, size)
	if err != nil || len(d.b.Tables()) < 5 || len(filesWith(t, d.Dir(), gone)) == 0 {
		t.Fatalf("want the value in one of several tables, and got %d tables (%v)", len(d.b.Tables()), err)
	}
	d = restart(t, d, Options{})
	if files, n := filesWith(t, d.Dir(), gone), len(contents(t, d)); len(files) > 0 || n != values-1 {
		t.Errorf("%d keys remain, and the deleted value is in %v", n, files)
	}
}

func TestErasingWaitsForSpace(t *testing.T) {
	t.Parallel()
	d, gone := open(t, t.TempDir(), Options{}), secret(1, 64)
	set(t, d, "k1", string(gone))
	set(t, d, "k2", string(secret(2, 900<<10)))
	d = restart(t, d, Options{})
	erase(t, d, "k1")
	d = restart(t, d, Options{ProbeQuota: func(_ string, bytes int64) error {
		if bytes > 600<<10 {
			return ErrDiskFull
		}
		return nil
	}})
	set(t, d, "k3", "written without space to erase")
	if len(filesWith(t, d.Dir(), gone)) == 0 {
		t.Error("the tables were rewritten without space")
	}
	d = restart(t, d, Options{})
	if files, n := filesWith(t, d.Dir(), gone), len(contents(t, d)); len(files) > 0 || n != 2 {
		t.Errorf("with space, %d keys remain, and the deleted value is in %v", n, files)
	}
}

func TestErasingSurvivesKills(t *testing.T) {
	const kept, size = 12, 200 << 10
	if dir := crash.Dir(); dir != "" {
		// Most of this process's time goes to erasing.
		for range 10_000 {
			d, n := open(t, dir, Options{}), rand.IntN(1<<20)+kept
			set(t, d, "x", string(secret(n, 64)))
			erase(t, d, "x")
			crash.Ack(strconv.Itoa(n))
			if err := d.Close(); err != nil {
				t.Fatal(err)
			}
		}
		return
	}
	t.Parallel()
	d := open(t, t.TempDir(), Options{})
	for i := range kept {
		set(t, d, fmt.Sprint("k", i), string(secret(i, size)))
	}
	want := contents(t, d)
	if err := d.Close(); err != nil {
		t.Fatal(err)
	}
	crash.Loop(t, t.Name(), d.Dir(), 12, func(round int, acked []string) {
		var gone [][]byte
		for _, text := range acked {
			n, _ := strconv.Atoi(text)
			gone = append(gone, secret(n, 64))
		}
		if report := check(t, d.Dir()); !report.OK() {
			t.Errorf("round %d: %v", round, report.Problems)
		}
		d := open(t, d.Dir(), Options{})
		if files := filesWith(t, d.Dir(), gone...); len(files) > 0 || !cmp.Equal(want, contents(t, d)) {
			t.Errorf("round %d: live values have changed, or deleted ones are in %v", round, files)
		}
		if err := d.Close(); err != nil {
			t.Fatal(err)
		}
	})
}
