package exchange

import (
	"context"
	"errors"
	"fmt"

	"github.com/karasu-project/karasu/store/commons"
)

// Introduce stores and gossips a record signed by someone else, as if a peer had sent it. It reports
// whether the record was new. If the record is refused, the error wraps a [*RefusalError].
func (e *Exchange) Introduce(ctx context.Context, r *commons.Record) (fresh bool, err error) {
	if err := e.checkRunning(); err != nil {
		return false, err
	}
	refusal := e.validator.judge(r, r.Topic, Sync)
	switch {
	case refusal == nil:
	case refusal.Reason == Duplicate, refusal.Reason == Stale:
		return false, nil
	default:
		return false, refusal
	}
	stored, err := e.store(ctx, []*commons.Record{r})
	if err != nil || stored == 0 {
		return false, err
	}
	if _, err := e.join(r.Topic, published); err != nil && !errors.Is(err, ErrTooManyTopics) {
		return true, fmt.Errorf("record %s is stored, but not gossiped: %w", r.ID, err)
	}
	if err := e.gossip(ctx, r); err != nil {
		return true, fmt.Errorf("record %s is stored, but not gossiped: %w", r.ID, err)
	}
	e.nudge(r.Topic, commons.DayOf(r.Created))
	return true, nil
}

// Reconsider forgets which records were refused and syncs with all connected peers, so that those records
// are fetched and validated again. Call it when the set of accepted authors has changed.
func (e *Exchange) Reconsider() {
	if e.checkRunning() != nil {
		return
	}
	e.fetches.reconsider()
	e.reconsidered.Add(1)
	for _, id := range e.syncPeers() {
		e.scheduleSoon(id, 0)
	}
}

// reconsider forgets which records were refused.
func (s *fetches) reconsider() {
	s.mu.Lock()
	clear(s.refused)
	s.mu.Unlock()
}
