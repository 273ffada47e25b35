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
	"github.com/karasu-project/karasu/model/runtime"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Reasons for skipping a valid model.
var (
	// ErrManyModels means that enough other models were selected.
	ErrManyModels = errors.New("model limit reached")
	// ErrUnguarded means that the topic has other models whose weights can be
	// validated.
	ErrUnguarded = errors.New("its weights cannot be validated, and other models are available")
)

const (
	// MaxRuntimeModels limits the models that one query returns. Building one
	// takes tens of milliseconds and 0.3 MB; the largest accepted model takes a
	// third of a second.
	MaxRuntimeModels = 32
	// maxScanned limits the records that one query examines without building
	// their models.
	maxScanned = 4096
	// maxBuilt limits the cached models.
	maxBuilt = 2 * MaxRuntimeModels
)

// RuntimeModel is a shared general model with its origin.
type RuntimeModel struct {
	ID     ID
	Topic  model.Topic
	Author peer.ID
	// Organisation is the display name that the author claims.
	Organisation string
	// Weights may be nil if Err is set.
	Weights *predict.Weights
	// General is nil if the model cannot be used; Err gives the reason.
	General predict.General
	Err     error
}

// RuntimeModels queries the shared general models. It caches the models that it
// builds, since building takes longer than using one. It is safe for concurrent
// use.
type RuntimeModels struct {
	db *DB
	// Near, if set, reports whether this node is connected to an author. Those
	// authors' models come first, since a connection is costlier to fake than a
	// record.
	Near func(peer.ID) bool

	mu    sync.Mutex
	built map[ID]*RuntimeModel
}

// NewRuntimeModels returns a query over db.
func NewRuntimeModels(db *DB) *RuntimeModels {
	return &RuntimeModels{db: db, built: make(map[ID]*RuntimeModel)}
}

// For returns the models of a topic's algorithm that writers other than self
// share. Models of the topic itself come first. Those of the same framework and
// algorithm on other infrastructures follow; their mean runtimes may differ.
//
// Each author gets one vote, so only one of its models is used: preferably one
// of the topic itself, and then of the preferred family. Models that cannot be
// distinguished from random ones are used only if their topic has no others.
//
// Unusable models are returned in skipped, with the reason. That includes
// models that fits rejects, for example for arguments that the query lacks;
// they do not count towards the limit. A nil fits accepts all.
//
// In both results, connected authors come first and the rest are ordered by a
// hash of self and author, so publishing many records gives no advantage.
func (q *RuntimeModels) For(topic model.Topic, self Writer, fits func(*predict.Weights) error) (usable, skipped []RuntimeModel, err error) {
	records, err := q.db.all(func(t model.Topic) bool {
		return t.Framework == topic.Framework && t.Algorithm == topic.Algorithm
	}, func(m *meta) bool {
		return m.kind == karasuv1.RecordKind_RECORD_KIND_RUNTIME_MODEL && (m.author != self.Organisation || m.writer != self.Name)
	})
	if err != nil {
		return nil, nil, err
	}
	rank := make(map[peer.ID][]byte)
	for _, r := range records {
		if rank[r.Author] == nil {
			rank[r.Author] = rankAuthor(q.Near, self.Organisation, r.Author)
		}
	}
	slices.SortStableFunc(records, func(a, b *Record) int {
		return cmp.Or(cmp.Compare(elsewhere(a, topic), elsewhere(b, topic)), bytes.Compare(rank[a.Author], rank[b.Author]), cmp.Compare(preference(a), preference(b)))
	})
	if len(records) > maxScanned {
		records = records[:maxScanned]
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.built) > maxBuilt {
		clear(q.built)
	}
	heard := make(map[peer.ID]bool)
	for _, r := range records {
		if heard[r.Author] {
			continue
		}
		if len(usable) == MaxRuntimeModels {
			skipped = append(skipped, RuntimeModel{
				ID: r.ID, Topic: r.Topic, Author: r.Author, Organisation: r.Organisation,
				Err: fmt.Errorf("%w: at most %d are used", ErrManyModels, MaxRuntimeModels),
			})
			continue
		}
		m := q.built[r.ID]
		if m == nil && fits != nil {
			if w, err := DecodeRuntimeModel(r); err == nil {
				if err := fits(w); err != nil {
					skipped = append(skipped, RuntimeModel{ID: r.ID, Topic: r.Topic, Author: r.Author, Organisation: r.Organisation, Weights: w, Err: err})
					continue
				}
			}
		}
		if m == nil {
			m = build(r)
			q.built[r.ID] = m
		}
		if m.Err != nil {
			skipped = append(skipped, *m)
			continue
		}
		if fits != nil {
			if err := fits(m.Weights); err != nil {
				unfit := *m
				unfit.General, unfit.Err = nil, err
				skipped = append(skipped, unfit)
				continue
			}
		}
		heard[r.Author] = true
		usable = append(usable, *m)
	}
	usable, unguarded := guard(usable)
	return usable, append(skipped, unguarded...), nil
}

// guard removes the models that cannot be validated from the topics that have
// others.
func guard(models []RuntimeModel) (kept, left []RuntimeModel) {
	guarded := func(m RuntimeModel) bool { return runtimeFamilies[familyIndex(m.Weights.Family)].guarded }
	has := make(map[model.Topic]bool)
	for _, m := range models {
		has[m.Topic] = has[m.Topic] || guarded(m)
	}
	for _, m := range models {
		if has[m.Topic] && !guarded(m) {
			m.General, m.Err = nil, ErrUnguarded
			left = append(left, m)
			continue
		}
		kept = append(kept, m)
	}
	return kept, left
}

func build(r *Record) *RuntimeModel {
	m := &RuntimeModel{ID: r.ID, Topic: r.Topic, Author: r.Author, Organisation: r.Organisation}
	if m.Weights, m.Err = DecodeRuntimeModel(r); m.Err == nil {
		m.General, m.Err = GeneralOf(m.Weights)
	}
	return m
}

// elsewhere is 0 for a record of the topic and 1 for one of another.
func elsewhere(r *Record, topic model.Topic) int {
	if r.Topic == topic {
		return 0
	}
	return 1
}

// preference ranks an author's records by family, with unknown families last.
func preference(r *Record) int {
	for i, f := range runtimeFamilies {
		if r.Key == RuntimeKey(f.name) {
			return i
		}
	}
	return len(runtimeFamilies)
}
