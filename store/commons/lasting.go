package commons

import (
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// LastingLifetime is the longest time for which a record is kept: five years with their leap days. A lasting
// record states it in keep_until, because releases up to 0.8.0 reject a not_after beyond [MaxLifetime].
const LastingLifetime = (5*365 + 2) * 24 * time.Hour

// readLasting applies keep_until and unchanged_since. No value of them is an error, since older nodes forward
// them unchecked and must not be penalised.
func (r *Record) readLasting(w *karasuv1.Record) {
	if since := w.GetUnchangedSince(); since > 0 && since < w.GetCreated() {
		r.UnchangedFor = r.Created.Sub(time.Unix(since, 0))
	}
	endsWithDelegation := len(w.GetDelegation()) > 0 && r.Kind != karasuv1.RecordKind_RECORD_KIND_RETRACTION
	until := min(w.GetKeepUntil(), r.Created.Add(LastingLifetime).Unix(), maxUnix)
	if endsWithDelegation || !shared(r.Topic) || until <= w.GetNotAfter() {
		return
	}
	r.Extension = time.Unix(until, 0).Sub(r.NotAfter)
	r.NotAfter = r.NotAfter.Add(r.Extension)
}

// Lasting reports whether the record outlives its [Record.ShortExpiry].
func (r *Record) Lasting() bool { return r.Extension > 0 }

// ShortExpiry returns the record's not_after, at which it ends unless it is lasting.
func (r *Record) ShortExpiry() time.Time { return r.NotAfter.Add(-r.Extension) }

// Published returns when the record's body was first signed, as far as the record says.
func (r *Record) Published() time.Time { return r.Created.Add(-r.UnchangedFor) }

// pastShortExpiry reports that only nodes that keep lasting records still have this one.
func (m *meta) pastShortExpiry(now int64) bool { return m.lasting() && m.shortExpiry < now }

func (m *meta) lasting() bool { return m.shortExpiry < m.notAfter }

// LastsUntil returns the expiry of the lasting record or retraction under a key, or the zero time if there is none.
func (d *DB) LastsUntil(by Writer, topic model.Topic, key string) time.Time {
	d.mu.RLock()
	defer d.mu.RUnlock()
	var until time.Time
	for _, m := range live(d.slots[slot{by.Organisation, by.Name, topic, key}], d.kv.Now().Unix()) {
		if m.lasting() && m.notAfter > until.Unix() {
			until = time.Unix(m.notAfter, 0).UTC()
		}
	}
	return until
}

// DropPastShortExpiry deletes the received lasting records of some authors once their [Record.ShortExpiry]
// has passed, and returns how many it deleted.
func (d *DB) DropPastShortExpiry(ofAuthor func(peer.ID) bool) (int, error) {
	now := d.kv.Now().Unix()
	return d.drop(func(m *meta) bool { return !m.own && m.pastShortExpiry(now) && ofAuthor(m.author) })
}
