package exchange

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/store/commons"
)

// TestNothingLeavesUnnoted checks that a node neither gossips nor syncs its own record while
// Options.Leaving fails. The daemon uses that hook to write the audit log.
func TestNothingLeavesUnnoted(t *testing.T) {
	var full atomic.Bool
	full.Store(true)
	noDisk := errors.New("no disk")
	a := startNode(t, func(o *Options) {
		o.Leaving = func(_ *commons.Record, via string, peers []peer.ID) error {
			if len(peers) == 0 || via != "gossip" && via != "sync" {
				t.Errorf("leaves by %q to %v", via, peers)
			}
			if full.Load() {
				return noDisk
			}
			return nil
		}
	})
	b := startNode(t, nil)
	first := b.publish(pagerank, 0) // makes both nodes join the topic
	b.connect(a)
	eventually(t, "both are in the topic", func() bool { return a.holds(first) && len(a.ex.TopicPeers(pagerank)) == 1 })

	r := seal(t, a.key, pagerank, 1, nil)
	if err := a.ex.Publish(t.Context(), []*commons.Record{r}); !errors.Is(err, noDisk) || !strings.Contains(err.Error(), "stored, but not gossiped") {
		t.Errorf("published with %v", err)
	}
	_ = a.ex.SyncNow(t.Context()) // fails, unless another session is already running
	if b.holds(r) {
		t.Error("a record has left that could not be noted")
	}
	full.Store(false)
	eventually(t, "the record arrives", func() bool {
		_ = a.ex.SyncNow(t.Context())
		return b.holds(r)
	})
}
