package commons

import (
	"cmp"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
)

// Served returns the numbers of usable records and of their organisations in each topic, sorted by topic
// name. It omits the control topic and topics that have no usable records. It also counts the records that an
// [Exclusion] hides. It does not read from disk.
func (d *DB) Served() []Served {
	d.mu.RLock()
	defer d.mu.RUnlock()
	now := d.kv.Now().Unix()
	var out []Served
	for topic, slots := range d.topics {
		if topic == ControlTopic() {
			continue
		}
		s := Served{Topic: topic}
		authors := make(map[peer.ID]struct{})
		for at := range slots {
			if n := len(inEffect(live(d.slots[at.slot], now))); n > 0 {
				s.Records += n
				authors[at.author] = struct{}{}
			}
		}
		if s.Organisations = len(authors); s.Records > 0 {
			out = append(out, s)
		}
	}
	slices.SortFunc(out, func(a, b Served) int { return cmp.Compare(a.Topic.String(), b.Topic.String()) })
	return out
}

// AuthorTopics maps each author to the topics that contain a stored record or retraction by that author.
// The topics are in no particular order.
func (d *DB) AuthorTopics() map[peer.ID][]model.Topic {
	d.mu.RLock()
	defer d.mu.RUnlock()
	out := make(map[peer.ID][]model.Topic)
	for topic, slots := range d.topics {
		authors := make(map[peer.ID]struct{})
		for at := range slots {
			authors[at.author] = struct{}{}
		}
		for id := range authors {
			out[id] = append(out[id], topic)
		}
	}
	return out
}
