package commons

import (
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Exclusion selects received records that the user does not want as evidence. It also covers the revisions
// and records that arrive later.
//
// It never covers a retraction, a delegation, a revocation or a membership list, because other nodes depend
// on receiving those.
type Exclusion struct {
	Author peer.ID
	// Workload, if set, narrows the exclusion to the summary and the support model of the workload with
	// this pseudonym, and to the author's runtime models in Topic, which are trained on it too.
	Workload string
	// Topic is the workload's topic.
	Topic model.Topic
	// Block deletes and refuses the records, so that the node does not forward them. Otherwise they are
	// stored and forwarded as usual.
	Block bool
	// Withhold keeps every record of the author from peers, including those that the exclusion does not cover.
	// They stay stored.
	Withhold bool
}

// Covers reports whether the exclusion applies to a stored record.
func (x Exclusion) Covers(h Held) bool {
	return !h.Own && x.covers(slot{author: h.Author, topic: h.Topic, key: h.Key}, h.Kind)
}

func (x Exclusion) covers(s slot, kind karasuv1.RecordKind) bool {
	switch {
	case s.author != x.Author, kind == karasuv1.RecordKind_RECORD_KIND_RETRACTION:
		return false
	case !shared(s.topic):
		// An announcement is no evidence, but a blocked author must not make nodes join its topics.
		return x.Block && x.Workload == "" && kind == karasuv1.RecordKind_RECORD_KIND_ANNOUNCEMENT
	case x.Workload == "":
		return true
	}
	ofWorkload := s.key == SummaryKey(x.Workload) || s.key == ModelKey(x.Workload)
	trainedOnWorkload := s.topic == x.Topic && kind == karasuv1.RecordKind_RECORD_KIND_RUNTIME_MODEL
	return ofWorkload || trainedOnWorkload
}

// Exclude replaces the exclusions, deletes the blocked records and notifies subscribers. Exclusions are not
// saved, so call it again after [OpenDB].
//
// An excluded record is not usable. [DB.Authors] still counts it, and so does [DB.Served] unless it is withheld.
func (d *DB) Exclude(exclusions []Exclusion) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	before := d.exclusions
	d.exclusions = byAuthor(exclusions)
	d.reindexAuthors(before, d.exclusions)
	for _, g := range d.topics {
		g.counts.Store(nil)
	}
	var err error
	if slices.ContainsFunc(exclusions, func(x Exclusion) bool { return x.Block }) {
		_, err = d.dropLocked(d.blocked)
	}
	d.kv.Notify()
	return err
}

func byAuthor(exclusions []Exclusion) map[peer.ID][]Exclusion {
	grouped := make(map[peer.ID][]Exclusion)
	for _, x := range exclusions {
		grouped[x.Author] = append(grouped[x.Author], x)
	}
	return grouped
}

// Blocked reports whether an exclusion blocks r. [DB.Put] does not store such a record.
func (d *DB) Blocked(r *Record) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.blocked(&meta{slot: slot{author: r.Author, topic: r.Topic, key: r.Key}, kind: r.Kind})
}

// blocked is like [DB.Blocked], but the caller must hold d.mu.
func (d *DB) blocked(m *meta) bool {
	return !m.own && slices.ContainsFunc(d.exclusions[m.author], func(x Exclusion) bool { return x.Block && x.covers(m.slot, m.kind) })
}

// excluded reports whether any exclusion covers m. The caller must hold d.mu.
func (d *DB) excluded(m *meta) bool {
	return !m.own && slices.ContainsFunc(d.exclusions[m.author], func(x Exclusion) bool { return x.covers(m.slot, m.kind) })
}

// usable is like [inEffect], but returns nil for an excluded record. Every query for evidence goes through
// it. The caller must hold d.mu.
func (d *DB) usable(slotRecords []*meta) []*meta {
	records := inEffect(slotRecords)
	if slices.ContainsFunc(records, d.excluded) {
		return nil
	}
	return records
}
