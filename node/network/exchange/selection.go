package exchange

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/commons"
)

// selective is a [Replica] that does not show every record to every peer.
type selective interface {
	// shortIndex returns the index to compare with a peer that keeps no lasting records.
	shortIndex() *commons.Index
	// offers reports whether the peer may have a stored record.
	offers(topic model.Topic, id commons.ID) bool
	// isPartial reports that this side initiates a partial session.
	isPartial() bool
	// statedRecords returns the numbers of records that this side reveals of its topics.
	statedRecords() map[model.Topic]int
}

var _ selective = (*replica)(nil)

func (r *replica) shortIndex() *commons.Index {
	if store, keepsLasting := r.e.opts.Store.(interface{ ShortIndex() *commons.Index }); keepsLasting {
		return store.ShortIndex()
	}
	return r.Index()
}

func (r *replica) offers(topic model.Topic, id commons.ID) bool {
	return !r.ownOnly || r.isOurs(topic, id)
}

func (r *replica) isPartial() bool { return r.scope.isPartial }

// statedRecords reveals only the kind of figure that the node announces anyway. An announcement has a limit on topics.
func (r *replica) statedRecords() map[model.Topic]int {
	if announcesAll := r.e.opts.Seal != nil && !r.e.opts.AnnounceOwnOnly; !announcesAll {
		return nil
	}
	records := make(map[model.Topic]int)
	for _, s := range r.e.opts.Store.Served() {
		records[s.Topic] = s.Records
	}
	return records
}

// isOurs reports whether a stored record is this node's own, or a control record of its organisation.
func (r *replica) isOurs(topic model.Topic, id commons.ID) bool {
	if topic != commons.ControlTopic() {
		return r.e.opts.Store.IsOwn(id)
	}
	record, err := r.e.opts.Store.Get(id)
	return err == nil && record.Author == r.e.opts.Self().Organisation
}

// adaptTo leaves out of the comparison what an older peer has dropped and would refuse in every session.
func (w *walk) adaptTo(theirs opening) {
	if r, ok := w.r.(selective); ok && !theirs.keepsLasting {
		w.index = r.shortIndex()
	}
}

// mayOffer reports whether the peer may have a stored record.
func (w *walk) mayOffer(topic model.Topic, id commons.ID) bool {
	r, ok := w.r.(selective)
	return !ok || r.offers(topic, id)
}
