package p2p

import (
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
)

// resolveRounds is the number of redial intervals between lookups of a name
// while one of its hubs is connected; 20 x 15 s is 5 minutes. While none is
// connected, the name is looked up in every round.
const resolveRounds = 20

// NameState is what a node knows of a community's name among its bootstrap peers.
type NameState struct {
	Name string
	// Hubs are from the last successful lookup, which may be that of an earlier start.
	Hubs   []peer.AddrInfo
	Change HubChange
	// LastError is why the last lookup failed, or could not be remembered.
	LastError string

	lookedUp time.Time
}

// nameStates is safe for concurrent use. Its states are replaced, never modified.
type nameStates struct {
	mu     sync.Mutex
	states []NameState
}

// loadNames starts with the remembered hubs. A damaged file is reported by the first lookup.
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

// bootstrapPeers returns the configured peers and the hubs behind the configured names, each once.
func (n *Network) bootstrapPeers() []peer.AddrInfo {
	peers := slices.Clone(n.settings.bootstrap)
	for _, state := range n.names.all() {
		for _, hub := range state.Hubs {
			at := slices.IndexFunc(peers, func(p peer.AddrInfo) bool { return p.ID == hub.ID })
			switch {
			case hub.ID == n.host.ID(): // a hub finds the others by its community's name
			case at < 0:
				peers = append(peers, hub)
			default:
				peers[at].Addrs = slices.Concat(peers[at].Addrs, hub.Addrs)
			}
		}
	}
	return peers
}

// nameLoop keeps the hubs behind the configured names up to date.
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
				wake(n.kick)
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

// lookUp resolves a name, logs any change and returns the new state. After a
// failure the hubs are unchanged.
func (n *Network) lookUp(state NameState) NameState {
	next := state
	next.lookedUp, next.LastError = time.Now(), ""
	hubs, err := ResolveName(n.ctx, n.settings.Resolver, state.Name)
	if err == nil {
		next.Hubs = hubs
		next.Change, err = n.settings.Hubs.observe(state.Name, hubs)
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

// wake ends a loop's current or next wait.
func wake(loop chan<- struct{}) {
	select {
	case loop <- struct{}{}:
	default: // a signal is already pending
	}
}
