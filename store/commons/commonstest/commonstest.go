// Package commonstest holds peers' records in memory, for tests and simulations that need no signatures.
package commonstest

import (
	"hash/fnv"
	"maps"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/commons"
)

// Records answers the advisor's queries of a [commons.DB]. All of them are usable, and none is the reader's own.
type Records []*commons.Record

// Usable lists the records in the topics that match. A nil function matches all.
func (all Records) Usable(match func(model.Topic) bool) (out []commons.Entry) {
	for _, r := range all {
		if match == nil || match(r.Topic) {
			out = append(out, commons.Entry{ID: r.ID, Topic: r.Topic})
		}
	}
	return out
}

// Get returns a record, or [commons.ErrNotFound].
func (all Records) Get(id commons.ID) (*commons.Record, error) {
	i := slices.IndexFunc(all, func(r *commons.Record) bool { return r.ID == id })
	if i < 0 {
		return nil, commons.ErrNotFound
	}
	return all[i], nil
}

// TopicsOfOthers lists the topics, each with a digest of its records as its version.
func (all Records) TopicsOfOthers(commons.Writer) (topics []commons.PeerTopic) {
	byTopic := map[model.Topic]commons.PeerTopic{}
	for _, r := range all {
		digest := fnv.New64a()
		_, _ = digest.Write(r.ID[:]) // it cannot fail
		t := byTopic[r.Topic]
		byTopic[r.Topic] = commons.PeerTopic{Topic: r.Topic, Records: t.Records + 1, Version: t.Version + digest.Sum64()}
	}
	delete(byTopic, commons.ControlTopic())
	return slices.Collect(maps.Values(byTopic))
}

// IDsOfOthers returns the lowest IDs in a topic, at most limit.
func (all Records) IDsOfOthers(_ commons.Writer, topic model.Topic, limit int) (ids []commons.ID) {
	for _, r := range all {
		if r.Topic == topic {
			ids = append(ids, r.ID)
		}
	}
	slices.SortFunc(ids, commons.CompareIDs)
	return ids[:min(len(ids), limit)]
}

// Subscribe returns a channel that always signals, since a slice cannot tell when it changes.
func (Records) Subscribe() (<-chan struct{}, func()) {
	changed := make(chan struct{})
	close(changed)
	return changed, func() {}
}

// Now returns the zero time, so that no record expires.
func (Records) Now() time.Time { return time.Time{} }
