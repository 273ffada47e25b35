package invite

import (
	"cmp"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

// ParseAddress reads a multiaddr, HOST[:PORT] for TCP, or a ws, wss, http or https URL.
func ParseAddress(text string) (ma.Multiaddr, error) {
	multi := text
	if !strings.HasPrefix(text, "/") {
		multi = urlToMultiaddr(text)
	}
	a, err := ma.NewMultiaddr(multi)
	if a, _ = peer.SplitAddr(a); err != nil || !direct(a) {
		return nil, fmt.Errorf("cannot dial %.200q; use HOST:PORT, wss://HOST without a path, or a multiaddr such as /dns4/HOST/tcp/4747", text)
	}
	return a, nil
}

func urlToMultiaddr(text string) string {
	if !strings.Contains(text, "://") {
		text = "tcp://" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.User != nil || u.RequestURI() != "/" {
		return ""
	}
	family := "dns"
	if ip, err := netip.ParseAddr(u.Hostname()); err == nil && ip.Is4() {
		family = "ip4"
	} else if err == nil {
		family = "ip6"
	}
	host := "/" + family + "/" + u.Hostname() + "/tcp/"
	switch u.Scheme {
	case "tcp":
		return host + cmp.Or(u.Port(), "4747")
	case "ws", "http":
		return host + cmp.Or(u.Port(), "80") + "/ws"
	case "wss", "https":
		return host + cmp.Or(u.Port(), "443") + "/tls/ws"
	}
	return ""
}

// direct reports whether a non-member can dial an address; relays serve members only.
func direct(a ma.Multiaddr) bool {
	return len(a) >= 2 && !manet.IsIPUnspecified(a) && !slices.ContainsFunc(a, func(c ma.Component) bool { return c.Code() == ma.P_CIRCUIT })
}

// Advertised picks a host's addresses for a token or for DNS: public ones first, and loopback only if
// there is nothing else.
func Advertised(addrs []ma.Multiaddr) []ma.Multiaddr {
	var public, private, loopback []ma.Multiaddr
	for _, a := range addrs {
		switch {
		case !direct(a):
		case manet.IsPublicAddr(a):
			public = append(public, a)
		case manet.IsIPLoopback(a):
			loopback = append(loopback, a)
		default:
			private = append(private, a)
		}
	}
	if addrs = slices.Concat(public, private); len(addrs) == 0 {
		addrs = loopback
	}
	return addrs[:min(len(addrs), maxAddresses)]
}

// AnyPublic reports whether one of the multiaddrs could be reachable from the internet.
func AnyPublic(addresses []string) bool {
	return slices.ContainsFunc(addresses, func(text string) bool {
		a, err := ma.NewMultiaddr(text)
		return err == nil && manet.IsPublicAddr(a)
	})
}

// AnyRandomPort reports whether a listen address has port 0, which is chosen at each start.
func AnyRandomPort(listen []string) bool {
	return slices.ContainsFunc(listen, func(text string) bool {
		return strings.Contains(text+"/", "/tcp/0/") || strings.Contains(text+"/", "/udp/0/")
	})
}
