package p2p

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/karasu-project/karasu/node/base/statefile"
)

// Limits of the file of remembered peers.
const (
	// MaxGoodPeers is the maximum number of peers remembered across restarts. It is enough to rejoin the
	// network even if most of them have changed their addresses.
	MaxGoodPeers     = 64
	maxGoodPeerAddrs = 8
	maxGoodPeersFile = 1 << 20
	goodPeersVersion = 1
	// goodPeerLifetime is how long a peer is remembered after the last contact. It outlasts a holiday.
	goodPeerLifetime = 30 * 24 * time.Hour
)

// goodPeers is a list of the peers that this node has been connected to, most recent first. The list is
// saved in a JSON file, which is replaced atomically. goodPeers is safe for concurrent use.
type goodPeers struct {
	path string

	mu    sync.Mutex
	peers []goodPeer
	// earlier has the peers that were remembered at the upgrade from a release without a boundary. They do not expire.
	earlier []peer.ID
	dirty   bool
}

type goodPeer struct {
	ID       peer.ID   `json:"id"`
	Addrs    []string  `json:"addrs"`
	LastSeen time.Time `json:"last_seen"`
	Release  string    `json:"release,omitempty"`
}

type goodPeersFile struct {
	Version int        `json:"version"`
	Peers   []goodPeer `json:"peers"`
	// Checked is false in a file of release 0.8.0 or earlier, whose peers have not passed the boundary's check.
	Checked bool      `json:"checked"`
	Earlier []peer.ID `json:"earlier,omitempty"`
}

// loadGoodPeers reads the remembered peers from path. A missing file yields an empty list. If there is an
// error, it still returns a usable, empty list.
func loadGoodPeers(path string) (*goodPeers, error) {
	g := &goodPeers{path: path}
	if path == "" {
		return g, nil
	}
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return g, nil
	}
	if err != nil {
		return g, fmt.Errorf("remembered peers: %w", err)
	}
	defer f.Close() //nolint:errcheck // the file was only read
	raw, err := io.ReadAll(io.LimitReader(f, maxGoodPeersFile))
	if err != nil {
		return g, fmt.Errorf("remembered peers: %w", err)
	}
	var file goodPeersFile
	if err := json.Unmarshal(raw, &file); err != nil {
		return g, fmt.Errorf("remembered peers: %w", err)
	}
	if file.Version != goodPeersVersion {
		return g, fmt.Errorf("remembered peers: unsupported version %d", file.Version)
	}
	g.earlier = file.Earlier
	for _, p := range file.Peers {
		if p.ID.Validate() == nil && len(g.peers) < MaxGoodPeers {
			p.Addrs = p.Addrs[:min(len(p.Addrs), maxGoodPeerAddrs)]
			g.peers = append(g.peers, p)
		}
	}
	if !file.Checked {
		for _, p := range g.peers {
			g.earlier = append(g.earlier, p.ID)
		}
	}
	return g, nil
}

// RememberedPeers returns the peers with an address in the file at [Config.GoodPeersPath].
func RememberedPeers(path string) ([]peer.AddrInfo, error) {
	g, err := loadGoodPeers(path)
	return g.infos(), err
}

// isEarlier reports whether a peer was remembered at the upgrade from a release without a boundary.
func (g *goodPeers) isEarlier(id peer.ID) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Contains(g.earlier, id)
}

// forgetEarlier makes [goodPeers.isEarlier] false for every peer.
func (g *goodPeers) forgetEarlier() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.dirty = g.dirty || len(g.earlier) > 0
	g.earlier = nil
}

// markSeen records that a peer was reached.
func (g *goodPeers) markSeen(id peer.ID, addrs []ma.Multiaddr, contact Contact) {
	p := goodPeer{ID: id, LastSeen: contact.At.UTC(), Release: contact.Release}
	for _, a := range addrs[:min(len(addrs), maxGoodPeerAddrs)] {
		p.Addrs = append(p.Addrs, a.String())
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.peers = slices.DeleteFunc(g.peers, func(o goodPeer) bool { return o.ID == id })
	g.peers = slices.Insert(g.peers, 0, p)
	g.peers = g.peers[:min(len(g.peers), MaxGoodPeers)]
	g.dirty = true
}

func (g *goodPeers) contact(id peer.ID) Contact {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, p := range g.peers {
		if p.ID == id {
			return Contact{At: p.LastSeen, Release: p.Release}
		}
	}
	return Contact{}
}

// forget removes a peer, and reports whether it was remembered.
func (g *goodPeers) forget(id peer.ID) bool {
	return g.remove(func(p goodPeer) bool { return p.ID == id })
}

// expire removes the peers that have not been seen for goodPeerLifetime.
func (g *goodPeers) expire(now time.Time) {
	g.remove(func(p goodPeer) bool { return now.Sub(p.LastSeen) > goodPeerLifetime })
}

func (g *goodPeers) remove(match func(goodPeer) bool) (removed bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	removed = slices.ContainsFunc(g.peers, match)
	g.peers = slices.DeleteFunc(g.peers, match)
	g.dirty = g.dirty || removed
	return removed
}

// reset forgets all peers and returns how many there were.
func (g *goodPeers) reset() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	n := len(g.peers)
	g.peers, g.earlier, g.dirty = nil, nil, true
	return n
}

// infos returns the remembered peers and their addresses. It skips addresses that do not parse, and peers
// without a valid address.
func (g *goodPeers) infos() []peer.AddrInfo {
	g.mu.Lock()
	defer g.mu.Unlock()
	out := make([]peer.AddrInfo, 0, len(g.peers))
	for _, p := range g.peers {
		info := peer.AddrInfo{ID: p.ID}
		for _, s := range p.Addrs {
			if a, err := ma.NewMultiaddr(s); err == nil {
				info.Addrs = append(info.Addrs, a)
			}
		}
		if len(info.Addrs) > 0 {
			out = append(out, info)
		}
	}
	return out
}

// save replaces the file atomically if the list has changed.
func (g *goodPeers) save() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.path == "" || !g.dirty {
		return nil
	}
	raw, err := json.MarshalIndent(goodPeersFile{Version: goodPeersVersion, Peers: g.peers, Checked: true, Earlier: g.earlier}, "", "  ")
	if err != nil {
		return fmt.Errorf("remembered peers: %w", err)
	}
	if err := statefile.Write(g.path, raw); err != nil {
		return fmt.Errorf("remembered peers: %w", err)
	}
	g.dirty = false
	return nil
}
