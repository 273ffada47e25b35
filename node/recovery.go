package node

import (
	"cmp"
	"context"
	"time"

	"github.com/karasu-project/karasu/node/network/membership"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// recoveryWait bounds the synchronisation before sharing resumes.
const recoveryWait = 30 * time.Second

// warnOfHold logs that a restored node sends nothing.
func (a *App) warnOfHold(ctx context.Context) {
	if a.hold.Active() {
		a.logger.WarnContext(ctx, "no records are sent", "reason", cmp.Or(a.hold.Warning(), membership.ErrHeld.Error()))
	}
}

// recallRemovals applies and republishes the removals in a superseded membership list.
func (a *App) recallRemovals(ctx context.Context, r *commons.Record) {
	if r.Kind == karasuv1.RecordKind_RECORD_KIND_MEMBERSHIP {
		a.circle.Recall(r)
		a.complain(ctx, "recover removals", cmp.Or(a.circle.Update(ctx), a.circle.Renew(ctx)))
	}
}

// ResumeSharing ends the hold that follows [Home.Restore] or the start of a second history, after recovering
// the removals and retractions that connected peers know. A dry run recovers them too, but keeps the hold.
func (a *App) ResumeSharing(ctx context.Context, dryRun bool) (*karasuv1.ResumeSharingResponse, error) {
	if !a.hold.Active() {
		return &karasuv1.ResumeSharingResponse{}, nil
	}
	syncing, cancel := context.WithTimeout(ctx, recoveryWait)
	defer cancel()
	peers := a.exchange.Partners()
	if err := a.exchange.SyncNow(syncing); err != nil {
		a.logger.WarnContext(ctx, "cannot synchronise with every peer", "error", err)
		peers = 0
	}
	if err := a.circle.Update(ctx); err != nil {
		return nil, err
	}
	out, err := a.sharing.Resume(ctx, dryRun)
	if err != nil {
		return nil, err
	}
	if !dryRun {
		a.rememberHistory(ctx)
	}
	a.exchange.Reconsider()
	out.SynchronisedPeers = uint32(peers)
	out.Members, err = a.Members(ctx)
	return out, err
}
