package commons

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A query returns records from at most MaxThroughputAuthors authors. It returns at most MaxThroughputEach
// records per author, so that no author can crowd out the others. Reading the largest record takes a few
// milliseconds and 100 kB.
const (
	MaxThroughputAuthors = 16
	MaxThroughputEach    = 8
)

// SharedThroughput is a published summary of a topic's training jobs, together with the record and author
// that it came from.
type SharedThroughput struct {
	ID     ID
	Topic  model.Topic
	Author peer.ID
	// Organisation is the display name that the author claims.
	Organisation string
	// Throughput is nil if the record cannot be used; Err gives the reason.
	Throughput *Throughput
	Err        error
}

// Throughputs looks up the records that other nodes have published about their training jobs, and caches
// the records that it decodes. It is safe for concurrent use.
type Throughputs struct {
	db *DB
	// Near, if set, reports whether this node is connected to an author. Such an author is preferred over
	// others whose records match the query equally well.
	Near func(peer.ID) bool

	mu   sync.Mutex
	read map[ID]*SharedThroughput
}

// NewThroughputs returns a Throughputs that reads from db.
func NewThroughputs(db *DB) *Throughputs { return &Throughputs{db: db} }

// For selects published throughput records for the given topic's framework. It ignores the records that
// localWriter signed. The second result lists the records that cannot be used.
//
// The records are grouped by author, and each author's records are sorted by how well they match the
// topic. An exact match is best. Next comes the same algorithm on another infrastructure, then another
// algorithm on the same infrastructure, then everything else.
//
// Authors are sorted by their best match. If two authors match equally well, an author that this node is
// connected to comes first. Remaining ties are broken by hashing the author's id with the local
// organisation's id.
func (q *Throughputs) For(topic model.Topic, localWriter Writer) (selected, skipped []SharedThroughput, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	next := make(map[ID]*SharedThroughput)
	authors, each := make(map[peer.ID]bool), 0
	var last peer.ID
	for _, m := range q.ranked(karasuv1.RecordKind_RECORD_KIND_THROUGHPUT, topic, localWriter) {
		if m.author != last {
			last, each = m.author, 0
		}
		if !authors[m.author] && len(authors) == MaxThroughputAuthors || each == MaxThroughputEach {
			skipped = append(skipped, SharedThroughput{
				ID: m.id, Topic: m.topic, Author: m.author, Organisation: m.organisation,
				Err: fmt.Errorf("%w: at most %d from each of %d authors are used", ErrManyModels, MaxThroughputEach, MaxThroughputAuthors),
			})
			continue
		}
		authors[m.author] = true
		each++
		s := q.read[m.id]
		if s == nil {
			r, err := q.db.Get(m.id)
			if errors.Is(err, ErrNotFound) {
				continue // the record was replaced after it was listed
			}
			if err != nil {
				return nil, nil, err
			}
			s = &SharedThroughput{ID: r.ID, Topic: r.Topic, Author: r.Author, Organisation: r.Organisation}
			s.Throughput, s.Err = DecodeThroughput(r)
		}
		next[m.id] = s
		if s.Err != nil {
			skipped = append(skipped, *s)
			continue
		}
		selected = append(selected, *s)
	}
	q.read = next
	return selected, skipped, nil
}

// ranked lists the records that have the given kind and the same framework as the given topic. It omits
// the records that localWriter signed. [Throughputs.For] describes the order.
func (q *Throughputs) ranked(kind karasuv1.RecordKind, topic model.Topic, localWriter Writer) []*meta {
	q.db.mu.RLock()
	metas := q.db.current(func(t model.Topic) bool { return t.Framework == topic.Framework }, q.db.usable)
	q.db.mu.RUnlock()
	metas = slices.DeleteFunc(metas, func(m *meta) bool {
		return m.kind != kind || localWriter.signed(m.author, m.writer)
	})
	distance := func(t model.Topic) int {
		d := 0
		if t.Infrastructure != topic.Infrastructure {
			d++
		}
		if t.Algorithm != topic.Algorithm {
			d += 2
		}
		return d
	}
	nearest := make(map[peer.ID]int)
	rank := make(map[peer.ID][]byte)
	for _, m := range metas {
		if n, known := nearest[m.author]; !known || distance(m.topic) < n {
			nearest[m.author] = distance(m.topic)
		}
		if rank[m.author] == nil {
			rank[m.author] = rankAuthor(q.Near, localWriter.Organisation, m.author)
		}
	}
	slices.SortStableFunc(metas, func(a, b *meta) int {
		return cmp.Or(cmp.Compare(nearest[a.author], nearest[b.author]), bytes.Compare(rank[a.author], rank[b.author]),
			cmp.Compare(distance(a.topic), distance(b.topic)))
	})
	return metas
}
