package exchange

import (
	"slices"
	"strings"
	"testing"

	ma "github.com/multiformats/go-multiaddr"
)

// QUIC returns an error to the side that closes a stream second.
func TestFinishedSessionsSucceedOverQUIC(t *testing.T) {
	t.Parallel()
	a, b := startNode(t, nil), startNode(t, nil)
	addrs := b.net.Addrs()
	quic := addrs[slices.IndexFunc(addrs, func(a ma.Multiaddr) bool { return strings.Contains(a.String(), "/quic-v1") })]
	if err := a.net.Connect(t.Context(), quic.String()); err != nil {
		t.Fatal(err)
	}
	waitConnected(t, a, b)
	for range sessionBurst / 2 {
		syncNow(t, a)
	}
}
