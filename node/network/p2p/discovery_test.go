package p2p

import (
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/libp2p/go-libp2p/core/peer"
)

func TestMDNSDialsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var dials atomic.Int32
		release := make(chan struct{})
		f := newMDNSDialer(func(peer.AddrInfo) error { dials.Add(1); <-release; return nil })
		for range 1000 {
			go f.HandlePeerFound(peer.AddrInfo{})
		}
		synctest.Wait()
		concurrent := dials.Load()
		close(release)
		synctest.Wait()
		if concurrent != parallelDials || dials.Load() != maxPendingFound {
			t.Errorf("%d concurrent dials of %d, want %d of %d", concurrent, dials.Load(), parallelDials, maxPendingFound)
		}
	})
}
