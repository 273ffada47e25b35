package node

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/node/network/interest"
	"github.com/karasu-project/karasu/store/commons"
)

// maxRejoined limits the topics of earlier questions that a starting member joins for gossip. It leaves most of the
// limit on topics to new questions.
const maxRejoined = exchange.DefaultMaxTopics / 4

func (a *App) askedFile() string { return filepath.Join(a.home.DataDir, "asked-programs.json") }

func (a *App) newPrograms(ctx context.Context) *interest.Programs {
	programs, err := interest.New(interest.Options{
		Network: programSource{a}, Labels: a.labels, KeepsUsedOnly: a.config.Network.KeepsUsedOnly(), File: a.askedFile(),
		HasJoined: len(a.config.Network.Bootstrap) > 0, Logger: a.logger,
		RefreshAfter: cmp.Or(time.Duration(a.config.Network.SyncInterval), exchange.DefaultSyncInterval),
	})
	a.complain(ctx, "read the programs that were asked about", err)
	return programs
}

// wantedPrograms returns the patterns that the node wants beside network.subscribe. A member that keeps only what it
// uses wants every program that it stores, however long ago it was asked about, since it would miss retractions otherwise.
func (a *App) wantedPrograms() []exchange.Pattern {
	patterns := a.usedPrograms()
	if !a.config.Network.KeepsUsedOnly() {
		return patterns
	}
	for _, t := range a.storedTopics() {
		if t != commons.ControlTopic() && !a.exchange.Subscribes(exchange.Pattern(t)) {
			patterns = append(patterns, exchange.ProgramOf(t))
		}
	}
	return patterns
}

// storedTopics returns the topics in which the node has any record, even if that is only a retraction.
func (a *App) storedTopics() (topics []model.Topic) {
	for _, part := range a.commons.Index().Topics(0) {
		topics = append(topics, part.Range.Topic)
	}
	return topics
}

// unstoredTopics is [advisor.Options.Unstored].
func (a *App) unstoredTopics() (records map[model.Topic]int, isHubDown bool) {
	if !a.config.Network.KeepsUsedOnly() {
		return nil, false
	}
	records = programSource{a}.Published()
	// A list is newer than an announcement, whose author may have retracted everything since. Older hubs list no numbers.
	listed := a.exchange.Listed()
	if slices.ContainsFunc(slices.Collect(maps.Values(listed)), func(n int) bool { return n > 0 }) {
		maps.Copy(records, listed)
	}
	for _, t := range a.storedTopics() {
		delete(records, t)
	}
	maps.DeleteFunc(records, func(_ model.Topic, n int) bool { return n == 0 })
	return records, len(a.network.MissingHubs()) > 0
}

// usedPrograms returns the patterns of the programs that the node was last asked about, and in a member that keeps only
// what it uses, of those that it publishes.
func (a *App) usedPrograms() (patterns []exchange.Pattern) {
	if a.config.Network.KeepsUsedOnly() {
		for _, t := range a.commons.UsageOf(a.signer.Writer().Organisation).Topics {
			if t != commons.ControlTopic() {
				patterns = append(patterns, exchange.ProgramOf(t))
			}
		}
	}
	return append(patterns, a.programs.Patterns()...)
}

// discardUnused deletes the received records of the programs that a member no longer uses. Some may be from files,
// which no hub can return, so only the user's own setting deletes any.
func (a *App) discardUnused(ctx context.Context) {
	if !a.config.Network.KeepsUsedOnly() {
		return
	}
	if a.hold.Active() { // a backup has the records of the programs that were asked about, but may lack their list
		var stored []labels.Label
		for _, t := range a.commons.Topics() {
			if t.Received > 0 {
				stored = append(stored, labels.Of(t.Topic))
			}
		}
		a.programs.Adopt(stored)
	}
	if a.config.Network.KeepIsDefault {
		return
	}
	used := a.usedPrograms()
	n, err := a.commons.DiscardTopics(func(t model.Topic) bool {
		isUsed := slices.ContainsFunc(used, func(p exchange.Pattern) bool { return p.Match(t) })
		return t != commons.ControlTopic() && !isUsed && !a.exchange.Subscribes(exchange.Pattern(t))
	})
	a.complain(ctx, "delete the records of unused programs", err)
	if n > 0 {
		a.logger.InfoContext(ctx, "deleted the records of programs that this home does not use; see network.keep", "records", n)
	}
}

// rejoinAsked lets the new records of the programs that were last asked about arrive by gossip after a restart too.
func (a *App) rejoinAsked(ctx context.Context) {
	stored := a.commons.Topics()
	var topics []model.Topic
	for _, program := range a.programs.Patterns() {
		for _, t := range stored {
			if program.Match(t.Topic) {
				topics = append(topics, t.Topic)
			}
		}
	}
	for _, t := range topics[:min(len(topics), maxRejoined)] {
		a.complain(ctx, "join topic", a.joinForGossip(t))
	}
}

// joinForGossip joins a topic if the limit allows it. Reconciliation delivers the records of any further ones.
func (a *App) joinForGossip(t model.Topic) error {
	if err := a.exchange.Join(t); !errors.Is(err, exchange.ErrTooManyTopics) {
		return err
	}
	return nil
}

// hubsWithEverything returns the connected hubs, unless the home is in several networks and none has the records of all.
func (a *App) hubsWithEverything() []peer.ID {
	if a.network.Position().Several {
		return nil
	}
	return a.network.Hubs()
}

// programSource is the node's [interest.Network].
type programSource struct{ a *App }

func (s programSource) FetchFirst(ctx context.Context, patterns []exchange.Pattern) bool {
	s.a.awaitFirstPeer(ctx)
	hubs := s.a.hubsWithEverything()
	if s.a.config.Network.KeepsUsedOnly() {
		hubs = append(hubs, s.a.network.MissingHubs()...)
	}
	return s.a.exchange.FetchFirst(ctx, hubs, patterns)
}

func (s programSource) Published() map[model.Topic]int {
	topics := s.a.exchange.Listed()
	for _, k := range s.a.exchange.Known() {
		topics[k.Topic] = max(topics[k.Topic], k.Records)
	}
	return topics
}

func (s programSource) Subscribes(p exchange.Pattern) bool { return s.a.exchange.Subscribes(p) }
func (s programSource) CaughtUp() bool                     { return s.a.exchange.CaughtUp() }
func (s programSource) FirstExchangeUnfinished() bool      { return s.a.firstExchangeUnfinished() }
