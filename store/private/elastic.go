package private

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/internal/kv"
)

// elasticPrefix and a byte for what it is, then: of a training job that runs its ID; of one
// that has finished the time in milliseconds (big endian) and the ID; of a decision for one
// that runs the length of the ID (two bytes), the ID and the number (four bytes, big
// endian). Values are packed JSON.
const (
	elasticPrefix   = 'l'
	elasticRunning  = 'r'
	elasticFinished = 'f'
	elasticDecision = 'd'
)

const (
	// MaxElasticJob bounds what is stored of a job in bytes, packed: it has to fit into a
	// transaction. States of jobs with hundreds of pods have some 20 KB.
	MaxElasticJob = 512 << 10
	// elasticBatch is how many bytes of jobs are stored in one transaction.
	elasticBatch = 1 << 20
)

// ElasticJob is a training job and what is known of it, as JSON that the store does not
// look into.
type ElasticJob struct {
	ID    string
	State json.RawMessage
	// Decisions for a job that runs, by number: to put those that are new, as they never
	// change and are far larger together than the State; to get all that are kept.
	Decisions []ElasticDecision
	// First is the number of the first decision that is to be kept; those before it are
	// forgotten, as many as are put.
	First uint32
}

// ElasticDecision is one decision for a job.
type ElasticDecision struct {
	Number uint32
	JSON   json.RawMessage
}

// PutElasticJobs stores the states of jobs that run, each in place of the one before. Where
// one of them cannot be stored, the error wraps [ErrTooLarge] or model.ErrInvalid, and none
// is; after other errors some of them may be.
func (d *DB) PutElasticJobs(ctx context.Context, jobs ...ElasticJob) error {
	var p packer
	defer p.close()
	var puts []keyed
	for _, j := range jobs {
		v, err := p.elastic(j.ID, j.State)
		if err != nil {
			return err
		}
		puts = append(puts, keyed{runningKey(j.ID), v})
		for i, e := range j.Decisions {
			if v, err = p.elastic(j.ID, e.JSON); err != nil {
				return err
			}
			puts = append(puts, keyed{decisionKey(j.ID, e.Number), v})
			if old := int64(j.First) - 1 - int64(i); old > 0 {
				puts = append(puts, keyed{key: decisionKey(j.ID, uint32(old))})
			}
		}
	}
	for len(puts) > 0 {
		if err := ctx.Err(); err != nil {
			return err
		}
		n, size := 0, 0
		for n < len(puts) && (n == 0 || size+len(puts[n].value) <= elasticBatch) {
			size += len(puts[n].value) + len(puts[n].key)
			n++
		}
		if err := d.put(puts[:n]); err != nil {
			return err
		}
		puts = puts[n:]
	}
	return nil
}

// keyed is a value to set, or without one a key to delete.
type keyed struct{ key, value []byte }

func (k keyed) do(t *kv.Txn) error {
	if k.value == nil {
		return t.Delete(k.key)
	}
	return t.Set(k.key, k.value)
}

// ElasticEnd names a job that has finished.
type ElasticEnd struct {
	ID string
	At time.Time
}

// FinishElasticJob takes a job from those that run to those that have finished, and forgets
// others of these, in one transaction. It signals a change. The error wraps [ErrTooLarge] or
// model.ErrInvalid.
func (d *DB) FinishElasticJob(ctx context.Context, at time.Time, j ElasticJob, forget ...ElasticEnd) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	var p packer
	defer p.close()
	value, err := p.elastic(j.ID, j.State)
	if err != nil {
		return err
	}
	err = d.kv.Update(func(t *kv.Txn) error {
		if err := deleteRunning(t, j.ID); err != nil {
			return err
		}
		if err := t.Set(finishedKey(at, j.ID), value); err != nil {
			return err
		}
		for _, f := range forget {
			if err := t.Delete(finishedKey(f.At, f.ID)); err != nil {
				return err
			}
		}
		return nil
	})
	if err == nil {
		d.kv.Notify()
	}
	return err
}

// deleteRunning forgets a job that runs, and its decisions.
func deleteRunning(t *kv.Txn, id string) error {
	keys := [][]byte{runningKey(id)}
	if err := t.EachKey(decisionsPrefix(id), func(key []byte) error { keys = append(keys, key); return nil }); err != nil {
		return err
	}
	for _, key := range keys {
		if err := t.Delete(key); err != nil {
			return err
		}
	}
	return nil
}

// DeleteElasticJob forgets a job that has finished at a time or, where that is zero, one that
// runs. It signals a change.
func (d *DB) DeleteElasticJob(ctx context.Context, id string, finished time.Time) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	err := d.kv.Update(func(t *kv.Txn) error {
		if !finished.IsZero() {
			return errors.Join(t.Delete(finishedKey(finished, id)), t.Erase())
		}
		return errors.Join(deleteRunning(t, id), t.Erase())
	})
	if err == nil {
		d.kv.Notify()
	}
	return err
}

// ElasticJobs returns the jobs that run, by ID, or those that have finished, the first to
// finish first.
func (d *DB) ElasticJobs(ctx context.Context, finished bool) ([]ElasticJob, error) {
	var p packer
	defer p.close()
	prefix := []byte{elasticPrefix, elasticRunning}
	if finished {
		prefix[1] = elasticFinished
	}
	var out []ElasticJob
	err := d.kv.View(func(t *kv.Txn) error {
		return t.Each(prefix, func(key, value []byte) error {
			j, err := p.decodeElastic(key, value)
			if err != nil {
				return err
			}
			if !finished {
				if j.Decisions, err = p.decisions(t, j.ID); err != nil {
					return err
				}
			}
			out = append(out, j)
			return ctx.Err()
		})
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

// decisions of a job that runs, by number.
func (p *packer) decisions(t *kv.Txn, id string) (out []ElasticDecision, err error) {
	err = t.Each(decisionsPrefix(id), func(key, value []byte) error {
		j, err := p.decodeElastic(key, value)
		out = append(out, j.Decisions...)
		return err
	})
	return out, err
}

func decisionsPrefix(id string) []byte {
	key := binary.BigEndian.AppendUint16([]byte{elasticPrefix, elasticDecision}, uint16(len(id)))
	return append(key, id...)
}

func decisionKey(id string, number uint32) []byte {
	return binary.BigEndian.AppendUint32(decisionsPrefix(id), number)
}

func runningKey(id string) []byte { return append([]byte{elasticPrefix, elasticRunning}, id...) }

func finishedKey(at time.Time, id string) []byte {
	key := binary.BigEndian.AppendUint64([]byte{elasticPrefix, elasticFinished}, uint64(max(at.UnixMilli(), 0)))
	return append(key, id...)
}

// elastic packs what is known of a job.
func (p *packer) elastic(id string, raw json.RawMessage) ([]byte, error) {
	if id == "" || len(id) > model.MaxName {
		return nil, fmt.Errorf("training job: %w", &model.FieldError{Field: "id", Problem: fmt.Sprintf("must have 1 to %d bytes", model.MaxName)})
	}
	if len(raw) > maxUnpacked {
		return nil, fmt.Errorf("%w: training job %q of %d bytes, at most %d", ErrTooLarge, model.Clip(id), len(raw), maxUnpacked)
	}
	value, err := p.pack(raw)
	if err == nil && len(value) > MaxElasticJob {
		err = fmt.Errorf("%w: training job %q of %d bytes, at most %d", ErrTooLarge, model.Clip(id), len(value), MaxElasticJob)
	}
	return value, err
}

// decodeElastic reverses key and value of a job, or of one of its decisions.
func (p *packer) decodeElastic(key, value []byte) (ElasticJob, error) {
	j, number, err := parseElastic(key)
	if err != nil {
		return j, err
	}
	raw, err := p.unpack(value)
	if err == nil && !json.Valid(raw) {
		err = fmt.Errorf("%w: invalid JSON", ErrCorrupt)
	}
	if err != nil {
		return ElasticJob{}, fmt.Errorf("training job under key %q: %w", key, err)
	}
	if key[1] == elasticDecision {
		j.Decisions = []ElasticDecision{{Number: number, JSON: raw}}
	} else {
		j.State = raw
	}
	return j, nil
}

// parseElastic returns the job that a key is of, and the number of a decision.
func parseElastic(key []byte) (j ElasticJob, number uint32, err error) {
	if len(key) > 2 {
		rest := key[2:]
		switch {
		case key[1] == elasticRunning:
			return ElasticJob{ID: string(rest)}, 0, nil
		case key[1] == elasticFinished && len(rest) > 8:
			return ElasticJob{ID: string(rest[8:])}, 0, nil
		case key[1] == elasticDecision && len(rest) > 6 && int(binary.BigEndian.Uint16(rest)) == len(rest)-6:
			end := len(rest) - 4
			return ElasticJob{ID: string(rest[2:end])}, binary.BigEndian.Uint32(rest[end:]), nil
		}
	}
	return ElasticJob{}, 0, fmt.Errorf("%w: training job under key %q", ErrCorrupt, key)
}
