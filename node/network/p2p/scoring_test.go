package p2p

import (
	"strings"
	"testing"

	"github.com/libp2p/go-libp2p/core/peer"
)

// TestScoresAreSeen checks that Peers reports each peer's gossip score, including the term set with
// ScoreBy.
func TestScoresAreSeen(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for the gossip layer's interval")
	}
	a, b := start(t, newKey(t), nil), start(t, newKey(t), nil)
	a.ScoreBy(func(id peer.ID) float64 {
		if id == b.ID() {
			return Excluded
		}
		return 0
	})
	if err := a.Connect(t.Context(), b.Addrs()[0].String()); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the score is listed", func() bool {
		p := a.Peers()
		return len(p) == 1 && p[0].Scored && p[0].Score == Excluded && strings.Contains(p[0].ScoreReason, "greylisted")
	})
}
