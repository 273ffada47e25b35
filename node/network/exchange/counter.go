package exchange

import (
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/store/commons"
)

// counter reports the size of a store, at a cost that does not grow with it.
type counter interface {
	Usage() commons.Usage
	UsageOf(author peer.ID) commons.AuthorUsage
}

var _ counter = (*commons.DB)(nil)

// counterOf returns the store's own running counts if it has any. Otherwise it counts the records once.
func counterOf(store Store) counter {
	if running, ok := store.(counter); ok {
		return running
	}
	c := census{authors: make(map[peer.ID]commons.AuthorUsage)}
	topics := store.AuthorTopics()
	for id, info := range store.Authors() {
		c.authors[id] = commons.AuthorUsage{Records: info.Records, Bytes: int64(info.Bytes), Topics: topics[id]}
		c.total.Authors++
		c.total.Records += info.Records
		c.total.Bytes += int64(info.Bytes)
	}
	return c
}

// census is the size of a store at one time.
type census struct {
	total   commons.Usage
	authors map[peer.ID]commons.AuthorUsage
}

func (c census) Usage() commons.Usage                       { return c.total }
func (c census) UsageOf(author peer.ID) commons.AuthorUsage { return c.authors[author] }
