package exchange

import (
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/commons"
)

// Disclosure decides which of a node's stored records its peers may get, and which topics and authors they may learn of.
//
// A node passes on what peers have sent, with three exceptions. A node that has records of several networks cannot tell
// which may go where, and so sends only its own. A file was meant for its recipient, so only a hub forwards it. And
// nobody forwards a record that the store withholds.
//
// The name of a topic is as private as its records. A node neither lists nor subscribes to a topic of which it may
// send nothing, but it still compares that topic with a peer that names it first. The retractions in a file thus reach
// everyone who has a record of their topic, and reveal that topic to nobody else.
type Disclosure struct {
	e *Exchange
	// ownOnly reports that the node does not forward. ownTopics is set only then.
	ownOnly   bool
	ownTopics []model.Topic
}

// Disclosure returns the rules for the node's present place among its networks.
func (e *Exchange) Disclosure() Disclosure {
	if e.opts.Forwards() {
		return Disclosure{e: e}
	}
	return Disclosure{e: e, ownOnly: true, ownTopics: e.ownTopics()}
}

// NamesTopic reports whether the node has a record that lets it name a topic to its peers.
func (d Disclosure) NamesTopic(t model.Topic) bool {
	switch {
	case t == commons.ControlTopic():
		return true
	case d.ownOnly:
		return slices.Contains(d.ownTopics, t)
	}
	return d.e.opts.Store.HasRecordsIn(t, d.e.opts.ForwardsImported)
}

// NamesAuthor is like [Disclosure.NamesTopic] for an organisation.
func (d Disclosure) NamesAuthor(author peer.ID) bool {
	if d.ownOnly {
		return author == d.e.opts.Self().Organisation
	}
	return d.e.opts.Store.HasRecordsBy(author, d.e.opts.ForwardsImported)
}

// offers reports whether peers may have a stored record.
func (d Disclosure) offers(topic model.Topic, id commons.ID) bool {
	switch {
	case d.ownOnly:
		return d.isOurs(topic, id)
	case d.e.opts.Store.IsWithheld(id):
		return false
	}
	return d.e.opts.ForwardsImported || !d.e.opts.Store.IsImportedContent(id)
}

// isOurs reports whether a stored record is this node's own, or a control record of its organisation.
func (d Disclosure) isOurs(topic model.Topic, id commons.ID) bool {
	if topic != commons.ControlTopic() {
		return d.e.opts.Store.IsOwn(id)
	}
	record, err := d.e.opts.Store.Get(id)
	return err == nil && record.Author == d.e.opts.Self().Organisation
}

// LeaveUndisclosed ends the subscriptions to the topics that the node may no longer name.
func (e *Exchange) LeaveUndisclosed() {
	d := e.Disclosure()
	e.mu.Lock()
	defer e.mu.Unlock()
	for t := range e.topics {
		if !d.NamesTopic(t) {
			e.drop(t)
		}
	}
}
