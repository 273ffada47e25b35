package node

import (
	"context"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/api/browse"
	"github.com/karasu-project/karasu/node/api/jobservice"
	"github.com/karasu-project/karasu/node/api/publication"
	"github.com/karasu-project/karasu/node/network/p2p"
	"github.com/karasu-project/karasu/node/runs/importer"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/commons"
)

// These methods give a program that embeds a node, such as the demo, its services without the API.

// Advisor answers questions.
func (a *App) Advisor() *advisor.Advisor { return a.advisor }

// Importer stores runs and executions.
func (a *App) Importer() *importer.Importer { return a.importer }

// Runs lists and deletes the stored runs.
func (a *App) Runs() *jobservice.Runs {
	return &jobservice.Runs{DB: a.private, Advisor: a.advisor, Sharing: a.sharing, MaxAge: time.Duration(a.config.Retention.MaxAge), Logger: a.logger}
}

// Publication previews, lists and retracts the node's records.
func (a *App) Publication() *publication.Service { return &a.publication }

// Topics describes the known topics.
func (a *App) Topics() browse.Topics {
	return browse.Topics{
		Commons: a.commons, Signer: a.signer, Advisor: a.advisor, Labels: a.labels, Exchange: a.exchange, Follower: &a.follower,
		ModeFor: func(t model.Topic) share.Mode { return a.publisher.Policy.ModeFor(t) },
	}
}

// Peers describes the node's peers.
func (a *App) Peers() *browse.Peers {
	return &browse.Peers{Commons: a.commons, Signer: a.signer, Circle: a.circle, Network: a.network, Exchange: a.exchange}
}

// Network is the node's place among its peers.
func (a *App) Network() *p2p.Network { return a.network }

// Commons holds the records that the node knows.
func (a *App) Commons() *commons.DB { return a.commons }

// Catalog holds the machine types that the node knows.
func (a *App) Catalog() *catalog.Catalog { return a.catalog }

// Sync reconciles with all connected peers now.
func (a *App) Sync(ctx context.Context) error { return a.exchange.SyncNow(ctx) }
