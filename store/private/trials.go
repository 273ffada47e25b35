package private

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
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
		if err := amendRun(t, id, func(r *model.Run) { r.Trial = true }); err != nil {
			return err
		}
	}
	return nil
}

// amendRun changes facts that are no part of a run's ID. It skips an ID that no run has.
func amendRun(t *indexTxn, id string, amend func(*model.Run)) error {
	raw, err := hex.DecodeString(id)
	if err != nil {
		return fmt.Errorf("run ID: %w", err)
	}
	old, err := storedRun(t.Txn, raw)
	if err != nil || old == nil {
		return err
	}
	r := *old
	amend(&r)
	if sameRun(*old, r) {
		return nil
	}
	// The index holds a copy of the run.
	return errors.Join(t.setRun(raw, wire.FromRun(r)), t.unindexRun(raw, *old), t.indexRun(raw, r))
}

// inheritedTiming returns the timing of a run that replaces another record of itself. What is known
// of a runtime lasts as long as that runtime, and no other source undoes a restart.
func inheritedTiming(old, r *model.Run) model.Timing {
	sameRuntime := math.Abs(old.RuntimeSeconds-r.RuntimeSeconds) <= 1
	stillHolds := sameRuntime || old.Timing == model.TimingRestarted
	if r.Timing == model.TimingMeasured && stillHolds {
		return old.Timing
	}
	return r.Timing
}

// answersClaim reports whether an imported run is one that a search is waiting for.
func answersClaim(s *karasuv1.Search, imported *model.Run) bool {
	size := wire.FromConfiguration(imported.Configuration)
	claims := slices.Concat(s.GetClaims(), s.GetRepeatClaims(), s.GetResult().GetSpareClaims())
	isClaimed := slices.ContainsFunc(claims, func(c *karasuv1.Configuration) bool { return proto.Equal(c, size) })
	isProduction := job.IsProduction(imported.Origin)
	return isClaimed && !isProduction && !endedBefore(s, imported)
}

// touchJob gives a job's workloads new revisions, because its search and its tuning help to decide which runs count.
func (t *indexTxn) touchJob(job string) {
	for _, e := range t.table.matching(Filter{Job: job}) {
		t.touch(e.names)
	}
}
