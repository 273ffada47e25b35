package interest

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/base/watchdog"
	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/store/commons"
)

// maxRejoined limits the topics of earlier questions that a starting member joins for gossip. It leaves most of the
// limit on topics to new questions.
const maxRejoined = exchange.DefaultMaxTopics / 4

// Wanted returns the patterns that the node wants beside network.subscribe. A member that keeps only what it
// uses wants every program that peers have sent it, however long ago it was asked about, since it would miss retractions otherwise.
func (f *Follower) Wanted() []exchange.Pattern {
	patterns := f.usedPrograms()
	if !f.KeepsUsedOnly {
		return patterns
	}
	for _, t := range f.storedTopics() {
		if t != commons.ControlTopic() && !f.Exchange.Subscribes(exchange.Pattern(t)) && f.Commons.HasRecordsIn(t, false) {
			patterns = append(patterns, exchange.ProgramOf(t))
		}
	}
	return patterns
}

// storedTopics returns the topics in which the node has any record, even if that is only a retraction.
func (f *Follower) storedTopics() (topics []model.Topic) {
	for _, part := range f.Commons.Index().Topics(0) {
		topics = append(topics, part.Range.Topic)
	}
	return topics
}

// Unstored counts the community's records in each topic that a member of few programs does not store.
func (f *Follower) Unstored() (records map[model.Topic]int, isHubDown bool) {
	if !f.KeepsUsedOnly {
		return nil, false
	}
	records = f.Published()
	// A list is newer than an announcement, whose author may have retracted everything since. Older hubs list no numbers.
	listed := f.Exchange.Listed()
	if slices.ContainsFunc(slices.Collect(maps.Values(listed)), func(n int) bool { return n > 0 }) {
		maps.Copy(records, listed)
	}
	for _, t := range f.storedTopics() {
		delete(records, t)
	}
	maps.DeleteFunc(records, func(_ model.Topic, n int) bool { return n == 0 })
	return records, len(f.Network.MissingHubs()) > 0
}

// usedPrograms returns the patterns of the programs that the node was last asked about, and in a member that keeps only
// what it uses, of those that it publishes.
func (f *Follower) usedPrograms() (patterns []exchange.Pattern) {
	if f.KeepsUsedOnly {
		for _, t := range f.Commons.UsageOf(f.Signer.Writer().Organisation).Topics {
			if t != commons.ControlTopic() {
				patterns = append(patterns, exchange.ProgramOf(t))
			}
		}
	}
	return append(patterns, f.programs.Patterns()...)
}

// discardUnused deletes the received records of the programs that a member no longer uses. No hub may be able to
// return some, so only the user's own setting deletes any.
func (f *Follower) discardUnused(ctx context.Context) {
	if !f.KeepsUsedOnly {
		return
	}
	if f.Held() { // a backup has the records of the programs that were asked about, but may lack their list
		var stored []labels.Label
		for _, t := range f.Commons.Topics() {
			if t.Received > 0 && f.Commons.HasRecordsIn(t.Topic, false) {
				stored = append(stored, labels.Of(t.Topic))
			}
		}
		f.programs.Adopt(stored)
	}
	if f.KeepIsDefault {
		return
	}
	used := f.usedPrograms()
	n, err := f.Commons.DiscardTopics(func(t model.Topic) bool {
		isUsed := slices.ContainsFunc(used, func(p exchange.Pattern) bool { return p.Match(t) })
		return t != commons.ControlTopic() && !isUsed && !f.Exchange.Subscribes(exchange.Pattern(t))
	})
	watchdog.Complain(ctx, f.Logger, "delete the records of unused programs", err)
	if n > 0 {
		f.Logger.InfoContext(ctx, "deleted the records of programs that this home does not use; see network.keep", "records", n)
	}
}

// RejoinAsked lets the new records of the programs that were last asked about arrive by gossip after a restart too.
func (f *Follower) RejoinAsked(ctx context.Context) {
	stored := f.Commons.Topics()
	var topics []model.Topic
	for _, program := range f.programs.Patterns() {
		for _, t := range stored {
			if program.Match(t.Topic) {
				topics = append(topics, t.Topic)
			}
		}
	}
	f.joinForGossip(ctx, topics[:min(len(topics), maxRejoined)])
}

// joinForGossip joins those of some topics whose names peers know already, since they see a node's subscriptions.
// Reconciliation delivers the first record of any other topic, and the records of those beyond the limit on topics.
func (f *Follower) joinForGossip(ctx context.Context, topics []model.Topic) {
	disclosure := f.Exchange.Disclosure()
	for _, t := range topics {
		if !disclosure.NamesTopic(t) {
			continue
		}
		if err := f.Exchange.Join(t); !errors.Is(err, exchange.ErrTooManyTopics) {
			watchdog.Complain(ctx, f.Logger, "join topic", err)
		}
	}
}

// hubsWithEverything returns the connected hubs, unless the home is in several networks and none has the records of all.
func (f *Follower) hubsWithEverything() []peer.ID {
	if f.Network.Position().Several {
		return nil
	}
	return f.Network.Hubs()
}

// FetchFirst implements [Network].
func (f *Follower) FetchFirst(ctx context.Context, patterns []exchange.Pattern) bool {
	f.awaitFirstPeer(ctx)
	hubs := f.hubsWithEverything()
	if f.KeepsUsedOnly {
		hubs = append(hubs, f.Network.MissingHubs()...)
	}
	return f.Exchange.FetchFirst(ctx, hubs, patterns)
}

// Published implements [Network].
func (f *Follower) Published() map[model.Topic]int {
	topics := f.Exchange.Listed()
	for _, k := range f.Exchange.Known() {
		topics[k.Topic] = max(topics[k.Topic], k.Records)
	}
	return topics
}

// Subscribes implements [Network].
func (f *Follower) Subscribes(p exchange.Pattern) bool { return f.Exchange.Subscribes(p) }

// CaughtUp implements [Network].
func (f *Follower) CaughtUp() bool { return f.Exchange.CaughtUp() }
