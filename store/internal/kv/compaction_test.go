package kv

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
)

// Every shutdown adds a table to level 0, and Badger stalls at 15 of them.
func TestSmallDatabaseIsCompactedWithoutCompactors(t *testing.T) {
	t.Parallel()
	const keys = 20
	dir, random := t.TempDir(), rand.New(rand.NewPCG(1, 2))
	want := map[byte][]byte{}
	for life := range 20 {
		d, err := Open(dir, "test/1", Options{})
		if err != nil {
			t.Fatal(err)
		}
		compactors, tables := d.b.Opts().NumCompactors, d.b.Levels()[0].NumTables
		if compactors != 0 || tables > 6 {
			t.Errorf("start %d has %d compactors and %d tables on level 0", life, compactors, tables)
		}
		err = d.Update(func(txn *Txn) (err error) {
			for k := range byte(keys) {
				key := []byte{'k', k}
				if got, _ := txn.Get(key); !bytes.Equal(got, want[k]) {
					t.Errorf("start %d: key %d is %q, want %q", life, k, got, want[k])
				}
				switch random.IntN(6) {
				case 0:
					want[k] = fmt.Append(nil, life)
					err = errors.Join(err, txn.Set(key, want[k]))
				case 1:
					delete(want, k)
					err = errors.Join(err, txn.Delete(key))
				}
			}
			return err
		})
		if err := errors.Join(err, d.Close()); err != nil {
			t.Fatal(err)
		}
	}
}

// A compaction without space crashes the process, and a backlog of tables would keep it from closing.
func TestCompactionWaitsForQuota(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	large := make([]byte, 900<<10)
	_, _ = rand.NewChaCha8([32]byte{}).Read(large)
	quota := int64(1 << 40)
	options := Options{ProbeQuota: func(_ string, bytes int64) error {
		if bytes > quota {
			return ErrDiskFull
		}
		return nil
	}}
	visit := func(key string, value []byte) (tables int, writeErr error) {
		d, err := Open(dir, "test/1", options)
		if err != nil {
			t.Fatal(err)
		}
		tables = d.uncompactedTables()
		writeErr = d.Update(func(txn *Txn) error { return txn.Set([]byte(key), value) })
		err = d.View(func(txn *Txn) error { _, err := txn.Get([]byte("large")); return err })
		if err := errors.Join(err, d.Close()); err != nil {
			t.Fatal(err)
		}
		return tables, writeErr
	}
	_, _ = visit("large", large)

	quota = 600 << 10
	for life := 1; life <= 20; life++ {
		tables, err := visit("small", nil)
		if wantFull := life >= 11; tables != min(life, 11) || errors.Is(err, ErrDiskFull) != wantFull {
			t.Fatalf("start %d has %d tables on level 0, and its write returned %v", life, tables, err)
		}
	}

	quota = 1 << 40
	if _, err := visit("small", nil); err != nil {
		t.Fatal(err)
	}
	if tables, _ := visit("small", nil); tables > 1 {
		t.Errorf("with space, %d tables remain on level 0", tables)
	}
}

func TestWritesDoNotStallWithoutCompactors(t *testing.T) {
	t.Parallel()
	d, err := Open(t.TempDir(), "test/1", Options{})
	if err != nil {
		t.Fatal(err)
	}
	value := make([]byte, 512<<10)
	memtables := d.b.Opts().NumLevelZeroTablesStall + Memtables + 3
	for i := range memtables * MemTableSize / len(value) {
		if err := d.Update(func(txn *Txn) error { return txn.Set(fmt.Append(nil, "k", i%50), value) }); err != nil {
			t.Fatal(err)
		}
	}
	if err := d.Close(); err != nil {
		t.Fatal(err)
	}
}

func TestOnlyTablesMakeADatabaseLarge(t *testing.T) {
	for name, want := range map[string]bool{"000001.sst": false, "00001.mem": true} {
		path := filepath.Join(t.TempDir(), name)
		if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Truncate(path, maxSmallBytes+1)); err != nil {
			t.Fatal(err)
		}
		if got := isSmall(filepath.Dir(path)); got != want {
			t.Errorf("with a large %s, isSmall is %t", name, got)
		}
	}
}
