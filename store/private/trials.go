package private

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// A run is a trial if it was reported to a search, ran on a configuration that the search had claimed, or
// was stored as one. It remains one when its log is read again, and when the search is deleted.

// MarkTrials marks stored runs as trials. It skips IDs that no run has.
func (d *DB) MarkTrials(ctx context.Context, ids []string) error {
	for batch := range slices.Chunk(ids, MaxBatch) {
		if err := ctx.Err(); err != nil {
			return err
		}
		err := d.update(func(t *indexTxn) error { return markTrials(t, batch...) })
		if err != nil {
			return err
		}
		d.kv.Notify()
	}
	return nil
}

func markTrials(t *indexTxn, ids ...string) error {
	for _, id := range ids {
		raw, err := hex.DecodeString(id)
		if err != nil {
			return fmt.Errorf("run ID: %w", err)
		}
		r, err := storedRun(t.Txn, raw)
		if err != nil {
			return err
		}
		if r == nil || r.Trial {
			continue
		}
		r.Trial = true
		if err := t.setRun(raw, wire.FromRun(*r)); err != nil {
			return err
		}
		// The index holds a copy of the run.
		if err := errors.Join(t.unindexRun(raw, *r), t.indexRun(raw, *r)); err != nil {
			return err
		}
	}
	return nil
}

// answersClaim reports whether an imported run is one that a search is waiting for.
func answersClaim(s *karasuv1.Search, imported *model.Run) bool {
	size := wire.FromConfiguration(imported.Configuration)
	claims := slices.Concat(s.GetClaims(), s.GetRepeatClaims(), s.GetResult().GetSpareClaims())
	isClaimed := slices.ContainsFunc(claims, func(c *karasuv1.Configuration) bool { return proto.Equal(c, size) })
	endedBefore := !imported.Start.IsZero() && wire.FromTime(imported.Start.Add(imported.Runtime())) < s.GetCreatedUnixMillis()
	isProduction := job.IsProduction(imported.Origin)
	return isClaimed && !isProduction && !endedBefore
}

// touchLatest gives a search's job a new revision, because what is known of the job includes the search's goal and result.
func touchLatest(ctx context.Context, d *DB, t *indexTxn, job string) error {
	latest, err := d.Runs(ctx, Filter{Job: job, Latest: 1})
	if len(latest) > 0 {
		t.touch(latest[0].Workload)
	}
	return err
}
