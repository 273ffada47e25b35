package private

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/internal/kv"
	"github.com/karasu-project/karasu/store/wire"
)

// tuningPrefix and a job's name hold its tuning state.
const tuningPrefix = 'T'

func tuningKey(job string) []byte { return append([]byte{tuningPrefix}, job...) }

// PutTuning stores a job's tuning state, adds runs and deletes the runs with the given IDs,
// in one transaction. An invalid state or run wraps [model.ErrInvalid].
func (d *DB) PutTuning(ctx context.Context, s *karasuv1.StoredTuning, add []model.Run, remove []string) error {
	clean, err := validate(add)
	if err := cmp.Or(ctx.Err(), err, checkTuning(s)); err != nil {
		return err
	}
	value, err := marshal(s)
	if err != nil {
		return fmt.Errorf("tuning: %w: %w", model.ErrInvalid, err)
	}
	job := s.GetStatus().GetJob()
	old, _ := d.GetTuning(ctx, job) // a missing or corrupt one has no verdicts
	rejudged := !slices.EqualFunc(storedEntries(old), storedEntries(s), sameVerdict)
	err = d.update(func(t *indexTxn) error {
		if rejudged {
			t.touchJob(job)
		}
		if _, err := addRuns(t, clean); err != nil {
			return err
		}
		for _, id := range remove {
			if err := deleteRun(t, id); err != nil {
				return err
			}
		}
		return t.Set(tuningKey(job), value)
	})
	if err == nil && (rejudged || len(add)+len(remove) > 0) {
		d.kv.Notify()
	}
	return err
}

// storedEntries returns the entries of a tuning that have a stored run.
func storedEntries(s *karasuv1.StoredTuning) []*karasuv1.TunedRun {
	return slices.DeleteFunc(slices.Clone(s.GetStatus().GetHistory()), func(e *karasuv1.TunedRun) bool { return e.GetStoredRunId() == "" })
}

func sameVerdict(a, b *karasuv1.TunedRun) bool {
	return a.GetStoredRunId() == b.GetStoredRunId() && a.GetVerdict() == b.GetVerdict() && a.GetForgiven() == b.GetForgiven()
}

// GetTuning returns a job's tuning state, or [ErrNotFound].
func (d *DB) GetTuning(ctx context.Context, job string) (s *karasuv1.StoredTuning, err error) {
	err = d.kv.View(func(t *kv.Txn) error {
		value, err := t.Get(tuningKey(job))
		if err == nil {
			s, err = decodeTuning(tuningKey(job), value)
		}
		return cmp.Or(ctx.Err(), err)
	})
	return s, err
}

// EachTuning visits the tuning states in order of job name.
func (d *DB) EachTuning(ctx context.Context, visit func(*karasuv1.StoredTuning)) error {
	return d.kv.View(func(t *kv.Txn) error {
		return t.Each([]byte{tuningPrefix}, func(key, value []byte) error {
			s, err := decodeTuning(key, value)
			if err == nil {
				visit(s)
			}
			return cmp.Or(ctx.Err(), err)
		})
	})
}

// DeleteTuning deletes a job's tuning state, if it has one, and keeps its runs.
func (d *DB) DeleteTuning(ctx context.Context, job string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	defer d.kv.Notify()
	return d.update(func(t *indexTxn) error {
		t.touchJob(job)
		return errors.Join(t.Delete(tuningKey(job)), t.Erase())
	})
}

func decodeTuning(key, value []byte) (*karasuv1.StoredTuning, error) {
	s := new(karasuv1.StoredTuning)
	if err := cmp.Or(proto.Unmarshal(value, s), checkTuning(s)); err != nil {
		// Not wrapped: damage must not be mistaken for an invalid request.
		return nil, fmt.Errorf("%w: tuning of %q: %s", ErrCorrupt, key[1:], err.Error())
	}
	if job := s.GetStatus().GetJob(); job != string(key[1:]) {
		return nil, fmt.Errorf("%w: tuning of %q is stored as %q", ErrCorrupt, job, key[1:])
	}
	return s, nil
}

func checkTuning(s *karasuv1.StoredTuning) error {
	status := s.GetStatus()
	if status.GetJob() == "" || s.GetSettings() == nil {
		return &model.FieldError{Field: "tuning", Problem: "has no job or no settings"}
	}
	configurations, seen := []*karasuv1.Configuration{status.GetBaseline(), status.GetPin()}, map[string]bool{"": true}
	for _, r := range status.GetHistory() {
		if seen[r.GetRunId()] {
			return &model.FieldError{Field: "run ID", Problem: fmt.Sprintf("is empty or repeated: %q", r.GetRunId())}
		}
		configurations, seen[r.GetRunId()] = append(configurations, r.GetConfiguration()), true
	}
	for _, c := range configurations {
		if _, err := wire.ToConfiguration(c); c != nil && err != nil {
			return err
		}
	}
	return nil
}
