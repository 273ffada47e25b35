package p2p

import (
	"context"
	"errors"
	"io"
	"testing"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
)

func TestGuestsCanOnlyJoin(t *testing.T) {
	key := newKey(t)
	id := idOf(t, key)
	hub := start(t, newKey(t), func(c *Config) { c.Role, c.DHT = Hub, true })
	if err := hub.Restrict(func(peer.ID) bool { return false }, nil); err != nil {
		t.Fatal(err)
	}
	hub.ServeGuests(func(p peer.ID) bool { return p == id }, func(_ context.Context, _ peer.ID, b []byte) ([]byte, error) { return b, nil })
	for _, transport := range []string{"/tcp/", "/quic-v1"} {
		to, err := peer.AddrInfoFromString(addrOf(hub, transport))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := GuestCall(t.Context(), key, nil, *to, []byte("hello")); string(got) != "hello" {
			t.Errorf("%s, guest: %q, %v", transport, got, err)
		}
		if _, err := GuestCall(t.Context(), key, nil, *to, make([]byte, maxGuestMessage+1)); err == nil {
			t.Errorf("%s: an oversized request was answered", transport)
		}
		if _, err := GuestCall(t.Context(), newKey(t), nil, *to, nil); !errors.Is(err, ErrRejected) {
			t.Errorf("%s, stranger: %v", transport, err)
		}
	}

	guest := start(t, key, nil)
	if err := guest.Connect(t.Context(), addrOf(hub, "/tcp/")); err != nil {
		t.Fatal(err)
	}
	for _, p := range hub.host.Mux().Protocols() {
		if p == joinProtocol {
			continue
		}
		hub.host.SetStreamHandler(p, func(s network.Stream) { t.Errorf("a guest reached %s", p); _ = s.Close() })
		if s, err := guest.host.NewStream(t.Context(), hub.ID(), p); err == nil {
			_, _ = io.ReadAll(s)
		}
	}
	if _, err := hub.askClock(t.Context(), id); err == nil || len(hub.Peers()) != 0 {
		t.Errorf("the hub treats a guest as a peer: %v, %v", err, hub.Peers())
	}
}
