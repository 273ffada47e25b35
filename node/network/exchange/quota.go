package exchange

import (
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/time/rate"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// Defaults of [Quotas].
const (
	// DefaultRecordsPerAuthor is enough for 4,096 workloads with two records each.
	DefaultRecordsPerAuthor = 8192
	// DefaultBytesPerAuthor allows [DefaultRecordsPerAuthor] records at an average of 4 KiB each.
	DefaultBytesPerAuthor = 32 << 20
	// DefaultTopicsPerAuthor is enough for an organisation's algorithms on all its infrastructures. It is
	// half of [DefaultMaxTopics], so a single author cannot use up a node's topic limit.
	DefaultTopicsPerAuthor = 128
	// DefaultAuthors limits the number of authors in an open network.
	DefaultAuthors = 16384
	// DefaultTotalBytes limits the total size of the commons.
	DefaultTotalBytes = 2 << 30
	// DefaultBurst is how many records of one author are accepted by gossip in a burst. It lets an author
	// publish its records at start-up.
	DefaultBurst = 1024
	// DefaultRecordsPerSecond is the sustained rate at which one author's records are accepted by gossip.
	// Records over the limit arrive later by reconciliation, which transfers only the newest revision of
	// each key.
	DefaultRecordsPerSecond = 0.5
)

const (
	// reserveBytes is how far beyond [Quotas.TotalBytes] the commons may grow through revisions and the records
	// that [isUpkeep] names. It lets a million records grow by a quarter.
	reserveBytes = 128 << 20
	// reserveAuthors is how far beyond [Quotas.Authors] the authors of membership lists are accepted.
	reserveAuthors = 1024
	// usageInterval is the time after which quota usage is read from the store again. Until then, usage only
	// grows, so a deleted record still counts against the quota.
	usageInterval = 30 * time.Second
	// bucketIdle is how long an author must be idle before its rate limiter is dropped. At the default
	// rate, the limiter's token bucket has refilled by then.
	bucketIdle = 2 * DefaultBurst / DefaultRecordsPerSecond * time.Second
)

// Quotas limit what is accepted from other nodes. Zero fields use the defaults.
type Quotas struct {
	// RecordsPerAuthor limits the number of stored records of one author.
	RecordsPerAuthor int
	// BytesPerAuthor limits the total size of one author's stored records.
	BytesPerAuthor int64
	// TopicsPerAuthor limits the number of topics in which one author has records.
	TopicsPerAuthor int
	// Authors limits the number of authors in the commons.
	Authors int
	// TotalBytes limits the total size of the records in the commons. Revisions, retractions, membership lists
	// and delegations may use another 128 MiB.
	TotalBytes int64
	// Burst is how many records of one author are accepted by gossip in a burst.
	Burst int
	// RecordsPerSecond is the sustained rate at which one author's records are accepted by gossip.
	RecordsPerSecond float64
}

func (q Quotas) withDefaults() (Quotas, error) {
	if q.RecordsPerAuthor < 0 || q.BytesPerAuthor < 0 || q.TopicsPerAuthor < 0 || q.Authors < 0 || q.TotalBytes < 0 || q.Burst < 0 || !(q.RecordsPerSecond >= 0) {
		return q, fmt.Errorf("%w: quotas must not be negative: %+v", ErrOptions, q)
	}
	if q.RecordsPerAuthor == 0 {
		q.RecordsPerAuthor = DefaultRecordsPerAuthor
	}
	if q.BytesPerAuthor == 0 {
		q.BytesPerAuthor = DefaultBytesPerAuthor
	}
	if q.TopicsPerAuthor == 0 {
		q.TopicsPerAuthor = DefaultTopicsPerAuthor
	}
	if q.Authors == 0 {
		q.Authors = DefaultAuthors
	}
	if q.TotalBytes == 0 {
		q.TotalBytes = DefaultTotalBytes
	}
	if q.Burst == 0 {
		q.Burst = DefaultBurst
	}
	if q.RecordsPerSecond == 0 {
		q.RecordsPerSecond = DefaultRecordsPerSecond
	}
	return q, nil
}

// usage tracks the use of the quotas: what the store held at the last recount, plus the records that have been
// accepted since, which may still be waiting to be written. It is safe for concurrent use.
type usage struct {
	quotas Quotas
	store  Store
	// self returns the identity under which this node publishes.
	self func() commons.Writer

	mu      sync.Mutex
	counted time.Time
	total   commons.Usage
	// accounts holds the authors that have had a record accepted since the last recount.
	accounts map[peer.ID]*account
	buckets  map[peer.ID]*bucket
}

// account is one author's use of the quotas.
type account struct {
	records int
	bytes   int64
	// topics holds the topics in which the author has records, except the control topic, which is exempt.
	topics map[model.Topic]struct{}
	// isCounted reports whether usage.total includes the author.
	isCounted bool
}

// bucket limits the rate of one author's gossip.
type bucket struct {
	*rate.Limiter
	used time.Time
}

// coversTopic reports whether the author can publish in t without using more of its topic quota.
func (a *account) coversTopic(t model.Topic) bool {
	_, ok := a.topics[t]
	return ok || t == commons.ControlTopic()
}

func (a *account) add(t model.Topic) {
	if !a.coversTopic(t) {
		a.topics[t] = struct{}{}
	}
}

func newUsage(q Quotas, store Store, self func() commons.Writer) *usage {
	return &usage{quotas: q, store: store, self: self, accounts: make(map[peer.ID]*account), buckets: make(map[peer.ID]*bucket)}
}

// check returns a refusal if storing r would exceed a quota. A gossiped record also counts against its
// author's rate limit.
//
// This node's own records are exempt from the rate limit and from the limits on the whole commons, so
// other authors cannot crowd them out. The other per-author quotas still apply to them, because peers
// enforce those quotas too.
//
// A retraction of a stored record always passes. It frees more space than it uses, and a record can be
// retracted only once.
func (u *usage) check(r *commons.Record, gossip bool, now time.Time) *RefusalError {
	if r.Kind == karasuv1.RecordKind_RECORD_KIND_RETRACTION && u.store.Withdrawable(r.By(), r.Topic, r.Key) {
		return nil
	}
	replaces := u.store.NextRevision(r.By(), r.Topic, r.Key) > 1
	growth, own := u.growth(r), r.By() == u.self()
	maxBytes, maxAuthors := u.quotas.TotalBytes, u.quotas.Authors
	if replaces || isUpkeep(r) {
		maxBytes += reserveBytes
	}
	if r.Kind == karasuv1.RecordKind_RECORD_KIND_MEMBERSHIP {
		maxAuthors += reserveAuthors
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.recount(now)
	a := u.accountOf(r.Author)
	switch {
	case !own && !a.isCounted && u.total.Authors >= maxAuthors:
		return ignore(QuotaAuthor, nil)
	case a.records >= u.quotas.RecordsPerAuthor && !replaces:
		return ignore(QuotaCount, nil)
	case !a.coversTopic(r.Topic) && len(a.topics) >= u.quotas.TopicsPerAuthor:
		return ignore(QuotaTopics, nil)
	case a.bytes+growth > u.quotas.BytesPerAuthor:
		return ignore(QuotaBytes, nil)
	case !own && growth > 0 && u.total.Bytes+growth > maxBytes:
		return ignore(QuotaTotal, nil)
	case !own && gossip && !u.allowGossip(r.Author, now):
		return ignore(Rate, nil)
	}
	// Count the author and the topic now, because further gossip is checked before this record is stored.
	u.enter(r, a)
	return nil
}

// isUpkeep reports whether a record withdraws data or says who may publish. Like a revision, it must still
// get through when the commons is full.
func isUpkeep(r *commons.Record) bool {
	switch r.Kind {
	case karasuv1.RecordKind_RECORD_KIND_RETRACTION, karasuv1.RecordKind_RECORD_KIND_MEMBERSHIP, karasuv1.RecordKind_RECORD_KIND_DELEGATION:
		return true
	}
	return false
}

// growth returns the bytes by which storing r enlarges the commons. It is never negative, because several
// revisions in one batch would each be credited with the same stored record.
func (u *usage) growth(r *commons.Record) int64 {
	return int64(max(len(r.Envelope)-u.store.ReplacedBytes(r), 0))
}

// accountOf returns an author's usage. The caller holds u.mu.
func (u *usage) accountOf(author peer.ID) *account {
	if a := u.accounts[author]; a != nil {
		return a
	}
	stored := u.store.UsageOf(author)
	a := &account{records: stored.Records, bytes: stored.Bytes, topics: make(map[model.Topic]struct{}), isCounted: stored.Records > 0}
	for _, t := range stored.Topics {
		a.add(t)
	}
	return a
}

// enter counts the author and the topic of an accepted record. The caller holds u.mu.
func (u *usage) enter(r *commons.Record, a *account) {
	if !a.isCounted {
		a.isCounted = true
		u.total.Authors++
	}
	a.add(r.Topic)
	u.accounts[r.Author] = a
}

// allowGossip charges one record to an author's rate limit. The caller holds u.mu.
func (u *usage) allowGossip(author peer.ID, now time.Time) bool {
	b := u.buckets[author]
	if b == nil {
		b = &bucket{Limiter: rate.NewLimiter(rate.Limit(u.quotas.RecordsPerSecond), u.quotas.Burst)}
		u.buckets[author] = b
	}
	b.used = now
	return b.AllowN(now, 1)
}

// addRecord adds a new record to the quota usage.
func (u *usage) addRecord(r *commons.Record, now time.Time) {
	growth := u.growth(r)
	u.mu.Lock()
	defer u.mu.Unlock()
	u.recount(now)
	a := u.accountOf(r.Author)
	u.enter(r, a)
	a.records++
	a.bytes += growth
	u.total.Bytes += growth
}

// stored returns the size of the store.
func (u *usage) stored(now time.Time) commons.Usage {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.recount(now)
	return u.store.Usage()
}

// countNow recounts the stored records, regardless of when they were last
// counted.
func (u *usage) countNow(now time.Time) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.counted = time.Time{}
	u.recount(now)
}

// recount replaces the running totals with exact figures from the store, at most once per usageInterval. The
// caller holds u.mu.
func (u *usage) recount(now time.Time) {
	if now.Sub(u.counted).Abs() < usageInterval {
		return
	}
	u.counted = now
	u.total = u.store.Usage()
	clear(u.accounts)
	maps.DeleteFunc(u.buckets, func(_ peer.ID, b *bucket) bool { return now.Sub(b.used) > bucketIdle })
}
