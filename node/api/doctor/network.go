package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/p2p"
	"github.com/karasu-project/karasu/store/commons"
)

// recentRejection is how long a rejected peer is reported after its last attempt.
const recentRejection = 10 * time.Minute

func (c *checks) network(d p2p.Diagnosis, cfg config.Config) {
	if cfg.Isolated() {
		c.skip("network", "this personal home has no peers; karasu join adds some")
		c.api(cfg.API)
		return
	}
	if d.Position.Withdrawn {
		c.skip("network", "this home has left its network and exchanges with nobody; karasu join adds peers")
		c.api(cfg.API)
		return
	}
	c.position(d.Position)
	if d.Position.Alone && len(d.Listening)+len(d.Peers) == 0 {
		c.skip("network", "this home has no peers and opens no port; karasu invite or karasu join adds some")
		c.api(cfg.API)
		return
	}
	c.listening(d)
	c.reachable(d)
	c.circle(d, cfg)
	c.relays(d, cfg)
	c.names(d)
	c.bootstrap(d, cfg)
	c.peers(d, cfg)
	c.topics(d)
	c.dht(d)
	c.clocks(d)
	c.api(cfg.API)
}

func count(peers []p2p.PeerInfo, match func(p2p.PeerInfo) bool) (n int) {
	for _, p := range peers {
		if match(p) {
			n++
		}
	}
	return n
}

func connected(p p2p.PeerInfo) bool  { return p.Connected }
func rejects(p p2p.PeerInfo) bool    { return p.LastError == p2p.ErrRejected.Error() }
func reserved(r p2p.RelayState) bool { return r.Reserved }

func (c *checks) listening(d p2p.Diagnosis) {
	if len(d.Listening) == 0 {
		c.skip("listening", "disabled; peers reach this node through relays only")
		return
	}
	text := make([]string, len(d.Listening))
	for i, a := range d.Listening {
		text[i] = a.String()
	}
	c.ok("listening", "on %s", strings.Join(text, ", "))
}

func (c *checks) reachable(d p2p.Diagnosis) {
	const name = "reachable"
	switch inbound := count(d.Peers, func(p p2p.PeerInfo) bool { return p.Inbound }); {
	case inbound > 0:
		c.ok(name, "inbound connections from %s", english.Plural(inbound, "peer", "peers"))
	case d.Role == p2p.Hub && len(d.TurnedAway) > 0:
		c.ok(name, "connections arrive, but only from non-members")
	case d.Role == p2p.Hub:
		c.warn(name, "if peers are running, open the port in the firewall and set network.announce to the public address", "this hub has no inbound connection")
	case d.Reachability == network.ReachabilityPublic:
		c.ok(name, "confirmed by peers")
	case slices.ContainsFunc(d.Relays, reserved):
		c.ok(name, "through a relay")
	case d.Reachability == network.ReachabilityPrivate:
		c.warn(name, "open the port in the firewall and set network.announce, or add a hub to network.bootstrap",
			"peers cannot dial this node; records are exchanged over outbound connections only")
	default:
		c.skip(name, "unknown: no inbound connection, and peers test public addresses only")
	}
}

func (c *checks) circle(d p2p.Diagnosis, cfg config.Config) {
	var rejected []string
	for _, t := range d.TurnedAway {
		if time.Since(t.Last) < recentRejection {
			rejected = append(rejected, t.ID.String())
		}
	}
	switch peers := english.Plural(len(rejected), "peer", "peers"); {
	case len(rejected) == 0:
	case len(cfg.Network.Allow) > 0:
		c.warn("allowlist", "to accept a peer, add its id to network.allow, and to the circle if there is one", "rejected %s: %s", peers, some(rejected))
	default:
		c.warn("circle", "to accept a peer, an admin runs karasu members add ID or karasu invite NAME",
			"rejected %s outside circle %s: %s", peers, cfg.Circle.Name, some(rejected))
	}
}

// dialAdvice says what to do about a configured peer that is not connected.
func dialAdvice(d p2p.Diagnosis, id peer.ID, cfg config.Config, setting string) string {
	var p p2p.PeerInfo
	if i := slices.IndexFunc(d.Peers, func(p p2p.PeerInfo) bool { return p.ID == id }); i >= 0 {
		p = d.Peers[i]
	}
	switch {
	case rejects(p) && cfg.Circle.Name != "":
		return fmt.Sprintf("the peer does not list this host as a member of circle %s (not yet added, or removed); ask an admin to run karasu invite", cfg.Circle.Name)
	case rejects(p):
		return "the peer has a circle or an allowlist; ask its admin to run karasu invite"
	case p.LastError == p2p.ErrNotAllowed.Error():
		return "this node rejects that peer; see karasu members list and network.allow"
	case p.LastError == p2p.ErrNoGreeting.Error():
		return "ask its operator to upgrade it"
	case p.LastError == p2p.ErrOtherNetwork.Error():
		return "replace it in " + setting + " with a hub of your network"
	case strings.Contains(p.LastError, "peer id mismatch") && cfg.Circle.Name != "":
		return "another key answers at that address; if the founder has lost its key, ask for a new invitation, and karasu join names the circle.admins to set; " +
			"otherwise correct the peer id in " + setting
	case strings.Contains(p.LastError, "x509:"):
		return "check the peer's certificate; for a private CA or a proxy that inspects TLS, set SSL_CERT_FILE"
	case strings.Contains(p.LastError, "bad handshake"):
		return "a web server answered without a WebSocket; check that the peer is running and its reverse proxy forwards upgrades"
	case strings.Contains(p.LastError, "peer id mismatch"):
		return "another node answers at that address; correct the peer id in " + setting
	case strings.Contains(p.LastError, "negotiate security"):
		return "check that the address is a Karasu node and that both sides have the same circle.psk_file, or none"
	}
	return cmp.Or(p2p.ProxyAdvice(p.Addrs), "check the address in "+setting+", that the peer is running, and firewalls; a proxy needs HTTPS_PROXY and a WebSocket address")
}

func (c *checks) relays(d p2p.Diagnosis, cfg config.Config) {
	const name = "relay"
	if d.Role == p2p.Hub {
		c.ok(name, "this hub relays for others")
		return
	}
	automatic := len(cfg.Network.Relays) == 0
	if automatic && !slices.ContainsFunc(d.Relays, func(r p2p.RelayState) bool { return r.Connected }) {
		c.skip(name, "no hub is connected")
	}
	for _, r := range d.Relays {
		switch {
		case r.Connected && r.Reserved:
			c.ok(name, "reachable through %s", r.ID)
		case r.Connected && r.LastError == "":
			c.warn(name, "try again in a moment", "%s is connected but has not responded yet", r.ID)
		case r.Connected && strings.Contains(r.LastError, "expiration date in the past"):
			c.warn(name, "synchronise the clocks of this machine and the hub (NTP)", "the reservation of %s has expired by this machine's clock", r.ID)
		case r.Connected && automatic:
			c.warn(name, "the hub may be full; add another to network.bootstrap", "%s does not relay%s", r.ID, because(r.LastError))
		case r.Connected:
			c.fail(name, `it needs network.role = "hub" and a free reservation`, "%s does not relay%s", r.ID, because(r.LastError))
		case !automatic:
			c.fail(name, dialAdvice(d, r.ID, cfg, "network.relays"), "%s is not connected%s", r.ID, because(r.LastError))
		}
	}
}

func (c *checks) bootstrap(d p2p.Diagnosis, cfg config.Config) {
	const name = "bootstrap"
	if count(d.Peers, func(p p2p.PeerInfo) bool { return p.Bootstrap })+len(d.Names) == 0 {
		c.skip(name, "no peer is configured")
	}
	for _, p := range d.Peers {
		switch {
		case !p.Bootstrap:
		case p.Connected:
			c.ok(name, "%s is connected", p.ID)
		case cfg.Circle.Name != "" && !rejects(p) && circleCarriesOn(d):
			c.warn(name, "the circle runs without it; if it has retired, remove it from network.bootstrap", "%s is not connected%s", p.ID, because(p.LastError))
		case hasStandIn(d, p.ID):
			c.warn(name, "another hub of its community is connected; tell the community if this lasts", "%s is not connected%s", p.ID, because(p.LastError))
		default:
			c.fail(name, dialAdvice(d, p.ID, cfg, "network.bootstrap"), "%s is not connected%s", p.ID, because(p.LastError))
		}
	}
}

// circleCarriesOn reports that the node is connected to a hub, or is a hub with members.
func circleCarriesOn(d p2p.Diagnosis) bool {
	return count(d.Peers, func(p p2p.PeerInfo) bool { return p.Hub || p.Connected && d.Role == p2p.Hub }) > 0
}

func (c *checks) peers(d p2p.Diagnosis, cfg config.Config) {
	switch n, relayed := count(d.Peers, connected), count(d.Peers, func(p p2p.PeerInfo) bool { return p.Relayed }); {
	case n > 0 && relayed > 0:
		c.ok("peers", "%d connected, %d of them through relays only", n, relayed)
	case n > 0:
		c.ok("peers", "%d connected", n)
	case len(cfg.Network.Bootstrap)+len(cfg.Network.Relays)+len(d.TurnedAway) > 0:
		c.warn("peers", "", "none connected; see the checks above")
	default:
		c.warn("peers", "peers are optional; add some with karasu invite, karasu join or network.bootstrap", "none connected")
	}
}

func (c *checks) topics(d p2p.Diagnosis) {
	const name = "topics"
	advice := topicAdvice(d)
	delete(d.TopicPeers, commons.ControlTopic().String())
	var alone []string
	for t, n := range d.TopicPeers {
		if n == 0 {
			alone = append(alone, strings.TrimPrefix(t, "/karasu/1/"))
		}
	}
	slices.Sort(alone)
	switch {
	case len(d.TopicPeers) == 0:
		c.skip(name, "none subscribed yet: there are no records")
	case len(alone) > 0:
		c.warn(name, advice, "%d of %d have no connected peer: %s", len(alone), len(d.TopicPeers), some(alone))
	default:
		c.ok(name, "%s, each with %s or more", english.Plural(len(d.TopicPeers), "topic", "topics"),
			english.Plural(slices.Min(slices.Collect(maps.Values(d.TopicPeers))), "peer", "peers"))
	}
}

func topicAdvice(d p2p.Diagnosis) string {
	const cause = "connected peers do not subscribe to them (network.subscribe); "
	controlPeers, joined := d.TopicPeers[commons.ControlTopic().String()]
	switch {
	case count(d.Peers, connected) == 0:
		return ""
	case joined && controlPeers == 0: // every node subscribes to it
		return "connected peers send no gossip at all; if a copy of this home runs elsewhere, stop it and restart this daemon"
	case d.DHTPeers == 0 && d.Role != p2p.Hub:
		return cause + "to find other peers, set network.dht = true here and on the hub"
	case d.Reachability != network.ReachabilityPublic && !slices.ContainsFunc(d.Relays, reserved):
		return cause + `peers behind NAT need a relay: a bootstrap peer with network.role = "hub"`
	}
	return cause + "karasu topics --all lists who does"
}

func (c *checks) dht(d p2p.Diagnosis) {
	switch {
	case !d.DHT:
		c.skip("dht", "disabled")
	case d.Position.Several:
		c.skip("dht", "not used in several networks")
	case d.DHTPeers > 0:
		c.ok("dht", "%s in the routing table", english.Plural(d.DHTPeers, "node", "nodes"))
	case count(d.Peers, connected) == 0:
		c.skip("dht", "no peer is connected")
	case d.Role == p2p.Hub:
		c.ok("dht", "this hub is its only reachable node")
	default:
		c.warn("dht", "it needs one reachable peer with network.dht = true", "the routing table is empty")
	}
}

func (c *checks) api(cfg config.APIConfig) {
	if cfg.KeepsPlainHTTP && cfg.TLSCert == "" {
		c.warn("api", "set api.plain_http to true if a proxy provides TLS, or to false and switch its clients to https",
			"%s keeps serving plain HTTP for its clients, although config.toml does not say so", cfg.TCP)
	}
}
