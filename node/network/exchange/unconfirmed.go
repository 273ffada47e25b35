package exchange

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// receiptGrace is how long a hub has to store a record after a session has offered it.
const receiptGrace = 10 * time.Second

// delivery is the state of one of this node's records that a hub was found to lack.
type delivery int

const (
	// offered means that the hub has not yet had receiptGrace to store the record.
	offered delivery = iota
	// overdue means that a hub still lacked it after that time, and that no hub has confirmed it.
	overdue
	// confirmed means that a hub has it. Another hub that lacks it then causes no further session.
	confirmed
)

type missedRecord struct {
	commons.Entry
	state     delivery
	offeredAt time.Time
}

// missedRecords follows this node's records that a session did not find at a hub. Only such a finding can make a
// record overdue, so a record that has just been published is not, nor is one of a home without a hub. It is safe
// for concurrent use.
type missedRecords struct {
	store Store

	mu      sync.Mutex
	records map[commons.ID]*missedRecord
}

// newMissedRecords starts with the records that were overdue when the node last stopped.
func newMissedRecords(store Store, earlier []commons.ID) *missedRecords {
	m := &missedRecords{store: store, records: make(map[commons.ID]*missedRecord)}
	for _, id := range earlier {
		if entry, ok := m.published(id); ok {
			m.records[id] = &missedRecord{Entry: entry, state: overdue}
		}
	}
	return m
}

// published describes a record if it is data that this node has published. Retractions have [Receipts] instead.
func (m *missedRecords) published(id commons.ID) (commons.Entry, bool) {
	if !m.store.IsOwn(id) {
		return commons.Entry{}, false
	}
	r, err := m.store.Get(id)
	if err != nil { // a newer revision has replaced it
		return commons.Entry{}, false
	}
	isData := r.Topic != commons.ControlTopic() && r.Kind != karasuv1.RecordKind_RECORD_KIND_RETRACTION
	return commons.Entry{ID: id, Topic: r.Topic, Created: r.Created}, isData
}

// note applies the result of a session with a hub, and returns the records that were missed for the first time.
func (m *missedRecords) note(res Result, now time.Time) (fresh []commons.Entry) {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.records, func(id commons.ID, _ *missedRecord) bool { return !m.store.Has(id) })
	for id, r := range m.records {
		switch {
		case res.storedByPeer(r.Entry):
			r.state = confirmed
		case r.state == offered && res.Comparison.Lacking[id] && now.Sub(r.offeredAt) >= receiptGrace:
			r.state = overdue
		}
	}
	for id := range res.Comparison.Lacking {
		if m.records[id] != nil {
			continue
		}
		if entry, ok := m.published(id); ok {
			m.records[id] = &missedRecord{Entry: entry, offeredAt: now}
			fresh = append(fresh, entry)
		}
	}
	return fresh
}

// collectHubReceipts notes which of this node's records a successful session found at a hub. When a record is first
// missed, one further session with each hub decides whether any has stored it.
func (e *Exchange) collectHubReceipts(id peer.ID, res Result) {
	if e.opts.Hubs == nil || res.Comparison == nil || e.opts.Held() {
		return
	}
	hubs := e.opts.Hubs()
	if !slices.Contains(hubs, id) {
		return
	}
	fresh := e.missed.note(res, e.opts.Now())
	if len(fresh) == 0 {
		return
	}
	for _, hub := range hubs {
		if hub != id {
			e.scheduleSoon(hub, oldestDay(fresh))
		}
	}
	e.schedule(id, receiptGrace, time.Time{}, oldestDay(fresh))
}

// Unconfirmed lists this node's records that one of [Options.Hubs] was offered and has not stored, and that no other
// hub has confirmed. It omits retractions and the control topic. The order is arbitrary.
func (e *Exchange) Unconfirmed() []commons.ID {
	e.missed.mu.Lock()
	defer e.missed.mu.Unlock()
	var ids []commons.ID
	for id, r := range e.missed.records {
		if r.state == overdue && e.opts.Store.Has(id) {
			ids = append(ids, id)
		}
	}
	return ids
}
