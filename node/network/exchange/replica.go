package exchange

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

const (
	// maxSessionOffences is how many invalid records a peer may send in one session. One more aborts the
	// session.
	maxSessionOffences = 8
)

const (
	// refusedShort is the delay before a refused record may be fetched again, if the cause may soon go
	// away. Examples are a full quota and clock skew.
	refusedShort = time.Minute
	// refusedLong is the delay before a stale, incompatible or invalid record may be fetched again.
	refusedLong = time.Hour
)

// replica implements [Replica] for one session.
type replica struct {
	e        *Exchange
	peer     peer.ID
	fetcher  fetcher
	offences int
	learned  map[model.Topic]struct{}
	// firstDay is the earliest creation day of the records that an outbound session compares.
	firstDay commons.Day
	// scope is the zero value in an inbound session.
	scope scope
	// oldest is the first creation day that later sessions with other peers must cover. It starts at
	// yesterday, and moves back when an older record is received.
	oldest commons.Day
	// Disclosure is that of the session's beginning.
	Disclosure
}

var _ Replica = (*replica)(nil)

func (r *replica) Peer() peer.ID { return r.peer }

func (r *replica) Index() *commons.Index {
	if r.e.opts.HasExclusions != nil && r.e.opts.HasExclusions(r.peer) {
		return r.e.opts.Store.HubIndex()
	}
	return r.e.opts.Store.Index()
}

func (r *replica) Since() commons.Day { return r.firstDay }

func (r *replica) Patterns() []Pattern {
	if r.scope.isPartial {
		return r.scope.patterns
	}
	return r.e.interests()
}

func (r *replica) Claim(ids []commons.ID) ([]commons.ID, int) {
	r.noteWithheld(ids)
	return r.e.fetches.claim(&r.fetcher, ids, r.e.opts.Store.Has, time.Now())
}

// noteWithheld finds the authors of withheld records who are in this node's network, by the records that the peer
// offers. Only the signer and a hub can show that, because any other peer may have got its copy from this node.
func (r *replica) noteWithheld(offered []commons.ID) {
	o := &r.e.opts
	isHub := o.Hubs != nil && slices.Contains(o.Hubs(), r.peer)
	for _, id := range offered {
		if !o.Store.IsWithheld(id) {
			continue
		}
		if record, err := o.Store.Get(id); err == nil && (isHub || record.Host == r.peer) {
			o.Vouched(record.Author)
		}
	}
}

func (r *replica) offers(topic model.Topic, id commons.ID) bool {
	return r.Disclosure.offers(topic, id) || r.isDecisionOfPeer(topic, id)
}

// isDecisionOfPeer reports whether a record is an exclusion that the peer has signed. Even a node that forwards nothing
// returns those, since a restored hub may have no other source.
func (r *replica) isDecisionOfPeer(topic model.Topic, id commons.ID) bool {
	if topic != commons.ControlTopic() {
		return false
	}
	record, err := r.e.opts.Store.Get(id)
	return err == nil && record.Kind == karasuv1.RecordKind_RECORD_KIND_EXCLUSION && record.Host == r.peer
}

func (r *replica) Envelope(id commons.ID) ([]byte, error) {
	if r.e.opts.Held() {
		return nil, commons.ErrNotFound
	}
	rec, err := r.e.opts.Store.Get(id)
	if err != nil {
		return nil, err
	}
	if !r.e.Disclosure().offers(rec.Topic, id) && !r.isDecisionOfPeer(rec.Topic, id) { // a peer can ask for what it was not offered
		return nil, commons.ErrNotFound
	}
	if err := rec.CheckTime(r.e.opts.Now()); err != nil {
		return nil, fmt.Errorf("%w: %w", commons.ErrNotFound, err)
	}
	if rec.Host == r.e.self || rec.By() == r.e.opts.Self() {
		if err := r.e.opts.Leaving(rec, "sync", []peer.ID{r.peer}); err != nil {
			return nil, err
		}
	}
	return rec.Envelope, nil
}

func (r *replica) Sent(n int) {
	r.e.counters.add(func(s *Stats) { s.RecordsOut += uint64(n) })
}

func (r *replica) Admit(ctx context.Context, topicByID map[commons.ID]model.Topic, envelopes [][]byte) (stored, refused int, err error) {
	now := r.e.opts.Now()
	r.e.fetches.progress(&r.fetcher, len(envelopes), time.Now())
	defer r.e.fetches.validate(&r.fetcher)()
	var batch []*commons.Record
	for _, env := range envelopes {
		rec, refusal := r.e.validator.open(env)
		if refusal == nil {
			topic, ok := topicByID[rec.ID]
			if !ok {
				r.refuse(reject(Unasked, nil), now)
				return stored, refused + 1, fmt.Errorf("%w: record %s was not requested", ErrProtocol, rec.ID)
			}
			delete(topicByID, rec.ID)
			refusal = r.e.validator.judge(rec, topic, Sync)
			if refusal != nil && refusal.Reason == Stale && rec.By() == r.e.opts.Self() && r.e.opts.Superseded != nil {
				r.e.opts.Superseded(ctx, rec)
			}
			if refusal != nil && refusal.Reason != WrongTopic {
				// Do not fetch the refused record again soon. WrongTopic is an exception, because the
				// fault lies with this peer rather than with the record. Another peer may offer the same
				// record under the correct topic.
				r.e.fetches.refuse(rec.ID, now.Add(refusal.refetchDelay()), now)
			}
		}
		if refusal != nil {
			refused++
			if r.refuse(refusal, now); r.offences > maxSessionOffences {
				return stored, refused, fmt.Errorf("%w: too many invalid records; latest: %w", ErrProtocol, refusal)
			}
			continue
		}
		r.e.validator.Stored(rec) // count rec against the quotas before checking the next record
		batch = append(batch, rec)
	}
	stored, err = r.e.put(ctx, batch, r.e.putReceived, r.e.countRefused)
	for _, rec := range batch {
		r.learned[rec.Topic] = struct{}{}
		r.oldest = min(r.oldest, commons.DayOf(rec.Created))
	}
	return stored, refused, err
}

func (r *replica) refuse(refusal *RefusalError, now time.Time) {
	r.e.counters.refused(refusal.Reason)
	if refusal.Verdict == Reject {
		r.offences++
		r.e.offence(r.peer, refusal, now)
	}
}

// refetchDelay returns the delay before a refused record is fetched again.
func (r *RefusalError) refetchDelay() time.Duration {
	switch r.Reason {
	case QuotaCount, QuotaBytes, QuotaTopics, QuotaTotal, QuotaAuthor, Future, Duplicate:
		return refusedShort
	}
	return refusedLong
}

// store writes validated records, charges them to the quotas and updates the
// counters.
func (e *Exchange) store(ctx context.Context, records []*commons.Record) (stored int, err error) {
	return e.put(ctx, records, e.putReceived, func(r *commons.Record, outcome commons.Outcome) {
		if outcome == commons.Stored || outcome == commons.Equivocation {
			e.validator.Stored(r)
		}
		e.countRefused(r, outcome)
	})
}

// countRefused counts a record that the store refused as duplicate or stale. It also keeps a stale record
// from being fetched again soon.
func (e *Exchange) countRefused(r *commons.Record, outcome commons.Outcome) {
	switch outcome {
	case commons.Duplicate:
		e.counters.refused(Duplicate)
	case commons.Stale:
		e.counters.refused(Stale)
		e.fetches.refuse(r.ID, time.Now().Add(refusedLong), time.Now())
	}
}

// putter writes a batch to the store, with the mark of where it came from.
type putter func(context.Context, []*commons.Record) ([]commons.Outcome, error)

func (e *Exchange) putOwn(ctx context.Context, records []*commons.Record) ([]commons.Outcome, error) {
	return e.opts.Store.PutAll(ctx, records, true)
}

func (e *Exchange) putReceived(ctx context.Context, records []*commons.Record) ([]commons.Outcome, error) {
	return e.opts.Store.PutAll(ctx, records, false)
}

// put writes validated records to the store, those of other nodes with putOthers, and calls onOutcome for each.
// It returns the number of records that were new.
func (e *Exchange) put(ctx context.Context, records []*commons.Record, putOthers putter, onOutcome func(*commons.Record, commons.Outcome)) (stored int, err error) {
	var own, others []*commons.Record
	for _, r := range records {
		if r.By() == e.opts.Self() {
			own = append(own, r)
		} else {
			others = append(others, r)
		}
	}
	if len(own) > 0 && e.opts.Returned != nil {
		if err := e.opts.Returned(own); err != nil {
			return 0, fmt.Errorf("storing received records: %w", err)
		}
	}
	for _, part := range []struct {
		records []*commons.Record
		own     bool
		put     putter
	}{{own, true, e.putOwn}, {others, false, putOthers}} {
		if len(part.records) == 0 {
			continue
		}
		outcomes, err := part.put(ctx, part.records)
		for i, o := range outcomes {
			if o == commons.Stored || o == commons.Equivocation {
				stored++
				e.watchForClone(part.records[i])
			}
			if o == commons.Stored && !part.own {
				e.noteArrival(part.records[i])
			}
			onOutcome(part.records[i], o)
		}
		if err != nil {
			e.counters.add(func(s *Stats) {
				s.RecordsIn += uint64(stored)
				s.Rejected[StoreFailed] += uint64(len(part.records) - len(outcomes))
			})
			return stored, fmt.Errorf("storing received records: %w", err)
		}
	}
	e.counters.add(func(s *Stats) { s.RecordsIn += uint64(stored) })
	return stored, nil
}

// noteArrival is called with each new record of another node.
func (e *Exchange) noteArrival(r *commons.Record) {
	e.opts.Vouched(r.Author)
	if e.opts.Received != nil {
		e.opts.Received(r)
	}
}
