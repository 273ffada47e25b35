package node

import (
	"context"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

// dropStrangers deletes the records of organisations that a circle does not accept: those from
// before this node joined it, and those of an organisation that circle.trust no longer lists.
func (a *App) dropStrangers(ctx context.Context) {
	strangers := make(map[peer.ID]time.Time)
	for author := range a.commons.Authors() {
		if a.circle.Stranger(author) {
			strangers[author] = time.Time{}
		}
	}
	if len(strangers) == 0 {
		return
	}
	n, err := a.commons.DropSince(strangers)
	a.complain(ctx, "deleting records from outside the circle", err)
	if n > 0 {
		a.logger.InfoContext(ctx, "deleted records from outside the circle; circle.trust would keep them", "records", n, "organisations", len(strangers))
	}
}
