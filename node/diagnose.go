package node

import (
	"context"
	"crypto/tls"
	"reflect"
	"slices"
	"time"

	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/api/doctor"
	"github.com/karasu-project/karasu/node/base/listener"
	"github.com/karasu-project/karasu/node/config"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Diagnose checks the running node.
func (a *App) Diagnose(ctx context.Context) ([]*karasuv1.Check, error) {
	now := time.Now()
	if stuck := a.watchdog.StartedBefore(now.Add(-taskPatience)); len(stuck) > 0 {
		return doctor.Stuck(stuck, now), nil
	}
	changed, _ := a.configChanged()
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
		Stored: a.commons.Topics(), PendingRetractions: len(a.pendingRetractions()), AcceleratorsUndecided: a.sharing.AcceleratorsUndecided(),
		HidesGPUTypes: a.sharing.Publisher().HidesGPUTypes(),
	}), doctor.Tuning(a.tuning.Statuses()), doctor.KeptSizes(a.keptSizes(ctx))), nil
}

// credentials lists the tokens and certificates that expire. Certificates are those being served,
// so a renewal that failed to load does not hide an expiry.
func (a *App) credentials() (out []doctor.Credential) {
	for i, served := range []*tls.Config{a.apiTLS, a.networkTLS} {
		if expires := listener.CertificateExpiry(served); !expires.IsZero() {
			out = append(out, doctor.Credential{Kind: "certificate", Name: []string{"api", "network"}[i], Expires: expires, Essential: true})
		}
	}
	if a.tokens == nil {
		return out
	}
	for _, t := range a.tokens.List() {
		if t.GetExpires() != 0 {
			reports := slices.Contains(t.GetScopes(), string(api.ScopeReport))
			out = append(out, doctor.Credential{Kind: "token", Name: t.GetName(), Expires: time.Unix(t.GetExpires(), 0), Essential: reports, OfUser: isUserToken(t)})
		}
	}
	return out
}

// configChanged says whether config.toml, and what it says of sharing, has changed since the
// node started. The rules that name executions do not count: they can be read anew. Neither
// does a file with a mistake, which is told elsewhere.
func (a *App) configChanged() (changed, share bool) {
	now, err := config.Load(a.home)
	if err != nil {
		return false, false
	}
	then := a.config
	now.Workloads, then.Workloads = nil, nil
	now.Catalog, now.Cost = then.Catalog, then.Cost // reloaded automatically
	return !reflect.DeepEqual(now, then), !reflect.DeepEqual(now.Share, then.Share)
}
