package exchange

import (
	"maps"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
)

const (
	// servedTopics limits the topics that a served node joins without using them. Its hub spends time on each
	// subscription in every heartbeat, and has only 12 places in each mesh. A small community stays below the
	// limit, so all of its records travel by gossip.
	servedTopics = 16
	// servedCheck is how often a node checks whether a hub serves it.
	servedCheck = 5 * time.Second
)

// followHub leaves surplus topics while a hub serves this node, and joins them again when that ends. The
// records of a topic that the node has left arrive by reconciliation.
func (e *Exchange) followHub() {
	for sleep(e.ctx, min(servedCheck, e.opts.SyncInterval)) {
		served := e.opts.Served()
		switch wasServed := e.served.Swap(served); {
		case served && !wasServed:
			e.leaveSurplus()
		case wasServed && !served:
			e.joinLearned(e.storedTopics())
			e.follow()
		}
	}
}

// maxUnused returns how many topics the node may join that it neither publishes in nor was asked to join.
func (e *Exchange) maxUnused() int {
	if e.served.Load() {
		return min(servedTopics, e.opts.MaxTopics)
	}
	return e.opts.MaxTopics
}

// leaveSurplus leaves the unused topics beyond [Exchange.maxUnused].
func (e *Exchange) leaveSurplus() {
	e.mu.Lock()
	defer e.mu.Unlock()
	unused := slices.DeleteFunc(slices.Collect(maps.Keys(e.topics)), func(t model.Topic) bool { return e.topics[t].why >= published })
	for _, t := range unused[min(len(unused), e.maxUnused()):] {
		e.drop(t)
	}
}

// storedTopics lists the topics of which the node has records.
func (e *Exchange) storedTopics() []model.Topic {
	held := e.opts.Store.Index().Topics(0)
	topics := make([]model.Topic, 0, len(held))
	for _, p := range held {
		topics = append(topics, p.Range.Topic)
	}
	return topics
}
