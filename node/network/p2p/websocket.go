package p2p

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"sync"

	gorilla "github.com/gorilla/websocket"
	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/transport"
	"github.com/libp2p/go-libp2p/p2p/transport/websocket"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
	"golang.org/x/net/http/httpproxy"
)

// installProxy makes WebSocket dials choose their proxy with proxyFor. Without it, dials to /ws addresses
// would ignore HTTPS_PROXY, even though they are tunnelled with CONNECT just like HTTPS. It changes the
// process-wide default dialer of gorilla/websocket, because go-libp2p offers no other hook.
// Plain TCP and QUIC connections never use a proxy.
var installProxy = sync.OnceFunc(func() {
	gorilla.DefaultDialer.Proxy = func(r *http.Request) (*url.URL, error) { return proxyFor(r.URL.Host) }
})

// proxyFor returns the proxy for connecting to hostPort: HTTPS_PROXY if it is set, or else HTTP_PROXY. It
// returns nil if NO_PROXY excludes the host.
func proxyFor(hostPort string) (*url.URL, error) {
	env := httpproxy.FromEnvironment()
	if env.HTTPSProxy == "" {
		env.HTTPSProxy = env.HTTPProxy
	}
	return env.ProxyFunc()(&url.URL{Scheme: "https", Host: hostPort})
}

// proxyOf returns the host and port of the proxy that the environment selects for the address a, or "" if
// there is none.
func proxyOf(a ma.Multiaddr) string {
	_, hostPort, err := manet.DialArgs(a[:min(len(a), 2)])
	if err != nil {
		return ""
	}
	if proxy, err := proxyFor(hostPort); err == nil && proxy != nil {
		return proxy.Host // the Host field excludes any credentials in the proxy URL
	}
	return ""
}

// ProxyAdvice returns a hint about proxy settings to show after dialling addrs has failed. It returns ""
// if proxy settings are not relevant.
func ProxyAdvice(addrs []ma.Multiaddr) string {
	proxied := func(a ma.Multiaddr) bool { return proxyOf(a) != "" }
	ws := slices.DeleteFunc(slices.Clone(addrs), func(a ma.Multiaddr) bool { return !hasProtocol(a, ma.P_WS, ma.P_WSS) })
	switch {
	case slices.ContainsFunc(ws, proxied):
		return "check that the proxy allows CONNECT to this host and port, or add the host to NO_PROXY"
	case len(ws) > 0:
		return "check that the peer is running; if this network requires a proxy, set HTTPS_PROXY"
	case slices.ContainsFunc(addrs, proxied):
		return "a proxy is set, but only WebSocket addresses use it; ask the peer for one, such as /dns4/HOST/tcp/443/tls/ws"
	}
	return ""
}

func hasProtocol(a ma.Multiaddr, codes ...int) bool {
	return slices.ContainsFunc(a, func(c ma.Component) bool { return slices.Contains(codes, c.Code()) })
}

// webSocket wraps go-libp2p's WebSocket transport so that it works in networks that can reach the internet
// only through a proxy.
type webSocket struct{ *websocket.WebsocketTransport }

func webSocketOption(server *tls.Config) libp2p.Option {
	installProxy()
	return libp2p.Transport(func(u transport.Upgrader, resources network.ResourceManager) (*webSocket, error) {
		t, err := websocket.New(u, resources, nil, websocket.WithTLSConfig(server))
		return &webSocket{t}, err
	})
}

// SkipResolve tells libp2p to pass host names to this transport unresolved. In some networks only the
// proxy can resolve them. NO_PROXY rules and reverse proxies also need the name rather than an IP address.
func (*webSocket) SkipResolve(context.Context, ma.Multiaddr) bool { return true }

// Dial connects to a peer. If a proxy is used, a dial error names the proxy, and the connection reports
// the peer's address rather than the proxy's address.
func (t *webSocket) Dial(ctx context.Context, a ma.Multiaddr, p peer.ID) (transport.CapableConn, error) {
	conn, err := t.WebsocketTransport.Dial(ctx, a, p)
	switch proxy := proxyOf(a); {
	case proxy == "":
		return conn, err
	case err != nil:
		return nil, fmt.Errorf("via proxy %s: %s", proxy, cause(err))
	}
	return proxiedConn{conn, a}, nil
}

type proxiedConn struct {
	transport.CapableConn
	remote ma.Multiaddr
}

func (c proxiedConn) RemoteMultiaddr() ma.Multiaddr { return c.remote }
