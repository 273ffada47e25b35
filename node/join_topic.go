package node

import (
	"context"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/exchange"
	"github.com/karasu-project/karasu/store/commons"
)

// join makes the node interested in a topic and asks peers for what they have.
func (a *App) join(ctx context.Context, t model.Topic) {
	allowed, err := a.sharing.MayJoin(ctx, t)
	if allowed {
		err = a.exchange.Join(t)
	}
	if err != nil {
		a.complain(ctx, "join topic", err)
		return
	}
	a.awaitFirstPeer(ctx)
	ctx, cancel := context.WithTimeout(ctx, joinWait)
	defer cancel()
	// Peers that do not answer are no reason to refuse an answer.
	a.catchUp(ctx)
	// The session has also fetched the announcements, which show the program's other topics.
	if allowed && a.joinSpellings(ctx, t) {
		a.catchUp(ctx)
	}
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
func (a *App) catchUp(ctx context.Context) {
	hubs := a.network.Hubs()
	if a.network.Position().Several {
		hubs = nil // none has the records of all networks
	}
	a.exchange.CatchUp(ctx, hubs)
}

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
