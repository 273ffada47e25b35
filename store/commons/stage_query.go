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
	// MaxStageModels limits the models that one query returns, and those that are
	// cached. The largest accepted model takes a few milliseconds and 3 MB to
	// build.
	MaxStageModels = 8
	// maxStageScanned limits the records that one query reads, at up to 256 KB
	// each.
	maxStageScanned = 64
)

// StageModel is a shared general stage predictor with its origin.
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

// StageModels queries the shared stage models and caches those that it builds.
// It is safe for concurrent use.
type StageModels struct {
	db *DB
	// Near, if set, reports whether this node is connected to an author. Those
	// authors' models come first, since a connection is costlier to fake than a
	// record.
	Near func(peer.ID) bool

	mu    sync.Mutex
	built map[ID]*StageModel
}

// NewStageModels returns a query over db.
func NewStageModels(db *DB) *StageModels { return &StageModels{db: db} }

// For returns the models for a framework that writers other than self share.
// Models of the given infrastructures come first, in that order. Those of other
// infrastructures follow; their mean runtimes may differ. Each author gets one
// vote, so only one of its models is used. Unusable models are returned in
// skipped, with the reason. Authors are ordered as in [RuntimeModels.For]:
// connected ones first, then by a hash of self and author.
func (q *StageModels) For(framework string, infrastructures []string, self Writer) (usable, skipped []StageModel, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	next := make(map[ID]*StageModel)
	heard := make(map[peer.ID]bool)
	scanned := 0
	for _, m := range q.ranked(framework, infrastructures, self) {
		if heard[m.author] {
			continue
		}
		if scanned++; len(usable) == MaxStageModels || scanned > maxStageScanned {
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
				continue // replaced since it was listed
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
		usable = append(usable, *s)
	}
	q.built = next
	return usable, skipped, nil
}

// ranked lists the stage model records of a framework in order of preference.
func (q *StageModels) ranked(framework string, infrastructures []string, self Writer) []*meta {
	q.db.mu.RLock()
	metas := q.db.current(func(t model.Topic) bool {
		return t == StageTopic(t.Infrastructure, framework)
	}, usable)
	q.db.mu.RUnlock()
	metas = slices.DeleteFunc(metas, func(m *meta) bool {
		return m.kind != karasuv1.RecordKind_RECORD_KIND_STAGE_MODEL || m.author == self.Organisation && m.writer == self.Name
	})
	rank := make(map[peer.ID][]byte)
	for _, m := range metas {
		if rank[m.author] == nil {
			rank[m.author] = rankAuthor(q.Near, self.Organisation, m.author)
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

// rankAuthor returns an author's sort key: connected authors first, then by a
// hash that differs from node to node.
func rankAuthor(near func(peer.ID) bool, self, author peer.ID) []byte {
	far := byte(1)
	if near != nil && near(author) {
		far = 0
	}
	h := sha256.Sum256([]byte(string(self) + "\x00" + string(author)))
	return append([]byte{far}, h[:]...)
}
