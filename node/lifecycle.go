package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/karasu-project/karasu/node/base/watchdog"
)

const (
	// sweepInterval is how often expired records are deleted.
	sweepInterval = time.Hour
	// firstSweep is short, because expired records count against the quotas, and the daemon of a personal
	// home seldom runs for an hour.
	firstSweep = time.Minute
	// deliveryPatience is how long after the last request an undelivered retraction keeps the daemon from being idle.
	deliveryPatience = 24 * time.Hour
)

// Start brings the node up: network, exchange, background work, and the API last,
// so that who can reach the API finds a whole node. ctx bounds only the start.
func (a *App) Start(ctx context.Context) error {
	a.started = time.Now()
	a.members.DropStrangers(ctx)
	if err := a.publication.DiscardUnsent(ctx); err != nil {
		return err
	}
	a.follower.Start(ctx)
	a.publication.ServeOverview()
	if err := a.network.Start(ctx); err != nil {
		return fmt.Errorf("%w; check network.listen in config.toml", err)
	}
	if err := a.exchange.Start(ctx); err != nil {
		return err
	}
	background, cancel := context.WithCancel(a.watchdog.Watch(context.WithoutCancel(ctx)))
	a.cancel = cancel
	a.members.IntroduceSelf(background)
	a.publication.WarnOfHold(ctx)
	a.follower.RejoinAsked(ctx)
	a.run(background, a.circle.Run)
	a.run(background, a.evidence.Run)
	a.run(background, a.sharing.Run)
	a.run(background, a.arrivals.Run)
	a.run(background, a.departures.Run)
	a.run(background, a.publication.RetractAtFormerNeighbours)
	a.run(background, a.sweepLoop)
	a.run(background, a.Runs().PruneLoop)
	a.run(background, a.importer.Run)
	a.run(background, a.tuningLoop)
	a.run(background, a.elastic.Run)
	a.run(background, func(ctx context.Context) { a.complain(ctx, "value log", a.private.RunGC(ctx)) })
	a.run(background, func(ctx context.Context) { a.complain(ctx, "value log", a.commons.RunGC(ctx)) })
	if a.elasticHTTP != nil {
		if err := a.elasticHTTP.Start(ctx); err != nil {
			return err
		}
	}
	if a.brain != nil {
		if err := a.brain.Start(ctx); err != nil {
			return err
		}
	}
	if a.metrics != nil {
		if err := a.metrics.Start(ctx); err != nil {
			return err
		}
	}
	if a.server != nil {
		return a.server.Start(ctx)
	}
	return nil
}

// Stop shuts down in the reverse order and closes the databases. It returns once
// everything has ended; ctx bounds how long running requests and the delivery of
// retractions may take.
func (a *App) Stop(ctx context.Context) error {
	var err error
	if a.server != nil {
		err = a.server.Stop(ctx)
	}
	if a.metrics != nil {
		err = errors.Join(err, a.metrics.Stop(ctx))
	}
	if a.brain != nil {
		err = errors.Join(err, a.brain.Stop(ctx))
	}
	if a.elasticHTTP != nil {
		err = errors.Join(err, a.elasticHTTP.Stop(ctx))
	}
	if a.cancel != nil {
		a.cancel()
	}
	a.loops.Wait()
	a.publication.DeliverBeforeStop(ctx)
	a.complain(ctx, "save the time of the last exchange", a.follower.SaveLastExchange())
	a.complain(ctx, "save the unconfirmed records", a.exchange.SaveUnconfirmed(a.home.DataDir))
	return errors.Join(err, a.close())
}

// close closes what is open, users before what they use.
func (a *App) close() error {
	var errs []error
	if a.advisor != nil {
		a.advisor.Close()
	}
	if a.checkpoints != nil {
		a.checkpoints.Close()
	}
	a.follower.Close()
	if a.exchange != nil {
		errs = append(errs, a.exchange.Shutdown())
	}
	if a.network != nil {
		errs = append(errs, a.network.Close())
	}
	if a.audit != nil {
		errs = append(errs, a.audit.Close())
	}
	if a.commons != nil {
		errs = append(errs, a.commons.Close())
	}
	if a.private != nil {
		errs = append(errs, a.private.Close())
	}
	if a.lease != nil {
		errs = append(errs, a.lease.Release())
	}
	return errors.Join(errs...)
}

func (a *App) run(ctx context.Context, loop func(context.Context)) {
	a.loops.Go(func() { loop(ctx) })
}

// complain logs what a loop could not do, unless the loop was told to end.
func (a *App) complain(ctx context.Context, what string, err error) {
	watchdog.Complain(ctx, a.logger, what, err)
}

func (a *App) sweepLoop(ctx context.Context) {
	for wait := firstSweep; ; wait = sweepInterval {
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
			end := a.watchdog.Begin("deleting expired records", "")
			n, err := a.commons.Sweep(a.commons.Now())
			end()
			a.complain(ctx, "sweep", err)
			a.complain(ctx, "save the time of the last exchange", a.follower.SaveLastExchange())
			if n > 0 {
				a.logger.InfoContext(ctx, "expired", "records", n)
			}
		}
	}
}

// IdleFor returns the time since the API's last request. It is 0 during a request or a background task, without the
// API, and for up to a day while a retraction awaits its delivery, since nothing else would start the daemon again.
func (a *App) IdleFor() time.Duration {
	if a.server == nil || len(a.watchdog.StartedBefore(time.Now())) > 0 {
		return 0
	}
	return a.unlessDelivering(a.server.IdleFor())
}

func (a *App) unlessDelivering(sinceRequest time.Duration) time.Duration {
	wouldExit := sinceRequest >= time.Duration(a.config.Daemon.IdleExit)
	if wouldExit && sinceRequest < deliveryPatience && a.publication.AwaitsDelivery() {
		return 0
	}
	return sinceRequest
}

// Drain prepares an [App.Stop] that no client of the socket notices: it accepts no further ones, and waits
// for the requests of the others until the context ends.
func (a *App) Drain(ctx context.Context) {
	if a.server != nil {
		a.server.Drain(ctx)
	}
}
