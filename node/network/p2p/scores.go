package p2p

import (
	"fmt"
	"log/slog"
	"math"
	"strings"
	"sync"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/peer"
)

// standing is how GossipSub treats a peer because of its score. Each value includes the restrictions of
// those before it.
type standing int

const (
	normal standing = iota
	outsideMeshes
	withoutGossip
	withoutRecords
	ignored
)

func standingOf(score float64) standing {
	switch {
	case score < graylistThreshold:
		return ignored
	case score < publishThreshold:
		return withoutRecords
	case score < gossipThreshold:
		return withoutGossip
	case score < 0:
		return outsideMeshes
	}
	return normal
}

func (s standing) String() string {
	return [...]string{
		normal:         "it is treated normally",
		outsideMeshes:  "it is excluded from gossip meshes",
		withoutGossip:  "gossip is not forwarded to it",
		withoutRecords: "it receives records only by reconciliation",
		ignored:        "its gossip is ignored, and it receives records only by reconciliation",
	}[s]
}

// explain returns the causes and the effect of a negative score, or "" for any other score.
func explain(s *pubsub.PeerScoreSnapshot) string {
	if standingOf(s.Score) == normal {
		return ""
	}
	var causes []string
	if s.AppSpecificScore < 0 {
		causes = append(causes, "it is greylisted")
	}
	invalid := 0.0
	for _, topic := range s.Topics {
		invalid += topic.InvalidMessageDeliveries
	}
	if invalid > 0 {
		causes = append(causes, fmt.Sprintf("it sent invalid records (about %.0f recently)", math.Ceil(invalid)))
	}
	if s.BehaviourPenalty > behaviourThreshold {
		causes = append(causes, "it floods this node with requests to join gossip meshes")
	}
	return strings.Join(causes, " and ") + ", so " + standingOf(s.Score).String()
}

// peerScore is a peer's latest gossip score.
type peerScore struct {
	value float64
	// reason is the result of [explain].
	reason string
}

// scores holds the latest gossip score of each peer. It is safe for concurrent
// use.
type scores struct {
	logger *slog.Logger

	mu   sync.Mutex
	by   func(peer.ID) float64
	last map[peer.ID]peerScore
}

// note stores the current scores of all peers, and logs those whose standing has worsened or has returned to
// normal. GossipSub calls it every [scoreInterval].
func (s *scores) note(all map[peer.ID]*pubsub.PeerScoreSnapshot) {
	s.mu.Lock()
	defer s.mu.Unlock()
	next := make(map[peer.ID]peerScore, len(all))
	for id, snapshot := range all {
		if math.IsNaN(snapshot.Score) || math.IsInf(snapshot.Score, 0) {
			continue
		}
		score := peerScore{snapshot.Score, explain(snapshot)}
		next[id] = score
		before, now := standingOf(s.last[id].value), standingOf(score.value)
		switch {
		case now > before:
			s.logger.Warn("a peer's gossip score is low", "peer", id, "score", math.Floor(score.value), "reason", score.reason)
		case now == normal && before != normal:
			s.logger.Info("a peer's gossip score has recovered", "peer", id)
		}
	}
	s.last = next
}

func (s *scores) of(id peer.ID) (peerScore, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	score, ok := s.last[id]
	return score, ok
}
