package exchange

import (
	"maps"
	"strings"
	"sync"
	"time"
)

// Reason is why a record or a stream was refused. The values are stable,
// because metrics and `karasu peers` show them.
type Reason string

// Reasons for refusing a record.
const (
	Malformed   Reason = "malformed"    // does not parse, or a field is out of bounds
	Oversize    Reason = "oversize"     // above commons.MaxEnvelope
	Forged      Reason = "forged"       // the signature is not the author's
	Undelegated Reason = "undelegated"  // the signing host lacks the organisation's authority for this record
	Ended       Reason = "ended"        // the organisation has revoked the signing host's delegation
	NotMember   Reason = "not_member"   // the organisation is not in the circle
	Blocked     Reason = "blocked"      // the operator has stopped forwarding the author or the workload
	WrongTopic  Reason = "wrong_topic"  // the record names a topic other than the one it arrived in
	BadBody     Reason = "bad_body"     // the body does not fit its kind or key
	Version     Reason = "version"      // the record has an unsupported major version
	FarFuture   Reason = "far_future"   // dated more than a day ahead
	Future      Reason = "future"       // dated more than ten minutes ahead
	Expired     Reason = "expired"      // the record's not_after time has passed
	Duplicate   Reason = "duplicate"    // the record is already stored
	Stale       Reason = "stale"        // a newer revision is stored
	QuotaCount  Reason = "quota_count"  // the author has reached its record quota
	QuotaBytes  Reason = "quota_bytes"  // the author has reached its byte quota
	QuotaTopics Reason = "quota_topics" // the author has reached its topic quota
	QuotaTotal  Reason = "quota_total"  // the commons has reached its size limit
	QuotaAuthor Reason = "quota_author" // the maximum number of authors is reached
	Rate        Reason = "rate"         // the author publishes too fast
	Unwanted    Reason = "unwanted"     // no pattern selects the topic
	Unasked     Reason = "unasked"      // sent on a sync stream without a request
	Greylisted  Reason = "greylisted"   // the peer sent too much invalid data
	TopicLimit  Reason = "topic_limit"  // a topic was not joined because the limit is reached
	StoreFailed Reason = "store_failed" // writing to the local disk failed
	// Reasons for refusing a sync stream.
	Protocol Reason = "protocol"  // the peer broke the protocol
	TooSlow  Reason = "too_slow"  // the peer took too long
	Busy     Reason = "busy"      // too many streams at once
	TooOften Reason = "too_often" // the peer opens streams too frequently
)

// Verdict decides whether a refusal counts against the sender.
type Verdict int

const (
	// Ignore drops the record without a penalty, since the sender may not be at fault.
	Ignore Verdict = iota
	// Reject drops the record and penalises the sender, since an honest node
	// never forwards such a record.
	Reject
)

// RefusalError is the error that a [Validator] returns.
type RefusalError struct {
	Reason  Reason
	Verdict Verdict
	// Err has the details; it may be nil.
	Err error
}

// Error returns the reason and the details.
func (r *RefusalError) Error() string {
	if r.Err == nil {
		return "refused: " + string(r.Reason)
	}
	return "refused: " + string(r.Reason) + ": " + r.Err.Error()
}

// text returns a short description of the refusal for a table or a log: the first 200 bytes of r.Err's
// message. If r.Err is nil, it returns r.Reason.
func (r *RefusalError) text() string {
	const limit = 200
	if r.Err == nil {
		return string(r.Reason)
	}
	s := r.Err.Error()
	return strings.ToValidUTF8(s[:min(len(s), limit)], "")
}

// Unwrap returns the details.
func (r *RefusalError) Unwrap() error { return r.Err }

func reject(reason Reason, err error) *RefusalError { return &RefusalError{reason, Reject, err} }
func ignore(reason Reason, err error) *RefusalError { return &RefusalError{reason, Ignore, err} }

// Stats are the counters since the exchange was created.
type Stats struct {
	// RecordsIn counts the new records received from peers.
	RecordsIn uint64
	// RecordsOut counts the records sent. A gossiped record counts once, and a record sent by sync counts
	// once per peer.
	RecordsOut uint64
	// Rejected counts refusals by reason; reasons that did not occur are absent.
	Rejected map[Reason]uint64
	// SyncBytesIn and SyncBytesOut count the payload bytes received and sent on sync streams.
	SyncBytesIn, SyncBytesOut uint64
	// SyncRounds counts the round trips on sync streams.
	SyncRounds uint64
	// Syncs counts the successful sessions, inbound and outbound.
	Syncs uint64
	// SyncsFailed counts the failed sessions, inbound and outbound.
	SyncsFailed uint64
	// LastSync is when the last successful session ended; zero means never.
	LastSync time.Time
	// Topics is the number of topics that are currently joined.
	Topics int
}

// counters accumulates the exchange's [Stats]. It is safe for concurrent use.
type counters struct {
	mu sync.Mutex
	s  Stats
}

func newCounters() *counters { return &counters{s: Stats{Rejected: make(map[Reason]uint64)}} }

func (c *counters) refused(r Reason) {
	c.mu.Lock()
	c.s.Rejected[r]++
	c.mu.Unlock()
}

func (c *counters) add(f func(*Stats)) {
	c.mu.Lock()
	f(&c.s)
	c.mu.Unlock()
}

func (c *counters) stats() Stats {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.s
	s.Rejected = maps.Clone(c.s.Rejected)
	return s
}
