package node

import (
	"context"
	"slices"
	"time"

	"github.com/karasu-project/karasu/node/api/doctor"
	"github.com/karasu-project/karasu/node/api/health"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Diagnose checks the running node.
func (a *App) Diagnose(ctx context.Context) ([]*karasuv1.Check, error) {
	now := time.Now()
	if stuck := a.watchdog.StartedBefore(now.Add(-health.TaskPatience)); len(stuck) > 0 {
		return doctor.Stuck(stuck, now), nil
	}
	changed, _ := a.withCurrentAPI(a.config).ChangedIn(a.home)
	heldByUpgrade, err := a.sharing.HeldByUpgrade(ctx)
	if err != nil {
		return nil, err
	}
	doubts, err := a.sharing.Doubts(ctx)
	if err != nil {
		return nil, err
	}
	retracted, err := a.private.Retracted(ctx)
	if err != nil {
		return nil, err
	}
	members, _, _ := a.circle.Members()
	return slices.Concat(doctor.Diagnose(ctx, doctor.Daemon{
		Members: members, ExpiringBefore: a.commons.ExpiringBefore, Now: a.commons.Now(),
		UnfinishedDeparture: a.unfinishedDeparture(), RetractedTopics: retracted.Topics, RetractedAgain: a.sharing.RetractedAgain(),
		Config: a.config, ConfigChanged: changed, Network: a.network, Exchange: a.exchange, OverQuota: a.sharing.Publisher().OverQuota(),
		Held: a.hold.Active(), HeldByUpgrade: heldByUpgrade, Doubts: doubts, Watched: a.importer.WatchStatus(), Credentials: a.credentials(), Appointments: a.circle.Appointments(),
		Stored: a.commons.Topics(), PendingRetractions: a.publication.PendingRetractions(), AcceleratorsUndecided: a.sharing.AcceleratorsUndecided(),
		HidesGPUTypes: a.sharing.Publisher().HidesGPUTypes(), FormerNeighbours: a.evidence.FormerNeighbours(),
	}), doctor.Catalog(a.home, a.config), doctor.Tuning(a.tuning.Statuses()), doctor.KeptSizes(doctor.Studies{DB: a.private, Advisor: a.advisor, Tuning: a.tuning}.KeptSizes(ctx))), nil
}

func (a *App) credentials() []doctor.Credential {
	if a.tokens == nil {
		return doctor.Credentials(nil, nil, a.networkTLS)
	}
	return doctor.Credentials(a.tokens.TokenStore, a.tokens.Current().OperatorTLS(), a.networkTLS)
}
