package private

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/internal/kv"
)

// logbookPrefix and a job's name hold the logbook of its trials.
const logbookPrefix = 'L'

func logbookKey(job string) []byte { return append([]byte{logbookPrefix}, model.NormalizeName(job)...) }

// GetLogbook returns the logbook of a job's trials, which is empty if it has none.
func (d *DB) GetLogbook(ctx context.Context, job string) (logbook *karasuv1.Logbook, _ error) {
	err := d.kv.View(func(t *kv.Txn) error {
		value, err := t.Get(logbookKey(job))
		if err != nil && !errors.Is(err, ErrNotFound) {
			return err
		}
		logbook, err = decodeLogbook(logbookKey(job), value)
		return err
	})
	return logbook, cmp.Or(ctx.Err(), err)
}

// EachLogbook visits the logbooks in order of job name.
func (d *DB) EachLogbook(ctx context.Context, visit func(job string, logbook *karasuv1.Logbook)) error {
	return d.kv.View(func(t *kv.Txn) error {
		return t.Each([]byte{logbookPrefix}, func(key, value []byte) error {
			logbook, err := decodeLogbook(key, value)
			if err == nil {
				visit(string(key[1:]), logbook)
			}
			return cmp.Or(err, ctx.Err())
		})
	})
}

// PutLogbook replaces a job's logbook, or deletes it if the new one is empty. The error may wrap [ErrTooLarge].
func (d *DB) PutLogbook(ctx context.Context, job string, logbook *karasuv1.Logbook) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return d.update(func(t *indexTxn) error { return writeLogbook(t, job, logbook) })
}

func writeLogbook(t *indexTxn, job string, logbook *karasuv1.Logbook) error {
	value, err := marshal(logbook)
	switch {
	case err != nil:
		return fmt.Errorf("logbook: %w: %w", model.ErrInvalid, err)
	case len(value) > MaxSearch:
		return fmt.Errorf("%w: the job's trials need %d bytes, at most %d; delete its search and start another", ErrTooLarge, len(value), MaxSearch)
	case len(value) == 0:
		return t.Delete(logbookKey(job))
	}
	return t.Set(logbookKey(job), value)
}

func decodeLogbook(key, value []byte) (*karasuv1.Logbook, error) {
	logbook := new(karasuv1.Logbook)
	if err := proto.Unmarshal(value, logbook); err != nil {
		return nil, fmt.Errorf("%w: logbook of %q: %w", ErrCorrupt, key[1:], err)
	}
	return logbook, nil
}
