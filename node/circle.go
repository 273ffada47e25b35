package node

import (
	"context"
	"fmt"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/membership"
	"github.com/karasu-project/karasu/store/commons"
)

// newCircle makes the circle of the configuration. It publishes by the exchange, which
// is made after it.
func (a *App) newCircle() (*membership.Circle, error) {
	founding, err := a.config.Circle.Founding()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", config.ErrConfig, err)
	}
	trusted, err := a.config.Circle.Trusted()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", config.ErrConfig, err)
	}
	var named []peer.ID
	for _, addr := range append(slices.Clone(a.config.Network.Bootstrap), a.config.Network.Relays...) {
		if info, err := peer.AddrInfoFromString(addr); err == nil {
			named = append(named, info.ID)
		}
	}
	for _, id := range a.config.Network.Allow {
		if id, err := peer.Decode(id); err == nil {
			named = append(named, id)
		}
	}
	c, err := membership.New(membership.Options{
		Name: a.config.Circle.Name, Founding: founding, Named: named, Trusted: trusted, AppointmentFile: a.home.AppointmentsFile(),
		Signer: a.signer, Organisation: a.config.Organisation, Store: a.commons, Logger: a.logger,
		Publish: func(ctx context.Context, records []*commons.Record) error { return a.exchange.Publish(ctx, records) },
		Changed: a.members.Changed, Held: a.hold.Active,
	})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", config.ErrConfig, err)
	}
	return c, nil
}
