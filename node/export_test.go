package node

import (
	"context"
	"net"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/api/departure"
	"github.com/karasu-project/karasu/node/api/ignored"
	"github.com/karasu-project/karasu/node/api/members"
	"github.com/karasu-project/karasu/node/api/sharing"
	"github.com/karasu-project/karasu/node/api/transfer"
	"github.com/karasu-project/karasu/node/production/tuning"
)

// WithClock returns options under which records are dated and expire by a simulated clock.
func (o Options) WithClock(now func() time.Time) Options {
	o.now = now
	return o
}

// ReviewSoon makes the node compare its published records with its runs, as it does at each batch.
func (a *App) ReviewSoon() { a.sharing.RefreshSoon() }

// Departures returns what the API serves as DepartureService.
func (a *App) Departures() *departure.Service { return a.departures }

// Sharing returns what the API serves as ApprovalService.
func (a *App) Sharing() *sharing.Service { return a.sharing }

func (a *App) Tuning() *tuning.Service { return a.tuning }

// Circle returns what the API asks about organisations.
func (a *App) Circle() *members.Service { return &a.members }

// MetricsAddr is where metrics are served.
func (a *App) MetricsAddr() net.Addr { return a.metrics.Addr() }

// Ask does with the network what a question about a topic does.
func (a *App) Ask(ctx context.Context, t model.Topic) { a.follower.Join(ctx, t) }

// Transfer returns what the API serves for record files.
func (a *App) Transfer() transfer.Service {
	return transfer.Service{
		Commons: a.commons, Signer: a.signer, Exchange: a.exchange, Audit: a.audit, Held: a.hold.Active,
		NeverLeft: a.publication.NeverLeft, AwaitPublication: a.sharing.PublishDue,
	}
}

// Evidence returns what the API serves as EvidenceService.
func (a *App) Evidence() *ignored.Service { return a.evidence }

// WouldExitAfter reports whether a daemon that was started on demand would be idle so long after its last request.
func (a *App) WouldExitAfter(sinceRequest time.Duration) bool {
	return a.unlessDelivering(sinceRequest) >= time.Duration(a.config.Daemon.IdleExit)
}
