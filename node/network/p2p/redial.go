package p2p

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/libp2p/go-libp2p/p2p/protocol/ping"
)

const (
	// maxBackoff is the longest wait between dials of a peer that keeps failing, in redial intervals. With
	// the default interval of 15 s, that is 4 minutes.
	maxBackoff = 16
	// parallelDials limits concurrent dials.
	parallelDials = 8
	// pingRounds is the number of ping intervals after which a known latency is measured again.
	pingRounds = 10
	// pingInterval is how often the latency of new peers is measured.
	pingInterval = 30 * time.Second
	pingTimeout  = 5 * time.Second
)

// targets returns the peers that the node tries to stay connected to: its anchors first, and
// then remembered peers. Each peer appears once.
func (n *Network) targets() []peer.AddrInfo {
	var out []peer.AddrInfo
	index := make(map[peer.ID]int)
	for _, info := range slices.Concat(n.anchors(), n.good.infos()) {
		if info.ID == n.host.ID() || !n.gater.allowed(info.ID) {
			continue
		}
		if i, ok := index[info.ID]; ok {
			out[i].Addrs = append(out[i].Addrs[:len(out[i].Addrs):len(out[i].Addrs)], info.Addrs...)
			continue
		}
		index[info.ID] = len(out)
		out = append(out, info)
	}
	return out
}

// redialLoop dials the bootstrap peers, relays and remembered peers that are not connected. The first
// round starts immediately; later rounds use jitter and exponential backoff. The loop bypasses libp2p's
// own dial backoff, which would make recovery from a network partition too slow.
func (n *Network) redialLoop() {
	backoffs := make(map[peer.ID]*backoff)
	resets := n.resets.Load()
	for wait := time.Duration(0); n.sleepOr(wait, n.redialNow); wait = jitter(n.settings.RedialInterval) {
		if now := n.resets.Load(); now != resets {
			clear(backoffs)
			resets = now
		}
		n.rememberConnected()
		if err := n.good.save(); err != nil {
			n.logger.Warn("cannot save remembered peers", "path", n.settings.GoodPeersPath, "error", err)
		}
		n.closeNeedlessCircuits()
		targets := n.targets()
		if n.Served() {
			anchors := n.anchors()
			targets = slices.DeleteFunc(targets, func(t peer.AddrInfo) bool { return !hasPeer(anchors, t.ID) })
		}
		n.redial(targets, backoffs)
		n.good.expire(time.Now()) // after the dials, so that a home that was off for long tries each peer once
	}
}

// backoff is the dial backoff of one peer.
type backoff struct {
	length int // current backoff, in redial rounds
	left   int // redial rounds still to skip
}

func (n *Network) redial(targets []peer.AddrInfo, backoffs map[peer.ID]*backoff) {
	var wg sync.WaitGroup
	slots := make(chan struct{}, parallelDials)
	for _, t := range targets {
		p := backoffs[t.ID]
		if p == nil {
			p = new(backoff)
			backoffs[t.ID] = p
		}
		if n.host.Network().Connectedness(t.ID) == network.Connected && !n.Outside(t.ID) {
			*p = backoff{}
			n.failures.clear(t.ID)
			continue
		}
		if p.left > 0 {
			p.left--
			continue
		}
		select {
		case slots <- struct{}{}:
		case <-n.ctx.Done():
			wg.Wait()
			return
		}
		wg.Go(func() {
			defer func() { <-slots }()
			if s, ok := n.host.Network().(*swarm.Swarm); ok {
				s.Backoff().Clear(t.ID)
			}
			err := n.dialMember(t)
			n.noteDial(t, err)
			if err == nil || errors.Is(err, ErrRejected) { // no backoff after a rejection: an admin may admit this node at any time
				*p = backoff{}
				return
			}
			p.length = min(max(2*p.length, 1), maxBackoff)
			p.left = p.length - 1
		})
	}
	wg.Wait()
}

// Redial dials the peers that are not connected at once, whatever their backoff. It does not wait for them.
func (n *Network) Redial() {
	n.resets.Add(1)
	wake(n.redialNow)
}

// Reset clears the remembered peers and hubs, dial errors and backoff, and
// dials the configured peers immediately. Existing connections stay open. It
// returns the number of peers that were forgotten.
func (n *Network) Reset() int {
	forgotten := n.good.reset()
	n.failures.reset()
	if s, ok := n.host.Network().(*swarm.Swarm); ok {
		for _, id := range n.host.Peerstore().Peers() {
			s.Backoff().Clear(id)
		}
	}
	if err := errors.Join(n.settings.Hubs.Forget(), n.memory.SetUnjoined("")); err != nil {
		n.logger.Warn("cannot forget remembered hubs", "error", err)
	}
	n.Redial()
	wake(n.lookUpNow)
	return forgotten
}

// rememberConnected adds the connected peers to the list of peers that is saved across restarts.
func (n *Network) rememberConnected() {
	for _, id := range n.host.Network().Peers() {
		if n.inside(id) && n.gater.allowed(id) {
			n.remember(id)
			n.noteCircleHub(id)
		}
	}
}

// remember notes a contact with an admitted peer. A leaf of an open network skips a peer without an
// address, which would displace the peers that can be dialled.
func (n *Network) remember(id peer.ID) {
	if addrs := n.usableAddrs(id); len(addrs) > 0 || n.isClosed() || n.settings.Role == Hub {
		n.good.markSeen(id, addrs, Contact{At: time.Now(), Release: n.releaseOf(id)})
	}
}

// pingLoop keeps the latency of connected peers up to date.
func (n *Network) pingLoop() {
	round := 0
	for wait := time.Second; n.sleep(wait); wait = jitter(pingInterval) {
		round++
		for _, id := range n.host.Network().Peers() {
			if round%pingRounds != 0 && n.host.Peerstore().LatencyEWMA(id) > 0 {
				continue
			}
			ctx, cancel := context.WithTimeout(n.ctx, pingTimeout)
			select {
			case <-ping.Ping(ctx, n.host, id): // Ping records the round-trip time itself.
			case <-ctx.Done():
			}
			cancel()
		}
	}
}
