package publication

import (
	"context"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/base/statefile"
	"github.com/karasu-project/karasu/node/base/watchdog"
	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/node/network/p2p"
	"github.com/karasu-project/karasu/store/commons"
)

const (
	// neighbourRetry is how often retractions are offered again, for the former neighbours that were offline.
	neighbourRetry = time.Hour
	// neighbourPause gathers the retractions that are made close together.
	neighbourPause = time.Second
)

// FormerNeighbours are homes that have this one's records, although they are in none of its networks. They get its
// retractions and nothing else.
type FormerNeighbours struct {
	Peers []peer.AddrInfo `json:"peers"`
	// Until is when their copies have expired.
	Until time.Time `json:"until"`
}

// RetractAtFormerNeighbours offers them the node's retractions whenever those change, until the context ends.
func (s *Service) RetractAtFormerNeighbours(ctx context.Context) {
	var former FormerNeighbours
	watchdog.Complain(ctx, s.Logger, "read the former neighbours", statefile.ReadJSON(s.Home.FormerNeighboursFile(), &former))
	changed, unsubscribe := s.Commons.Subscribe()
	defer unsubscribe()
	retry := time.NewTicker(neighbourRetry)
	defer retry.Stop()
	var offered []commons.Entry
	for s.Commons.Now().Before(former.Until) {
		retractions := s.Commons.OwnRetractions()
		isNew := !slices.EqualFunc(retractions, offered, func(a, b commons.Entry) bool { return a.ID == b.ID })
		if isNew && !s.Hold.Active() {
			for _, neighbour := range former.Peers {
				s.retractAt(ctx, neighbour, retractions)
			}
			offered = retractions
		}
		select {
		case <-ctx.Done():
			return
		case <-retry.C:
			offered = nil
		case <-changed:
			select {
			case <-ctx.Done():
				return
			case <-time.After(neighbourPause):
			}
		}
	}
}

func (s *Service) retractAt(ctx context.Context, neighbour peer.AddrInfo, retractions []commons.Entry) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	envelope := func(id commons.ID) ([]byte, error) {
		r, err := s.Commons.Get(id)
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(retractions, func(e commons.Entry) bool { return e.ID == id }) { // a peer can ask for any record
			return nil, commons.ErrNotFound
		}
		return r.Envelope, s.Leaving(r, "sync", []peer.ID{neighbour.ID})
	}
	err := p2p.Visit(ctx, neighbour, func(h host.Host) error {
		stored, err := exchange.SendRetractions(ctx, h, neighbour.ID, retractions, envelope)
		if err != nil || s.Config.HasJoined() { // the home's network needs them too, and a neighbour does not reach it
			return err
		}
		return s.Commons.Confirm(stored)
	})
	if err != nil { // that is normal once it has closed its port, and ignores this home's records
		s.Logger.DebugContext(ctx, "cannot send retractions to a former neighbour", "peer", neighbour.ID, "error", err)
	}
}
