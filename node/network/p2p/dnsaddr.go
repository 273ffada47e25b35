package p2p

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
	madns "github.com/multiformats/go-multiaddr-dns"
	manet "github.com/multiformats/go-multiaddr/net"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// ErrNoHubs means that DNS answered the lookup of a community name, but listed no hub.
var ErrNoHubs = errors.New("no hub is listed in DNS")

// ErrPartial means that a community name lists hubs, but that the lookup of a name nested in it failed.
var ErrPartial = errors.New("some hubs could not be looked up")

// Limits on the work that the DNS records of one name can cause.
const (
	resolveTimeout = 15 * time.Second
	// nestedTimeout keeps one silent name server from using up resolveTimeout.
	nestedTimeout = 6 * time.Second
	// maxLookups limits the DNS lookups for one name. It allows one lookup of the name itself, plus one
	// nested /dnsaddr lookup per hub.
	maxLookups      = 1 + maxHubs
	maxHubs         = 16
	maxHubAddresses = 8
	maxHostName     = 253
)

// hostName matches a DNS name of at least two labels whose last label begins with a letter. These rules
// keep a mistyped word or an IP address from being treated as a name.
var hostName = lazyregexp.New(`^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z]([a-z0-9-]{0,61}[a-z0-9])?$`)

// ParseName parses a community name, which is a DNS name that lists hubs. It accepts the forms
// karasu.example.org and /dnsaddr/karasu.example.org, and returns the host name in lower case.
func ParseName(text string) (name string, ok bool) {
	name = strings.ToLower(strings.TrimSuffix(strings.TrimPrefix(text, "/dnsaddr/"), "."))
	return name, len(name) <= maxHostName && hostName.MatchString(name)
}

// ResolveName returns the hubs listed in the TXT records of _dnsaddr.NAME, sorted by id. It follows nested
// /dnsaddr entries, as libp2p's dnsaddr convention allows. If resolver is nil, the system's resolver is
// used. The error wraps [ErrNoHubs] if there are no usable records. If it wraps [ErrPartial], the hubs
// that did resolve are returned with it, and a missing hub has not necessarily been removed.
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
	var failed error
	names := []ma.Multiaddr{start}
	for i := 0; i < min(len(names), maxLookups); i++ {
		timeout := nestedTimeout
		if i == 0 {
			timeout = resolveTimeout
		}
		lookup, stop := context.WithTimeout(ctx, timeout)
		addrs, err := dns.Resolve(lookup, names[i])
		stop()
		var failure *net.DNSError
		if errors.As(err, &failure) && failure.IsNotFound {
			continue
		}
		if err != nil {
			failed = cmp.Or(failed, err)
			continue
		}
		slices.SortFunc(addrs, ma.Multiaddr.Compare) // DNS servers vary the order of records
		for _, a := range addrs {
			if !hasProtocol(a[:min(len(a), 1)], ma.P_DNSADDR) {
				found = append(found, a)
			} else if !slices.ContainsFunc(names, a.Equal) {
				names = append(names, a)
			}
		}
	}
	hubs := hubsAmong(found)
	switch {
	case failed != nil && len(hubs) > 0:
		return hubs, fmt.Errorf("%s: %w: %w", name, ErrPartial, failed)
	case failed != nil:
		return nil, fmt.Errorf("cannot resolve %s: %w", name, failed)
	case len(hubs) == 0:
		return nil, fmt.Errorf("%w: _dnsaddr.%s has no TXT record of the form dnsaddr=/.../p2p/ID", ErrNoHubs, name)
	}
	return hubs, nil
}

// withEarlier completes a partial answer with hubs that were found earlier, up to maxHubs. The result is
// sorted by id.
func withEarlier(partial, earlier []peer.AddrInfo) []peer.AddrInfo {
	hubs := slices.Clone(partial)
	for _, hub := range earlier {
		listed := slices.Contains(peer.AddrInfosToIDs(partial), hub.ID)
		if !listed && len(hubs) < maxHubs {
			hubs = append(hubs, hub)
		}
	}
	slices.SortFunc(hubs, func(a, b peer.AddrInfo) int { return cmp.Compare(a.ID, b.ID) })
	return hubs
}

// rootedResolver appends a dot to each name that it looks up. Without the dot, the system resolver would
// retry an unknown name under its search domains.
type rootedResolver struct{ *net.Resolver }

// LookupTXT implements madns.BasicResolver.
func (r rootedResolver) LookupTXT(ctx context.Context, name string) ([]string, error) {
	return r.Resolver.LookupTXT(ctx, strings.TrimSuffix(name, ".")+".")
}

// hubsAmong groups addresses by peer id. It skips addresses that cannot be dialled directly, such as relay
// addresses.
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
