package exchange

import (
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/karasu-project/karasu/store/commons"
)

// TestLargeBatchIsReconciled checks that a large batch of records travels two hops without gossip or a
// periodic sync. No record of the batch may arrive twice.
func TestLargeBatchIsReconciled(t *testing.T) {
	var gossiped atomic.Int64
	a := startNode(t, func(o *Options) {
		o.Tap = func(channel string, _ []byte) {
			if channel == pagerank.String() {
				gossiped.Add(1)
			}
		}
	})
	b, c := startNode(t, nil), startNode(t, nil)
	a.connect(b)
	b.connect(c)
	first := a.publish(pagerank, 0)
	eventually(t, "the single record arrives", func() bool { return c.holds(first) })
	var batch []*commons.Record
	for i := range maxGossipBatch + 1 {
		batch = append(batch, seal(t, a.key, pagerank, 1+i, nil))
	}
	if err := a.ex.Publish(t.Context(), batch); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the batch arrives", func() bool { return c.holds(batch...) })
	if n := gossiped.Load(); n != 1 {
		t.Errorf("%d records were gossiped, want only the single one", n)
	}
	if n := c.ex.Stats().Rejected[Duplicate]; n > 1 {
		t.Errorf("%d duplicates, want at most the single record", n)
	}
}

func TestBatchErrorIsShort(t *testing.T) {
	err := joinFirst(append(slices.Repeat([]error{ErrOptions}, 2000), ErrOutdated))
	if len(err.Error()) > 200 || !errors.Is(err, ErrOutdated) {
		t.Errorf("error of %d bytes: %.200v", len(err.Error()), err)
	}
}

func TestClaimsLastDuringValidation(t *testing.T) {
	s, first, ids := newFetches(), &fetcher{}, []commons.ID{id(1)}
	held := func(commons.ID) bool { return false }
	s.claim(first, ids, held, time.Now())
	done := s.validate(first)
	if got, _ := s.claim(&fetcher{}, ids, held, time.Now().Add(2*claimIdle)); len(got) != 0 {
		t.Error("a record is fetched again while it is being validated")
	}
	done()
	if got, _ := s.claim(&fetcher{}, ids, held, time.Now().Add(2*claimIdle)); len(got) != 1 {
		t.Error("the claim of an idle session does not lapse")
	}
}
