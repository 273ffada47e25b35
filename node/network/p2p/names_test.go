package p2p

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/miekg/dns"
)

// zone is a test DNS server on loopback. The embedded resolver sends all queries to that server.
type zone struct {
	*net.Resolver

	mu      sync.Mutex
	records map[string][]string
	broken  bool
	// brokenName is a name whose lookup fails even if the others work.
	brokenName string
}

func newZone(t *testing.T) *zone {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	z := &zone{records: map[string][]string{}}
	z.Resolver = &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", listener.Addr().String())
	}}
	started := make(chan struct{})
	server := &dns.Server{Listener: listener, Handler: z, NotifyStartedFunc: func() { close(started) }}
	go func() { _ = server.ActivateAndServe() }()
	<-started
	t.Cleanup(func() { _ = server.Shutdown() })
	return z
}

func (z *zone) ServeDNS(w dns.ResponseWriter, query *dns.Msg) {
	z.mu.Lock()
	defer z.mu.Unlock()
	name := query.Question[0].Name
	reply := new(dns.Msg).SetReply(query)
	reply.Authoritative = true
	for _, text := range z.records[name] {
		reply.Answer = append(reply.Answer, &dns.TXT{Hdr: dns.RR_Header{Name: name, Rrtype: dns.TypeTXT, Class: dns.ClassINET}, Txt: []string{text}})
	}
	if z.broken || name == "_dnsaddr."+z.brokenName+"." {
		reply.Rcode, reply.Answer = dns.RcodeServerFailure, nil
	} else if len(reply.Answer) == 0 {
		reply.Rcode = dns.RcodeNameError
	}
	_ = w.WriteMsg(reply)
}

// list replaces the dnsaddr TXT records of a name with the given addresses.
func (z *zone) list(name string, addresses ...string) {
	z.mu.Lock()
	defer z.mu.Unlock()
	records := []string{"v=spf1 -all"}
	for _, a := range addresses {
		records = append(records, "dnsaddr="+a)
	}
	z.records["_dnsaddr."+name+"."] = records
}

func (z *zone) fail(broken bool) {
	z.mu.Lock()
	defer z.mu.Unlock()
	z.broken = broken
}

func (z *zone) failOnly(name string) {
	z.mu.Lock()
	defer z.mu.Unlock()
	z.brokenName = name
}

func TestParseName(t *testing.T) {
	for text, want := range map[string]string{
		"karasu.example.org": "karasu.example.org", "/dnsaddr/Karasu.Example.org.": "karasu.example.org", "xn--bcher-kva.test": "xn--bcher-kva.test",
		"": "", "localhost": "", "10.0.0.1": "", "example.org:4747": "", "https://example.org": "", "a..org": "", "-a.org": "",
		"/dnsaddr/example.org/p2p/12D3KooW": "", "/dns4/example.org": "", strings.Repeat("a.", 130) + "org": "",
	} {
		if got, ok := ParseName(text); ok != (want != "") || ok && got != want {
			t.Errorf("%q: got %q, %t; want %q", text, got, ok, want)
		}
	}
}

func TestResolveName(t *testing.T) {
	z := newZone(t)
	a, b := idOf(t, newKey(t)).String(), idOf(t, newKey(t)).String()
	z.list("community.test",
		"/ip4/127.0.0.1/tcp/1/p2p/"+a, "/ip4/127.0.0.1/tcp/1/p2p/"+a, "/dns/hub.test/tcp/443/tls/ws/p2p/"+a,
		"/dnsaddr/partner.test", "/dnsaddr/gone.test",
		"nonsense", "/ip4/127.0.0.1/tcp/2", "/p2p/"+b, "/ip4/0.0.0.0/tcp/3/p2p/"+b, "/ip4/127.0.0.1/tcp/1/p2p/"+a+"/p2p-circuit/p2p/"+b)
	z.list("partner.test", "/ip4/127.0.0.1/tcp/4/p2p/"+b, "/dnsaddr/community.test")
	hubs, err := ResolveName(t.Context(), z.Resolver, "community.test")
	got := map[string]string{}
	for _, hub := range hubs {
		got[hub.ID.String()] = fmt.Sprint(hub.Addrs)
	}
	if err != nil || len(got) != 2 || got[a] != "[/ip4/127.0.0.1/tcp/1 /dns/hub.test/tcp/443/tls/ws]" || got[b] != "[/ip4/127.0.0.1/tcp/4]" {
		t.Errorf("got %v (%v)", got, err)
	}

	var many []string
	for port := range 2 * maxHubs {
		many = append(many, fmt.Sprintf("/ip4/127.0.0.1/tcp/%d/p2p/%s", port+1, idOf(t, newKey(t))))
	}
	z.list("many.test", many...)
	if hubs, err := ResolveName(t.Context(), z.Resolver, "many.test"); err != nil || len(hubs) != maxHubs {
		t.Errorf("got %d hubs (%v), want the maximum of %d", len(hubs), err, maxHubs)
	}
	if _, err := ResolveName(t.Context(), z.Resolver, "gone.test"); !errors.Is(err, ErrNoHubs) {
		t.Errorf("unknown name: error %v, want %v", err, ErrNoHubs)
	}
	z.fail(true)
	if _, err := ResolveName(t.Context(), z.Resolver, "community.test"); err == nil || errors.Is(err, ErrNoHubs) {
		t.Errorf("failing server: error %v", err)
	}
}

func TestHubsAreFollowedAndRemembered(t *testing.T) {
	z, file := newZone(t), HubFile(filepath.Join(t.TempDir(), "hubs.json"))
	asHub := func(c *Config) { c.Role = Hub }
	member := func(c *Config) { c.Bootstrap, c.Resolver, c.Hubs = []string{"community.test"}, z.Resolver, file }
	state := func(n *Network) NameState { return n.names.all()[0] }
	first, second := start(t, newKey(t), asHub), start(t, newKey(t), asHub)
	z.list("community.test", first.Addrs()[0].String())
	n := start(t, newKey(t), member)
	eventually(t, "the hub relays", func() bool { return len(n.reserved.circuits()) > 0 })
	if s := state(n); s.Change.String() != "" || s.LastError != "" {
		t.Errorf("first lookup: %+v", s)
	}

	z.list("community.test", second.Addrs()[0].String())
	want := HubChange{Added: []peer.ID{second.ID()}, Removed: []peer.ID{first.ID()}}.String()
	eventually(t, "the new hub replaces the old one", func() bool {
		circuits := fmt.Sprint(n.reserved.circuits())
		return state(n).Change.String() == want && strings.Contains(circuits, second.ID().String()) && !strings.Contains(circuits, first.ID().String())
	})
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}

	z.fail(true)
	n = start(t, newKey(t), member)
	eventually(t, "the remembered hub is dialled without DNS", func() bool { return connected(n, second) && state(n).LastError != "" })
	if got := state(n).Change.String(); got != want {
		t.Errorf("after a restart the change is %q, want %q", got, want)
	}
	z.fail(false)
	n.Reset()
	eventually(t, "a reset accepts the change", func() bool { return state(n).LastError == "" && state(n).Change.String() == "" })
}

func TestPartnersBrokenDNSLosesNoHub(t *testing.T) {
	z := newZone(t)
	member := func(c *Config) { c.Bootstrap, c.Resolver = []string{"community.test"}, z.Resolver }
	own, partners, added := start(t, newKey(t), nil), start(t, newKey(t), nil), start(t, newKey(t), nil)
	z.list("community.test", own.Addrs()[0].String(), "/dnsaddr/partner.test")
	z.list("partner.test", partners.Addrs()[0].String())
	old := start(t, newKey(t), member)
	eventually(t, "both hubs are dialled", func() bool { return connected(old, own) && connected(old, partners) })

	z.failOnly("partner.test")
	if hubs, err := ResolveName(t.Context(), z.Resolver, "community.test"); len(hubs) != 1 || err == nil {
		t.Fatalf("resolved %v with error %v, want one hub and an error", hubs, err)
	}
	newcomer := start(t, newKey(t), member)
	eventually(t, "a newcomer reaches the community's own hub", func() bool { return connected(newcomer, own) })
	z.list("community.test", own.Addrs()[0].String(), added.Addrs()[0].String(), "/dnsaddr/partner.test")
	eventually(t, "a member follows a change", func() bool { return connected(old, added) })
	if state := old.names.all()[0]; len(state.Hubs) != 3 || !strings.Contains(state.LastError, "partner.test") {
		t.Errorf("the member knows %d hubs and reports %q, want 3 and the partner's name", len(state.Hubs), state.LastError)
	}
}

func TestDamagedHubFileIsReported(t *testing.T) {
	z, path := newZone(t), filepath.Join(t.TempDir(), "hubs.json")
	if err := os.WriteFile(path, []byte("null"), 0o600); err != nil {
		t.Fatal(err)
	}
	hub := start(t, newKey(t), nil)
	z.list("community.test", hub.Addrs()[0].String())
	n := start(t, newKey(t), func(c *Config) {
		c.Bootstrap, c.Resolver, c.Hubs = []string{"community.test"}, z.Resolver, HubFile(path)
	})
	eventually(t, "the hub is dialled", func() bool { return connected(n, hub) })
	if got := n.names.all()[0].LastError; !strings.Contains(got, "karasu peers reset") {
		t.Errorf("the error is %q", got)
	}
}

func TestAskOverview(t *testing.T) {
	hub := start(t, newKey(t), nil)
	ask := func() ([]byte, error) {
		return AskOverview(t.Context(), nil, peer.AddrInfo{ID: hub.ID(), Addrs: hub.Host().Addrs()})
	}
	if _, err := ask(); !errors.Is(err, ErrNoOverview) {
		t.Errorf("without an overview: error %v, want %v", err, ErrNoOverview)
	}
	for size, fits := range map[int]bool{0: true, maxOverview: true, maxOverview + 1: false} {
		sent := slices.Repeat([]byte{'x'}, size)
		hub.ServeOverview(func() ([]byte, error) { return sent, nil })
		if got, err := ask(); fits != (err == nil) || fits && !slices.Equal(got, sent) {
			t.Errorf("%d bytes: got %d (%v)", size, len(got), err)
		}
	}
}
