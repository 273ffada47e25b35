package private

import (
	"context"
	"encoding/json"
	"errors"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/internal/kv"
)

// rewriteBytes ends a batch of rewritten values. With one more of the largest size, it still fits into a transaction.
const rewriteBytes = kv.MaxTransaction - maxStored

// errBatchFull ends the scan of one batch.
var errBatchFull = errors.New("the batch is full")

// rewrite replaces the values under a prefix by what change returns, unless that is nil. It writes in batches, so
// an error may leave some values changed. It bypasses the indexes, and must not run beside other writes.
func (d *DB) rewrite(ctx context.Context, prefix []byte, progress func(done, total int), change func(key, value []byte) ([]byte, error)) error {
	total := 0
	err := d.kv.View(func(t *kv.Txn) error {
		return t.EachKey(prefix, func([]byte) error { total++; return ctx.Err() })
	})
	if err != nil {
		return err
	}
	next := kv.Range{Prefix: prefix, Limit: indexBatch}
	for done, before := 0, -1; done < total && done > before; progress(done, total) {
		before = done
		var batch []keyed
		size := 0
		err := d.kv.View(func(t *kv.Txn) error {
			return t.Scan(next, func(key, value []byte) error {
				changed, err := change(key, value)
				if err := errors.Join(err, ctx.Err()); err != nil {
					return err
				}
				if changed != nil {
					batch, size = append(batch, keyed{key, changed}), size+len(key)+len(changed)
				}
				done, next.After = done+1, key[len(prefix):]
				if size >= rewriteBytes {
					return errBatchFull
				}
				return nil
			})
		})
		if err != nil && !errors.Is(err, errBatchFull) {
			return err
		}
		if err := d.put(batch); err != nil {
			return err
		}
	}
	return nil
}

// put applies some changes in one transaction.
func (d *DB) put(batch []keyed) error {
	if len(batch) == 0 {
		return nil
	}
	return d.kv.Update(func(t *kv.Txn) (err error) {
		for _, k := range batch {
			err = errors.Join(err, k.do(t))
		}
		return err
	})
}

// RewriteLogbooks stores each logbook for which change returns true. It is for migrations, like the other Rewrite methods.
func (d *DB) RewriteLogbooks(ctx context.Context, progress func(done, total int), change func(*karasuv1.Logbook) bool) error {
	return d.rewrite(ctx, []byte{logbookPrefix}, progress, func(key, value []byte) ([]byte, error) {
		logbook, err := decodeLogbook(key, value)
		if err != nil || !change(logbook) {
			return nil, err
		}
		return marshal(logbook)
	})
}

// RewriteTunings stores each tuning state for which change returns true. The verdicts on its runs must stay as they are.
func (d *DB) RewriteTunings(ctx context.Context, progress func(done, total int), change func(*karasuv1.StoredTuning) bool) error {
	return d.rewrite(ctx, []byte{tuningPrefix}, progress, func(key, value []byte) ([]byte, error) {
		state, err := decodeTuning(key, value)
		if err != nil || !change(state) {
			return nil, err
		}
		return marshal(state)
	})
}

// RewriteSearches stores each search for which change returns true. Its job and its runs must stay as they are.
func (d *DB) RewriteSearches(ctx context.Context, progress func(done, total int), change func(*karasuv1.Search) bool) error {
	return d.rewrite(ctx, []byte{searchPrefix}, progress, func(key, value []byte) ([]byte, error) {
		s, err := decodeSearch(key, value)
		if err != nil || !change(s) {
			return nil, err
		}
		return marshal(s)
	})
}

// RewriteElasticJobs replaces the state of each running or finished training job by what change returns, unless that is nil.
func (d *DB) RewriteElasticJobs(ctx context.Context, finished bool, progress func(done, total int), change func(ElasticJob) (json.RawMessage, error)) error {
	var p packer
	defer p.close()
	prefix := []byte{elasticPrefix, elasticRunning}
	if finished {
		prefix[1] = elasticFinished
	}
	return d.rewrite(ctx, prefix, progress, func(key, value []byte) ([]byte, error) {
		job, err := p.decodeElastic(key, value)
		if err != nil {
			return nil, err
		}
		state, err := change(job)
		if state == nil || err != nil {
			return nil, err
		}
		return p.pack(state) // it may slightly exceed MaxElasticJob
	})
}
