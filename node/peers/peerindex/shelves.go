package peerindex

import (
	"cmp"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/store/commons"
)

// lister lists peers' records topic by topic, as [commons.DB] does.
type lister interface {
	TopicsOfOthers(self commons.Writer) []commons.PeerTopic
	IDsOfOthers(self commons.Writer, topic model.Topic, limit int) []commons.ID
}

// listerOf returns the commons itself if it is a lister.
func listerOf(c Commons) lister {
	if l, ok := c.(lister); ok {
		return l
	}
	return &wholeLister{commons: c}
}

// wholeLister is the lister of a commons that can only list all records, the node's own included. It cannot tell
// which topics have changed, so each listing gives all of them a new version.
type wholeLister struct {
	commons Commons
	version uint64
	ids     map[model.Topic][]commons.ID
}

func (l *wholeLister) TopicsOfOthers(commons.Writer) (topics []commons.PeerTopic) {
	l.ids = map[model.Topic][]commons.ID{}
	for _, e := range l.commons.Usable(nil) {
		if e.Topic != commons.ControlTopic() {
			l.ids[e.Topic] = append(l.ids[e.Topic], e.ID)
		}
	}
	for topic, ids := range l.ids {
		l.version++
		slices.SortFunc(ids, commons.CompareIDs)
		topics = append(topics, commons.PeerTopic{Topic: topic, Records: len(ids), Version: l.version})
	}
	return topics
}

func (l *wholeLister) IDsOfOthers(_ commons.Writer, topic model.Topic, limit int) []commons.ID {
	return l.ids[topic][:min(len(l.ids[topic]), limit)]
}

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
	mayHaveNewRecords := !x.isCurrent || x.changed == nil
	// A clock that was set back can make an expired record usable again.
	return mayHaveNewRecords || self != x.self || now.Before(x.built)
}

// list brings the shelves up to date with every record that was stored before the call. A program whose topics have not
// changed keeps its list of records. The caller holds x.mu.
func (x *Index) list() {
	self, now := x.sources.Self(), x.now()
	if !x.isOutdated(self, now) {
		return
	}
	topics := x.lister.TopicsOfOthers(self)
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
			s.ids = append(s.ids, x.lister.IDsOfOthers(x.self, t.Topic, limit)...)
		}
		slices.SortFunc(s.ids, commons.CompareIDs)
	}
	return s.ids[:min(len(s.ids), limit)]
}
