package p2p

import (
	"strings"
	"testing"

	"github.com/libp2p/go-libp2p/core/peer"
)

// TestInvalidRecordsAreTheMainTerm checks how many invalid records take a peer below each score threshold,
// and that good behaviour cannot offset the penalty.
func TestInvalidRecordsAreTheMainTerm(t *testing.T) {
	p := TopicScore()
	cost := func(invalid float64) float64 {
		return p.TopicWeight * p.InvalidMessageDeliveriesWeight * invalid * invalid
	}
	for _, c := range []struct {
		invalid, above, below float64
	}{
		{3, gossipThreshold, 0},                         // a few invalid records cross no threshold
		{21, publishThreshold, gossipThreshold},         // the peer is excluded from IHAVE/IWANT gossip
		{41, graylistThreshold, publishThreshold},       // the peer is also excluded from flood publishing
		{64, 10 * graylistThreshold, graylistThreshold}, // all messages from the peer are ignored
	} {
		if got := cost(c.invalid); got <= c.above || got >= c.below {
			t.Errorf("%g invalid records cost %g, want between %g and %g", c.invalid, got, c.above, c.below)
		}
	}
	if best := p.TimeInMeshWeight*p.TimeInMeshCap + p.FirstMessageDeliveriesWeight*p.FirstMessageDeliveriesCap; best <= 0 || best+cost(12) > 0 {
		t.Errorf("the best behaviour earns %g, which makes up for 12 invalid records", best)
	}
	if positiveCap+Excluded > graylistThreshold {
		t.Error("good behaviour makes up for being excluded")
	}
}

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
