package p2p

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	ma "github.com/multiformats/go-multiaddr"
)

func TestWebSocket(t *testing.T) {
	for _, psk := range [][]byte{nil, make([]byte, 32)} {
		hub := start(t, newKey(t), func(c *Config) { c.PSK, c.Listen = psk, []string{"/ip4/127.0.0.1/tcp/0", "/ip4/127.0.0.1/tcp/0/ws"} })
		leaf := start(t, newKey(t), func(c *Config) { c.PSK, c.Listen, c.DialOnly = psk, nil, true })
		if err := leaf.Connect(t.Context(), addrOf(hub, "/ws/")); err != nil {
			t.Fatal(err)
		}
		if addrs := leaf.Peers()[0].Addrs; !hasProtocol(addrs[0], ma.P_WS) {
			t.Errorf("the connection's address is not first: %v", addrs)
		}
	}
}

func TestProxySettings(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodConnect || r.Host != "hub.invalid:443" || r.Header.Get("Proxy-Authorization") == "" {
			t.Errorf("proxy received %s %s %v", r.Method, r.Host, r.Header)
		}
		w.WriteHeader(http.StatusForbidden)
	}))
	defer proxy.Close()
	at := proxy.Listener.Addr().String()
	for name, value := range map[string]string{"HTTPS_PROXY": "http://user:secret@" + at, "NO_PROXY": ".internal.invalid,10.0.0.0/8"} {
		t.Setenv(name, value)
		t.Setenv(strings.ToLower(name), value)
	}
	for address, want := range map[string]string{
		"/dns4/hub.invalid/tcp/443/wss":          "allows CONNECT",
		"/dns4/hub.invalid/tcp/4747":             "only WebSocket addresses",
		"/dns4/hub.internal.invalid/tcp/443/wss": "set HTTPS_PROXY",
		"/ip4/10.1.2.3/tcp/443/ws":               "set HTTPS_PROXY",
	} {
		if got := ProxyAdvice([]ma.Multiaddr{ma.StringCast(address)}); !strings.Contains(got, want) {
			t.Fatalf("%s: %q, want %q", address, got, want)
		}
	}
	n := start(t, newKey(t), nil)
	for _, scheme := range []string{"ws", "wss", "tls/ws"} {
		err := n.Connect(t.Context(), "/dns4/hub.invalid/tcp/443/"+scheme+"/p2p/"+idOf(t, newKey(t)).String())
		if got := dialReason(err); !strings.HasSuffix(got, "via proxy "+at+": Forbidden") {
			t.Errorf("%s: %s", scheme, got)
		}
	}
}
