// Package departure retracts a node's records from the networks that it leaves, and from no others.
//
// A departure saves the records, replaces them by retractions, and offers those only to the hubs of those networks.
// However it ends, the saved records are then signed again with a higher revision. If the networks are out of
// config.toml by then, they keep the retractions. Otherwise they get the records back. That file's change is thus
// the only step that decides a departure, and no crash can leave one half done.
//
// The home also deletes the records that it has received, including those from files, but not those of its members.
// It would otherwise carry them into its next network, and miss their retractions. On a full disk, it deletes them
// at a later start, and forwards none until then. If a hub that the home stays with has joined the same community,
// that hub publishes the home's records there again, and the command warns of it.
package departure

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/api/sharing"
	"github.com/karasu-project/karasu/node/base/statefile"
	"github.com/karasu-project/karasu/node/network/boundary"
	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/node/network/p2p"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

const (
	// confirmationWait is how long the hubs have to confirm. A daemon that has just started needs some of it to connect.
	confirmationWait = 15 * time.Second
	// deliveryPause separates the attempts within that time, and deliveryWait bounds each.
	deliveryPause, deliveryWait = 250 * time.Millisecond, 10 * time.Second
	// term is the time that a caller has to change config.toml. A move to a circle first uses its invitation.
	term = time.Minute
)

var (
	errHeld        = errors.New("no retraction is sent while sharing is paused; resume it with karasu share resume")
	errUnconfirmed = errors.New("no hub has confirmed the retractions, so the home publishes as before; check karasu doctor")
	errNotJoined   = errors.New("the running daemon has not joined that network; restart it if config.toml has changed")
	errUnapplied   = errors.New("the daemon has yet to apply an earlier departure; repeat the command after its restart")
)

// Options are the dependencies of a [Service]. All are required.
type Options struct {
	// File exists while a departure is open.
	File     string
	Commons  *commons.DB
	Signer   *commons.Signer
	Network  *p2p.Network
	Exchange *exchange.Exchange
	Sharing  *sharing.Service
	// Held reports whether sharing is on hold.
	Held func() bool
	// Pending lists the retractions that a peer may need and that none has confirmed.
	Pending        func() []commons.Entry
	OrganisationOf func(host peer.ID) peer.ID
	// Finish reports whether config.toml has lost a network, and then restarts the node.
	Finish func(context.Context) (hasLeft bool, err error)
	Logger *slog.Logger
}

// Service implements DepartureService. It is safe for concurrent use.
type Service struct {
	opts Options
	// mu is held for each change of open.
	mu sync.Mutex
	// expiry fires at the end of a term.
	expiry *time.Timer
	// open is nil without a departure.
	open atomic.Pointer[departure]
}

// departure is read-only.
type departure struct {
	// networks is empty if an earlier run of the daemon began the departure.
	networks []boundary.Network
	// saved has the envelope of each retracted record, by the ID of its retraction.
	saved map[string][]byte
}

// Open reads a departure that was open when the daemon stopped. Call [Service.Cancel] before the node connects.
func Open(opts Options) (*Service, error) {
	s := &Service{opts: opts, expiry: time.NewTimer(term)}
	d := new(departure)
	if err := statefile.ReadJSON(opts.File, &d.saved); err != nil {
		return nil, err
	}
	if d.saved != nil {
		opts.Sharing.Pause(true)
		s.open.Store(d)
	}
	return s, nil
}

// IsOpen reports whether a departure keeps the node from publishing.
func (s *Service) IsOpen() bool { return s.open.Load() != nil }

// Withholds reports whether one of the node's records is a departure's retraction that some peers must not get.
func (s *Service) Withholds(record commons.ID, peers []peer.ID) bool {
	d := s.open.Load()
	if d == nil || d.saved[record.String()] == nil {
		return false
	}
	return slices.ContainsFunc(peers, func(id peer.ID) bool { return !s.isHubOf(id, d.networks...) })
}

func (s *Service) isHubOf(id peer.ID, networks ...boundary.Network) bool {
	identifiers := slices.Concat(networks...)
	// A home in a circle has no hubs but that circle's.
	isCircleHub := slices.ContainsFunc(identifiers, boundary.IsCircle) && slices.Contains(s.opts.Network.Hubs(), id)
	return isCircleHub || slices.Contains(identifiers, id.String())
}

// BeginDeparture implements the service.
func (s *Service) BeginDeparture(ctx context.Context, req *connect.Request[karasuv1.BeginDepartureRequest]) (*connect.Response[karasuv1.BeginDepartureResponse], error) {
	networks, err := s.joinedAmong(req.Msg.GetNetworks())
	if err != nil {
		return nil, err
	}
	if s.opts.Held() {
		return nil, connect.NewError(connect.CodeFailedPrecondition, errHeld)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	defer s.expiry.Reset(term)
	lasting := context.WithoutCancel(ctx) // the caller may be killed
	if err := s.end(lasting); err != nil {
		return nil, err
	}
	if s.IsOpen() {
		return nil, connect.NewError(connect.CodeFailedPrecondition, errUnapplied)
	}
	out := &karasuv1.BeginDepartureResponse{TermSeconds: term.Seconds()}
	if out.Withdrawn, err = s.retract(lasting, networks); err == nil {
		out.ConfirmedBy, err = s.awaitHubs(ctx, networks)
	}
	if err != nil {
		return nil, cmp.Or(s.reinstate(lasting), err)
	}
	return connect.NewResponse(out), nil
}

// joinedAmong returns the networks that must each confirm the retractions.
func (s *Service) joinedAmong(asked []*karasuv1.LeftNetwork) (networks []boundary.Network, _ error) {
	for _, m := range asked {
		if !boundary.Network(m.GetIdentifiers()).Overlaps(s.opts.Network.Position().Joined) {
			return nil, api.Invalid("%w", errNotJoined)
		}
		for _, network := range s.opts.Network.Separate(m.GetIdentifiers()) {
			networks = append(networks, network)
		}
	}
	if len(networks) == 0 {
		return nil, api.Invalid("%w", errNotJoined)
	}
	return networks, nil
}

// CancelDeparture implements the service.
func (s *Service) CancelDeparture(ctx context.Context, _ *connect.Request[karasuv1.CancelDepartureRequest]) (*connect.Response[karasuv1.CancelDepartureResponse], error) {
	return connect.NewResponse(&karasuv1.CancelDepartureResponse{}), s.Cancel(context.WithoutCancel(ctx))
}

// Cancel publishes the records of an open departure again, in the networks that the running node is in.
func (s *Service) Cancel(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.reinstate(ctx)
}

// Run ends each departure whose term is over, and tries again after a failure.
func (s *Service) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.expiry.C:
			s.Expire(ctx)
		}
	}
}

// Expire ends the term of an open departure.
func (s *Service) Expire(ctx context.Context) {
	if !s.mu.TryLock() { // a request is at work, and may begin a new term
		s.expiry.Reset(term)
		return
	}
	defer s.mu.Unlock()
	if err := s.end(ctx); err != nil {
		s.opts.Logger.ErrorContext(ctx, "background work failed", "work", "end a departure", "error", err)
		s.expiry.Reset(term)
	}
}

// end finishes an open departure if config.toml has been changed, and otherwise cancels it.
func (s *Service) end(ctx context.Context) error {
	if !s.IsOpen() {
		return nil
	}
	if hasLeft, err := s.opts.Finish(ctx); hasLeft || err != nil {
		return err
	}
	return s.reinstate(ctx)
}

// awaitHubs returns the names of the hubs that have stored all retractions, once each network has one.
func (s *Service) awaitHubs(ctx context.Context, networks []boundary.Network) ([]string, error) {
	isNeeded := len(s.opts.Pending()) > 0
	s.opts.Network.Redial() // the next dial of a hub that has been down may be minutes away
	var hubs []peer.ID
	unconfirmed := networks
	for deadline := time.Now().Add(confirmationWait); time.Now().Before(deadline) && ctx.Err() == nil; time.Sleep(deliveryPause) {
		hubs, unconfirmed = s.deliver(ctx, networks)
		if len(unconfirmed) == 0 || !isNeeded && len(hubs) == 0 {
			return s.namesOf(hubs), nil
		}
	}
	if len(unconfirmed) == len(networks) {
		return nil, connect.NewError(connect.CodeFailedPrecondition, errUnconfirmed)
	}
	silent := p2p.NamesAmong(unconfirmed[0])
	return nil, connect.NewError(connect.CodeFailedPrecondition,
		fmt.Errorf("in the network of %s, %w, or leave the others one by one", strings.Join(silent, ", "), errUnconfirmed))
}

// deliver returns the hubs that have stored all retractions, and the networks without such a hub.
func (s *Service) deliver(ctx context.Context, networks []boundary.Network) (hubs []peer.ID, unconfirmed []boundary.Network) {
	ctx, cancel := context.WithTimeout(ctx, deliveryWait)
	defer cancel()
	isRecipient := func(id peer.ID) bool { return s.isHubOf(id, networks...) }
	for _, delivery := range s.opts.Exchange.Deliver(ctx, s.opts.Commons.OwnRetractions(), isRecipient) {
		// A plain peer that subscribes to none of the topics has nothing to confirm.
		hasRetractions := delivery.Stored > 0 || !slices.Contains(s.opts.Network.Hubs(), delivery.Peer)
		if delivery.Missing == 0 && hasRetractions {
			hubs = append(hubs, delivery.Peer)
		}
	}
	hasHub := func(network boundary.Network) bool {
		return slices.ContainsFunc(hubs, func(id peer.ID) bool { return s.isHubOf(id, network) })
	}
	return hubs, slices.DeleteFunc(slices.Clone(networks), hasHub)
}

func (s *Service) namesOf(hubs []peer.ID) (names []string) {
	authors := s.opts.Commons.Authors()
	for _, id := range hubs {
		names = append(names, cmp.Or(authors[s.opts.OrganisationOf(id)].Organisation, id.String()))
	}
	return names
}
