package node

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/store/commons"
)

// join makes the node interested in a topic and asks peers for what they have.
func (a *App) join(ctx context.Context, t model.Topic) {
	allowed, err := a.sharing.MayJoin(ctx, t)
	if allowed {
		err = a.joinForGossip(t)
	}
	if err != nil {
		a.complain(ctx, "join topic", err)
		return
	}
	a.awaitFirstPeer(ctx)
	ctx, cancel := context.WithTimeout(ctx, joinWait)
	defer cancel()
	// Peers that do not answer are no reason to refuse an answer.
	a.programs.Ask(ctx, labels.Of(t), allowed)
	a.catchUp(ctx)
	// The session has also fetched the announcements, which may show further labels of the program.
	a.programs.Ask(ctx, labels.Of(t), allowed)
	if allowed {
		a.joinSpellings(ctx, t)
	}
}

// use notes that a topic's program is read without a question to peers.
func (a *App) use(t model.Topic) { a.programs.Use(labels.Of(t)) }

func (a *App) wasLate(t model.Topic) bool { return a.programs.WasLate(labels.Of(t)) }

// fetchUnused lets a member that keeps only the programs that it uses answer a query of other topics. It fetches the
// programs of the published topics that match, unless they are more than a query of one program could have.
func (a *App) fetchUnused(ctx context.Context, match func(model.Topic) bool) {
	if !a.config.Network.KeepsUsedOnly() {
		return
	}
	matching := map[labels.Program]labels.Label{}
	for t := range a.listCommunity(ctx) {
		if match(t) {
			matching[a.labels.Program(labels.Of(t))] = labels.Of(t)
		}
	}
	if len(matching) > labels.MaxFollowed {
		return
	}
	a.fetchPrograms(ctx, slices.Collect(maps.Values(matching))...)
}

func (a *App) fetchProgram(ctx context.Context, t model.Topic) { a.fetchPrograms(ctx, labels.Of(t)) }

// fetchPrograms waits briefly for some programs in a member that keeps only those that it uses. Any other has them.
func (a *App) fetchPrograms(ctx context.Context, programs ...labels.Label) {
	if !a.config.Network.KeepsUsedOnly() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, joinWait)
	defer cancel()
	for _, l := range programs {
		a.programs.Ask(ctx, l, false)
	}
}

// listCommunity returns the topics that peers announce or store, each with its number of records if that is known. A
// member that keeps only the programs that it uses asks its hub, whose announcement names at most 512 topics.
func (a *App) listCommunity(ctx context.Context) map[model.Topic]int {
	source := programSource{a}
	if a.config.Network.KeepsUsedOnly() {
		a.awaitFirstPeer(ctx)
		ctx, cancel := context.WithTimeout(ctx, joinWait)
		defer cancel()
		source.FetchFirst(ctx, nil)
	}
	return source.Published()
}

// awaitRecords lets a query of the stored records wait briefly for the first exchange since the node's start.
// Joining restarts the node, so the next command would otherwise find an empty community.
func (a *App) awaitRecords(ctx context.Context) {
	if len(a.config.Network.Bootstrap) == 0 || a.exchange.CaughtUp() {
		return
	}
	a.awaitFirstPeer(ctx)
	ctx, cancel := context.WithTimeout(ctx, joinWait)
	defer cancel()
	a.catchUp(ctx)
}

func (a *App) isAnnounced(t model.Topic) bool {
	return slices.ContainsFunc(a.exchange.Known(), func(known exchange.KnownTopic) bool { return known.Topic == t && known.Nodes > 0 })
}

// catchUp fetches what the node's peers have, from a hub if one has it all.
func (a *App) catchUp(ctx context.Context) { a.exchange.CatchUp(ctx, a.hubsWithEverything()) }

// awaitFirstPeer gives a node that has just started a moment to reach its bootstrap peers, so that
// the first answer after joining is not given alone.
func (a *App) awaitFirstPeer(ctx context.Context) {
	if len(a.config.Network.Bootstrap) == 0 {
		return
	}
	for time.Since(a.started) < joinWait && len(a.exchange.TopicPeers(commons.ControlTopic())) == 0 {
		select {
		case <-ctx.Done():
			return
		case <-time.After(20 * time.Millisecond):
		}
	}
}
