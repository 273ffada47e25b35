package p2p

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
	madns "github.com/multiformats/go-multiaddr-dns"
	manet "github.com/multiformats/go-multiaddr/net"
)

// ErrNoHubs means that DNS answered, but lists no hub for a community's name.
var ErrNoHubs = errors.New("no hub is listed in DNS")

// Limits on the work that the DNS records of one name can cause.
const (
	resolveTimeout = 15 * time.Second
	// maxLookups allows a name that refers to one further name for each hub.
	maxLookups      = 1 + maxHubs
	maxHubs         = 16
	maxHubAddresses = 8
	maxHostName     = 253
)

// hostName requires two labels, the last beginning with a letter, so that
// neither a typo nor an IP address is mistaken for a name.
var hostName = regexp.MustCompile(`^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z]([a-z0-9-]{0,61}[a-z0-9])?$`)

// ParseName reads a community's name: karasu.example.org or /dnsaddr/karasu.example.org. It returns
// the host name in lower case.
func ParseName(text string) (name string, ok bool) {
	name = strings.ToLower(strings.TrimSuffix(strings.TrimPrefix(text, "/dnsaddr/"), "."))
	return name, len(name) <= maxHostName && hostName.MatchString(name)
}

// ResolveName returns the hubs that the TXT records of _dnsaddr.NAME list, sorted by id. It follows
// references to further names, as libp2p's dnsaddr convention allows. A nil resolver is the
// system's. The error wraps [ErrNoHubs] if there are no usable records.
func ResolveName(ctx context.Context, resolver *net.Resolver, name string) ([]peer.AddrInfo, error) {
	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()
	dns, err := madns.NewResolver(madns.WithDefaultResolver(rootedResolver{cmp.Or(resolver, net.DefaultResolver)}))
	if err != nil {
		return nil, err
	}
	start, err := ma.NewMultiaddr("/dnsaddr/" + name)
	if err != nil {
		return nil, fmt.Errorf("%w: %q is not a host name", ErrConfig, name)
	}
	var found []ma.Multiaddr
	names := []ma.Multiaddr{start}
	for i := 0; i < min(len(names), maxLookups); i++ {
		addrs, err := dns.Resolve(ctx, names[i])
		var failure *net.DNSError
		if errors.As(err, &failure) && failure.IsNotFound {
			continue
		}
		// A partial answer would look as if hubs had been removed.
		if err != nil {
			return nil, fmt.Errorf("cannot resolve %s: %w", name, err)
		}
		slices.SortFunc(addrs, ma.Multiaddr.Compare) // servers rotate their records
		for _, a := range addrs {
			if !hasProtocol(a[:min(len(a), 1)], ma.P_DNSADDR) {
				found = append(found, a)
			} else if !slices.ContainsFunc(names, a.Equal) {
				names = append(names, a)
			}
		}
	}
	hubs := hubsAmong(found)
	if len(hubs) == 0 {
		return nil, fmt.Errorf("%w: _dnsaddr.%s has no TXT record of the form dnsaddr=/.../p2p/ID", ErrNoHubs, name)
	}
	return hubs, nil
}

// rootedResolver keeps the system from appending its search domains to a name that does not exist.
type rootedResolver struct{ *net.Resolver }

// LookupTXT implements madns.BasicResolver.
func (r rootedResolver) LookupTXT(ctx context.Context, name string) ([]string, error) {
	return r.Resolver.LookupTXT(ctx, strings.TrimSuffix(name, ".")+".")
}

// hubsAmong groups the directly diallable addresses by peer.
func hubsAmong(addrs []ma.Multiaddr) []peer.AddrInfo {
	var hubs []peer.AddrInfo
	for _, full := range addrs {
		a, id := peer.SplitAddr(full)
		if id == "" || len(a) == 0 || isCircuit(a) || manet.IsIPUnspecified(a) {
			continue
		}
		at, known := slices.BinarySearchFunc(hubs, id, func(h peer.AddrInfo, id peer.ID) int { return cmp.Compare(h.ID, id) })
		if !known {
			hubs = slices.Insert(hubs, at, peer.AddrInfo{ID: id})
		}
		if hub := &hubs[at]; len(hub.Addrs) < maxHubAddresses && !slices.ContainsFunc(hub.Addrs, a.Equal) {
			hub.Addrs = append(hub.Addrs, a)
		}
	}
	return hubs[:min(len(hubs), maxHubs)]
}
