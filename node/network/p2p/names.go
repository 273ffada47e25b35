package p2p

import (
	"cmp"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
)

// resolveRounds is the number of redial intervals between DNS lookups of a community name. With the
// default interval of 15 s, that is 5 minutes. If none of the community's hubs is connected, the name is
// looked up every interval instead.
const resolveRounds = 20

// NameState is the lookup state of a community's DNS name in [Config.Bootstrap].
type NameState struct {
	Name string
	// Hubs holds the result of the last successful lookup, which may predate the last restart.
	Hubs   []peer.AddrInfo
	Change HubChange
	// LastError explains why the last lookup failed, or why its result could not be saved.
	LastError string

	lookedUp time.Time
}

// nameStates holds the [NameState] of each configured DNS name. It is safe for concurrent use. A state is
// always replaced as a whole, never modified in place.
type nameStates struct {
	mu     sync.Mutex
	states []NameState
}

// loadNames returns the initial state of each DNS name, using the hubs saved in the [HubFile]. It ignores
// a damaged file, because the first lookup will report that error.
func loadNames(names []string, file HubFile) *nameStates {
	remembered, _ := file.read()
	out := new(nameStates)
	for _, name := range names {
		r := remembered[name]
		out.states = append(out.states, NameState{Name: name, Hubs: r.Latest, Change: r.change()})
	}
	return out
}

func (s *nameStates) all() []NameState {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.states)
}

func (s *nameStates) set(i int, state NameState) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.states[i] = state
}

// bootstrapPeers returns the configured bootstrap peers and the hubs that the configured DNS names resolve
// to. Each peer appears once.
func (n *Network) bootstrapPeers() []peer.AddrInfo {
	peers := slices.Clone(n.settings.bootstrap)
	for _, state := range n.names.all() {
		for _, hub := range state.Hubs {
			at := slices.IndexFunc(peers, func(p peer.AddrInfo) bool { return p.ID == hub.ID })
			switch {
			case hub.ID == n.host.ID(): // skip this node: a hub may bootstrap from a name that lists it too
			case at < 0:
				peers = append(peers, hub)
			default:
				peers[at].Addrs = slices.Concat(peers[at].Addrs, hub.Addrs)
			}
		}
	}
	return peers
}

// nameLoop periodically resolves the configured DNS names, and wakes redialLoop when their hubs change.
func (n *Network) nameLoop() {
	resets := n.resets.Load()
	for wait := time.Duration(0); n.sleepOr(wait, n.lookUpNow); wait = jitter(n.settings.RedialInterval) {
		reset := n.resets.Load() != resets
		resets = n.resets.Load()
		for i, state := range n.names.all() {
			if !reset && !n.needsLookup(state) {
				continue
			}
			next := n.lookUp(state)
			n.names.set(i, next)
			if !slices.EqualFunc(state.Hubs, next.Hubs, func(a, b peer.AddrInfo) bool { return a.String() == b.String() }) {
				wake(n.redialNow)
			}
		}
	}
}

func (n *Network) needsLookup(state NameState) bool {
	connected := slices.ContainsFunc(state.Hubs, func(hub peer.AddrInfo) bool {
		return hub.ID == n.host.ID() || n.host.Network().Connectedness(hub.ID) == network.Connected
	})
	return !connected || state.LastError != "" || time.Since(state.lookedUp) >= resolveRounds*n.settings.RedialInterval
}

// lookUp resolves a DNS name, logs any change in its hubs and returns the new state. If the lookup fails,
// even in part, the state keeps the previous hubs.
func (n *Network) lookUp(state NameState) NameState {
	next := state
	next.lookedUp, next.LastError = time.Now(), ""
	hubs, err := ResolveName(n.ctx, n.settings.Resolver, state.Name)
	if errors.Is(err, ErrPartial) {
		hubs = withEarlier(hubs, state.Hubs)
	}
	if len(hubs) > 0 {
		var saveErr error
		next.Hubs = hubs
		next.Change, saveErr = n.settings.Hubs.observe(state.Name, hubs)
		err = cmp.Or(saveErr, err)
	}
	if err != nil {
		next.LastError = err.Error()
	}
	if err != nil && state.LastError == "" && n.ctx.Err() == nil {
		n.logger.Warn("cannot update the hubs of a community; retrying", "name", state.Name, "known", len(next.Hubs), "error", err)
	}
	change := next.Change.String()
	if change != "" && (change != state.Change.String() || state.lookedUp.IsZero()) {
		n.logger.Warn("the hubs of a community have changed in DNS; see karasu doctor", "name", state.Name, "change", change)
	}
	return next
}

// wake signals a background loop without blocking. The loop ends its current wait, or skips the next one
// if it is not waiting.
func wake(loop chan<- struct{}) {
	select {
	case loop <- struct{}{}:
	default: // a signal is already pending
	}
}
