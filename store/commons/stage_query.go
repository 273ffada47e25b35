package commons

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stage"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	// MaxStageModels is the maximum number of models that [StageModels.For] selects and caches. Building
	// the largest valid model takes a few milliseconds and 3 MB.
	MaxStageModels = 8
	// maxStageScanned is the maximum number of records that one query reads. Each record can be as large
	// as 256 KB.
	maxStageScanned = 64
)

// StageModel is a published stage model, together with the record and author that it came from.
type StageModel struct {
	ID     ID
	Topic  model.Topic
	Author peer.ID
	// Organisation is the display name that the author claims.
	Organisation string
	// General is nil if the model cannot be used; Err gives the reason.
	General *stage.General
	Err     error
}

// StageModels looks up the stage models that other nodes have published, and caches the models that it
// builds. It is safe for concurrent use.
type StageModels struct {
	db *DB
	// Near, if set, reports whether this node is connected to an author. Models by such authors are
	// preferred, because a connection is harder to fake than a record.
	Near func(peer.ID) bool

	mu    sync.Mutex
	built map[ID]*StageModel
}

// NewStageModels returns a StageModels that reads from db.
func NewStageModels(db *DB) *StageModels { return &StageModels{db: db} }

// For selects published stage models for a framework. It ignores the models that localWriter signed, and
// selects at most one model per author, so that each author has one vote. The second result lists the
// models that cannot be used, each with the reason in its Err field.
//
// Models for the given infrastructures come first, in the order given. Models from other infrastructures
// follow, although their mean runtimes may differ. Within each of these groups, a model comes first if
// q.Near reports that this node is connected to its author. Ties are broken by hashing the author's id
// with the local organisation's id.
func (q *StageModels) For(framework string, infrastructures []string, localWriter Writer) (selected, skipped []StageModel, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	next := make(map[ID]*StageModel)
	heard := make(map[peer.ID]bool)
	scanned := 0
	for _, m := range q.ranked(framework, infrastructures, localWriter) {
		if heard[m.author] {
			continue
		}
		if scanned++; len(selected) == MaxStageModels || scanned > maxStageScanned {
			skipped = append(skipped, StageModel{
				ID: m.id, Topic: m.topic, Author: m.author, Organisation: m.organisation,
				Err: fmt.Errorf("%w: at most %d are used", ErrManyModels, MaxStageModels),
			})
			continue
		}
		s := q.built[m.id]
		if s == nil {
			r, err := q.db.Get(m.id)
			if errors.Is(err, ErrNotFound) {
				continue // the record was replaced after it was listed
			}
			if err != nil {
				return nil, nil, err
			}
			s = &StageModel{ID: r.ID, Topic: r.Topic, Author: r.Author, Organisation: r.Organisation}
			s.General, s.Err = DecodeStageModel(r)
		}
		next[m.id] = s
		if s.Err != nil {
			skipped = append(skipped, *s)
			continue
		}
		heard[m.author] = true
		selected = append(selected, *s)
	}
	q.built = next
	return selected, skipped, nil
}

// ranked lists the stage model records of a framework, in the order that [StageModels.For] describes. It
// omits the records that localWriter signed.
func (q *StageModels) ranked(framework string, infrastructures []string, localWriter Writer) []*meta {
	q.db.mu.RLock()
	metas := q.db.current(func(t model.Topic) bool {
		return t == StageTopic(t.Infrastructure, framework)
	}, q.db.usable)
	q.db.mu.RUnlock()
	metas = slices.DeleteFunc(metas, func(m *meta) bool {
		return m.kind != karasuv1.RecordKind_RECORD_KIND_STAGE_MODEL || localWriter.signed(m.author, m.writer)
	})
	rank := make(map[peer.ID][]byte)
	for _, m := range metas {
		if rank[m.author] == nil {
			rank[m.author] = rankAuthor(q.Near, localWriter.Organisation, m.author)
		}
	}
	place := func(m *meta) int {
		if i := slices.Index(infrastructures, m.topic.Infrastructure); i >= 0 {
			return i
		}
		return len(infrastructures)
	}
	slices.SortStableFunc(metas, func(a, b *meta) int {
		return cmp.Or(cmp.Compare(place(a), place(b)), bytes.Compare(rank[a.author], rank[b.author]))
	})
	return metas
}

// rankAuthor returns a key for sorting authors. The authors that this node is connected to, according to
// isConnected, sort first. Ties are broken by hashing the author's id with localOrg, so that each
// organisation sees a different order.
func rankAuthor(isConnected func(peer.ID) bool, localOrg, author peer.ID) []byte {
	far := byte(1)
	if isConnected != nil && isConnected(author) {
		far = 0
	}
	h := sha256.Sum256([]byte(string(localOrg) + "\x00" + string(author)))
	return append([]byte{far}, h[:]...)
}
