package node

import (
	"context"
	"time"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// Status says what the daemon is and holds.
func (a *App) Status(ctx context.Context) (*karasuv1.StatusResponse, error) {
	c, err := a.private.Counts(ctx)
	if err != nil {
		return nil, err
	}
	position := a.network.Position()
	out := &karasuv1.StatusResponse{
		Version: a.options.Version, ApiLevel: wire.APILevel, Organisation: a.config.Organisation, PeerId: a.network.ID().String(),
		Runs: uint32(c.Runs), Workloads: uint32(c.Workloads), Searches: uint32(c.Searches),
		UptimeSeconds: time.Since(a.started).Seconds(), SharingHeld: a.hold.Active(),
		Executions: uint32(c.Executions), UnmatchedExecutions: uint32(c.Unmatched), Watched: a.importer.WatchStatus(),
		AcceleratorsUndecided:  a.sharing.AcceleratorsUndecided(),
		UnconfirmedRetractions: uint32(len(a.publication.PendingRetractions())),
		UnconfirmedRecords:     uint32(len(a.exchange.Unconfirmed())),
		LastExchange:           a.follower.LastExchange(), DefaultPortTaken: a.network.PortTaken(),
		Networks: position.Joined, UnjoinedNetwork: position.Unjoined, FirstExchangeUnfinished: a.follower.FirstExchangeUnfinished(),
		IndirectNetworks: position.Indirect, UnfinishedDeparture: a.unfinishedDeparture(), Withdrawn: position.Withdrawn,
	}
	out.ArrivingPrograms, out.KeepsUsedPrograms = a.follower.Programs().Arriving(), a.config.Network.KeepsUsedOnly()
	again := a.sharing.RetractedAgain()
	out.RetractedAgainJobs, out.RetractedAgainTopics = again.Jobs, again.Topics
	if a.options.OnDemand && !a.config.IsPersonalHub() {
		out.IdleExitSeconds = time.Duration(a.config.Daemon.IdleExit).Seconds()
	}
	for _, addr := range a.network.Addrs() {
		out.Addresses = append(out.Addresses, addr.String())
	}
	for _, t := range a.commons.Topics() {
		out.OwnRecords += uint32(t.Own)
		out.ReceivedRecords += uint32(t.Received)
	}
	for _, p := range a.network.Peers() {
		if p.Connected {
			out.Peers++
		}
		if p.Bootstrap {
			out.BootstrapPeers++
		}
		if p.LastError != "" {
			out.UnreachableBootstrapPeers++
		}
	}
	return out, nil
}
