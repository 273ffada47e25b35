package peerindex

import (
	"cmp"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/store/commons"
)

// shelf has one program's topics, and keeps what has been listed and decoded of their records.
type shelf struct {
	// topics are sorted by version.
	topics []commons.PeerTopic
	// records is the number of records in them.
	records int
	// ids are the lowest of their IDs, listed with the limit listedUpTo. They are sorted, and so in a pseudorandom order
	// that does not depend on their arrival.
	ids        []commons.ID
	listedUpTo int
	// whole has all records, and excerpt only the first few. Each is nil until it is needed, and may be outdated.
	whole, excerpt *Program
}

// isOutdated takes a pending signal. The caller holds x.mu.
func (x *Index) isOutdated(self commons.Writer, now time.Time) bool {
	select {
	case <-x.changed:
		x.isCurrent = false
	default:
	}
	// A clock that was set back can make an expired record usable again.
	return !x.isCurrent || self != x.self || now.Before(x.built)
}

// list brings the shelves up to date with every record that was stored before the call. A program whose topics have not
// changed keeps its list of records. The caller holds x.mu.
func (x *Index) list() {
	self, now := x.sources.Self(), x.sources.Commons.Now()
	if !x.isOutdated(self, now) {
		return
	}
	topics := x.sources.Commons.TopicsOfOthers(self)
	slices.SortFunc(topics, func(a, b commons.PeerTopic) int { return cmp.Compare(a.Version, b.Version) })
	shelves, programs := make(map[labels.Program]*shelf, len(x.shelves)), make(map[model.Topic]labels.Program, len(topics))
	for _, t := range topics {
		name, isKnown := x.programs[t.Topic]
		if !isKnown {
			name = x.sources.Labels.Program(labels.Of(t.Topic))
		}
		s := cmp.Or(shelves[name], &shelf{})
		s.topics, s.records = append(s.topics, t), s.records+t.Records
		shelves[name], programs[t.Topic] = s, name
	}
	for name, s := range shelves {
		switch old := x.shelves[name]; {
		case old == nil || self != x.self:
		case slices.Equal(old.topics, s.topics):
			shelves[name] = old
		default:
			s.whole, s.excerpt = old.whole, old.excerpt
		}
	}
	x.shelves, x.programs, x.isCurrent, x.self, x.built = shelves, programs, true, self, now
}

// lowestIDs returns the first records of a shelf, at most limit. The caller holds x.mu.
func (x *Index) lowestIDs(s *shelf, limit int) []commons.ID {
	if s.listedUpTo < limit {
		s.ids, s.listedUpTo = nil, limit
		for _, t := range s.topics {
			s.ids = append(s.ids, x.sources.Commons.IDsOfOthers(x.self, t.Topic, limit)...)
		}
		slices.SortFunc(s.ids, commons.CompareIDs)
	}
	return s.ids[:min(len(s.ids), limit)]
}
