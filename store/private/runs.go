package private

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// MaxBatch bounds the runs that are stored at once. They go to disk in one
// transaction of 2 MiB, which has room for so many unless names are very long.
const MaxBatch = 2000

// AddRuns stores runs, all or none, and says how many were new and how many were
// stored already (or are in the batch twice). Every run must name its job. The
// error wraps model.ErrInvalid and says which run is invalid, or [ErrTooLarge].
func (d *DB) AddRuns(ctx context.Context, runs []model.Run) (added, unchanged int, err error) {
	done, err := d.Import(ctx, Import{Runs: runs})
	return done.Added, done.Unchanged + len(done.Corrections), err
}

// validate returns the runs normalised.
func validate(runs []model.Run) ([]model.Run, error) {
	if len(runs) > MaxBatch {
		return nil, fmt.Errorf("%w: %d runs in one request, at most %d", ErrBatchTooLarge, len(runs), MaxBatch)
	}
	clean := slices.Clone(runs)
	for i := range clean {
		r := &clean[i]
		r.Workload = r.Workload.Normalize()
		err := r.Validate()
		if err == nil && r.Workload.Job == "" {
			err = &model.FieldError{Field: "job", Problem: "is missing"}
		}
		if err != nil {
			return nil, fmt.Errorf("run %d of %d: %w", i+1, len(runs), err)
		}
	}
	return clean, nil
}

// mayAmend reports whether a run may state more than a stored one with its ID: a second source may know that
// the runtime is partial, why it failed, its GPU, what it used, its table, what was billed, or that the job has changed since.
func mayAmend(r model.Run) bool {
	return r.Timing.Partial() || r.LackedMemory || r.GPUModel != "" || r.Use.IsKnown() || r.TableChecksum != 0 || statesBill(r) || statesEarlierVersion(r)
}

func statesEarlierVersion(r model.Run) bool { return r.Doubts.Has(model.DoubtEarlierVersion) }

// statesBill reports whether a row of a table says more of its cost than its size does.
func statesBill(r model.Run) bool {
	return r.Origin == "" && (r.HeldShare > 0 || r.Billing != model.Billing{})
}

func amendFrom(stored *model.Run, r model.Run) {
	if r.Timing.Partial() {
		stored.Timing = r.Timing
	}
	stored.LackedMemory = stored.LackedMemory || r.LackedMemory
	stored.GPUModel, stored.Use = cmp.Or(r.GPUModel, stored.GPUModel), stored.Use.Or(r.Use)
	stored.TableChecksum = cmp.Or(stored.TableChecksum, r.TableChecksum)
	if statesEarlierVersion(r) {
		stored.Doubts = stored.Doubts.Or(model.DoubtEarlierVersion)
	}
	if !statesBill(r) {
		return
	}
	stored.Billing = cmp.Or(stored.Billing, r.Billing)
	if stored.HeldShare == 0 && r.HeldShare > 0 {
		stored.HeldShare, stored.Doubts = r.HeldShare, stored.Doubts.With(r.Doubts...)
	}
}

func addRuns(t *indexTxn, runs []model.Run) (added int, err error) {
	for _, r := range runs {
		r = withoutVersionMark(r, t.record(r.Workload.Job))
		isNew, err := insertRun(t, r)
		switch {
		case err != nil:
		case isNew:
			added++
			err = supersedeReport(t, &r)
		case mayAmend(r):
			err = amendRun(t, r.ID(), func(stored *model.Run) { amendFrom(stored, r) })
		}
		if err != nil {
			return 0, err
		}
	}
	return added, nil
}

// insertRun stores and indexes a run, unless one has its ID.
func insertRun(t *indexTxn, r model.Run) (isNew bool, _ error) {
	m := wire.FromRun(r)
	id, err := hex.DecodeString(m.GetId())
	if err != nil {
		return false, fmt.Errorf("run ID: %w", err)
	}
	if present, err := t.Has(append([]byte{runPrefix}, id...)); err != nil || present {
		return false, err
	}
	if err := errors.Join(t.setRun(id, m), t.indexRun(id, r)); err != nil {
		return false, err
	}
	if r.SlurmJobID != "" && !t.record(r.Workload.Job).GetHasSlurmRuns() {
		t.editRecord(r.Workload.Job).HasSlurmRuns = true
	}
	if r.Origin == "" {
		return true, nil
	}
	return true, t.indexUnmatched(id)
}

// setRun writes a run without indexing it. It clears the message's ID, which the key holds.
func (t *indexTxn) setRun(id []byte, m *karasuv1.Run) error {
	m.Id, m.Doubt = "", "" // both follow from the rest
	value, err := marshal(m)
	if err != nil {
		return fmt.Errorf("run %x: %w", id, err)
	}
	return t.Set(append([]byte{runPrefix}, id...), value)
}

// order maps the start to a number that sorts alike as big-endian bytes; unknown
// comes first. Validated starts are after 1990.
func order(r model.Run) uint64 { return uint64(wire.FromTime(r.Start)) }

const runIDSize = 16

// decodeRun reads a stored run, which must have the ID of its key.
func decodeRun(key, value []byte) (model.Run, error) {
	var m karasuv1.Run
	if err := proto.Unmarshal(value, &m); err != nil {
		return model.Run{}, fmt.Errorf("%w: run %x: %w", ErrCorrupt, key[1:], err)
	}
	r, err := wire.ToRun(&m)
	if err != nil {
		return model.Run{}, fmt.Errorf("%w: run %x: %w", ErrCorrupt, key[1:], err)
	}
	if id := hex.EncodeToString(key[1:]); r.ID() != id {
		return model.Run{}, fmt.Errorf("%w: run %s is stored as %s", ErrCorrupt, r.ID(), id)
	}
	return r, nil
}

// CountRuns returns the number of stored runs.
func (d *DB) CountRuns(ctx context.Context) (int, error) {
	c, err := d.Counts(ctx)
	return c.Runs, err
}
