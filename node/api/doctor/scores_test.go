package doctor

import (
	"strings"
	"testing"

	"github.com/karasu-project/karasu/node/network/p2p"
)

func TestLowestScoreIsExplained(t *testing.T) {
	var c checks
	c.scores([]p2p.PeerInfo{{Score: 0.2}, {}})
	if len(c) != 0 {
		t.Errorf("neutral scores are reported as %v", c)
	}
	c.scores([]p2p.PeerInfo{{Score: -1, ScoreReason: "mild"}, {Score: -500, ScoreReason: "severe"}, {Score: 3}})
	if want := "score of -500.0: severe; 1 other peer has a negative score"; len(c) != 1 || !strings.HasSuffix(c[0].GetFinding(), want) {
		t.Errorf("found %v, want %q", c, want)
	}
}
