package p2p

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/peer"
)

// A node that a service manager restarts for an hour, with the maximum number of topics, is not penalised.
func TestBehaviourThresholdCoversRestarts(t *testing.T) {
	const restartEvery = 20 * time.Second
	counter := 0.0
	for elapsed := time.Duration(0); elapsed < time.Hour; elapsed += scoreInterval {
		if elapsed%restartEvery == 0 {
			counter += 2 * (MaxPeerTopics + 1)
		}
		if counter > behaviourThreshold {
			t.Fatalf("after %v, the count is %.0f", elapsed, counter)
		}
		counter *= behaviourDecay()
	}
}

func TestLowScoresAreExplainedAndLogged(t *testing.T) {
	var log bytes.Buffer
	s := &scores{logger: slog.New(slog.NewTextHandler(&log, nil))}
	invalid := func(n float64) map[string]*pubsub.TopicScoreSnapshot {
		return map[string]*pubsub.TopicScoreSnapshot{"topic": {InvalidMessageDeliveries: n}}
	}
	for _, c := range []struct {
		snapshot       pubsub.PeerScoreSnapshot
		reason, logged string
	}{
		{pubsub.PeerScoreSnapshot{Score: 0, BehaviourPenalty: 200}, "", ""},
		{pubsub.PeerScoreSnapshot{Score: -44, Topics: invalid(21)}, "it sent invalid records (about 21 recently), so gossip is not forwarded to it", "score is low"},
		{pubsub.PeerScoreSnapshot{Score: -0.9, Topics: invalid(2.9)}, "it sent invalid records (about 3 recently), so it is excluded from gossip meshes", ""},
		{
			pubsub.PeerScoreSnapshot{Score: -250, BehaviourPenalty: behaviourThreshold + 50},
			"it floods this node with requests to join gossip meshes, so it receives records only by reconciliation", "score is low",
		},
		{
			pubsub.PeerScoreSnapshot{Score: Excluded, AppSpecificScore: Excluded},
			"it is greylisted, so its gossip is ignored, and it receives records only by reconciliation", "score is low",
		},
		{pubsub.PeerScoreSnapshot{Score: 0.2}, "", "has recovered"},
	} {
		log.Reset()
		s.note(map[peer.ID]*pubsub.PeerScoreSnapshot{"peer": &c.snapshot})
		if got, _ := s.of("peer"); got.reason != c.reason {
			t.Errorf("score %g: the reason is %q, want %q", c.snapshot.Score, got.reason, c.reason)
		}
		if !strings.Contains(log.String(), c.logged) || c.logged == "" && log.Len() > 0 {
			t.Errorf("score %g: logged %q, want %q", c.snapshot.Score, log.String(), c.logged)
		}
	}
}
