package private

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/karasu-project/karasu/store/internal/kv"
)

// The holds of doubtful workloads lie among the cached results, which earlier releases keep without reading them.
const (
	holdPrefix = string(cachePrefix) + "hold "
	// holdsCompleteKey has the ID of the program that named the executions when no hold was missing. A release
	// that stores no holds changes only the ID under [cachePrefix], and so shows that it has run.
	holdsCompleteKey = string(cachePrefix) + "holds complete"
)

// HoldCoverage says whether the stored holds are all that have been raised.
type HoldCoverage int

// The coverages.
const (
	// HoldsNeverStored is that of a new database, and of one from a release up to 0.13.0.
	HoldsNeverStored HoldCoverage = iota
	// HoldsInterrupted means that such a release has run since [DB.CompleteHolds].
	HoldsInterrupted
	// HoldsComplete means that only programs that store their holds have run since then.
	HoldsComplete
)

// StoredHolds are the results of [DB.SetHolds].
type StoredHolds struct {
	ByID     map[string][]byte
	Coverage HoldCoverage
	// Program identifies the running program, so that the caller can recognise the holds of another.
	Program string
}

// Holds returns all stored holds.
func (d *DB) Holds(ctx context.Context) (StoredHolds, error) {
	out := StoredHolds{ByID: map[string][]byte{}, Program: hex.EncodeToString(d.cache.program[:])}
	err := d.kv.View(func(t *kv.Txn) (err error) {
		if out.Coverage, err = holdCoverage(t); err != nil {
			return err
		}
		return t.Each([]byte(holdPrefix), func(key, value []byte) error {
			out.ByID[string(key[len(holdPrefix):])] = bytes.Clone(value)
			return ctx.Err()
		})
	})
	return out, err
}

// SetHolds stores the caller's descriptions of some holds, and deletes those that are empty. The caller chooses
// their IDs, which must not reveal a job's name.
func (d *DB) SetHolds(ctx context.Context, byID map[string][]byte) error {
	const holdBatch = 100 // a description may take some kilobytes
	for ids := range slices.Chunk(slices.Sorted(maps.Keys(byID)), holdBatch) {
		err := d.kv.Update(func(t *kv.Txn) error {
			err := ctx.Err()
			for _, id := range ids {
				if key := []byte(holdPrefix + id); len(byID[id]) == 0 {
					err = errors.Join(err, t.Delete(key))
				} else {
					err = errors.Join(err, t.Set(key, byID[id]))
				}
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("store holds: %w", err)
		}
	}
	return nil
}

// CompleteHolds records that the holds of all earlier releases are stored.
func (d *DB) CompleteHolds() error {
	return d.kv.Update(func(t *kv.Txn) error {
		program, err := namingProgram(t)
		if err != nil {
			return err
		}
		return t.Set([]byte(holdsCompleteKey), program)
	})
}

func holdCoverage(t *kv.Txn) (HoldCoverage, error) {
	completeUnder, err := t.Get([]byte(holdsCompleteKey))
	if errors.Is(err, ErrNotFound) {
		return HoldsNeverStored, nil
	}
	program, programErr := namingProgram(t)
	if !bytes.Equal(completeUnder, program) {
		return HoldsInterrupted, errors.Join(err, programErr)
	}
	return HoldsComplete, errors.Join(err, programErr)
}

// namingProgram returns the ID of the program that last called [DB.SetNamedBy], or zeros.
func namingProgram(t *kv.Txn) ([]byte, error) {
	program := make([]byte, programIDSize)
	value, err := t.Get([]byte{cachePrefix})
	if errors.Is(err, ErrNotFound) {
		return program, nil
	}
	copy(program, value)
	return program, err
}

// keepHoldCoverage is called before a program becomes the one that named the executions, so that the coverage stays as it is.
func keepHoldCoverage(t *kv.Txn, program []byte) error {
	coverage, err := holdCoverage(t)
	switch {
	case err != nil || coverage == HoldsNeverStored:
		return err
	case coverage == HoldsInterrupted:
		return t.Set([]byte(holdsCompleteKey), []byte("no program"))
	default:
		return t.Set([]byte(holdsCompleteKey), program)
	}
}
