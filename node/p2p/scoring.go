package p2p

import (
	"maps"
	"math"
	"sync"
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/peer"
)

// Peer scoring follows GossipSub v1.1, section "Peer scoring". Minutes or hours
// pass between the messages of a topic, so missing deliveries mean nothing and
// P3 and P3b are disabled. The main term is P4, invalid messages. The limit on
// connections per address replaces P6, which would penalise clusters behind one
// NAT.
const (
	// invalidWeight takes a peer to the gossip threshold after 20 invalid records
	// (20^2 x -0.1), to the publish threshold after 40, and to the graylist
	// threshold after 64, which matches the exchange's greylist. An honest peer
	// sends none.
	invalidWeight     = -0.1
	gossipThreshold   = -40
	publishThreshold  = -160
	graylistThreshold = -400
	// Excluded is the score for [Network.ScoreBy] that makes the gossip layer
	// ignore a peer. It is below every threshold, whatever the peer's other
	// scores.
	Excluded = -1000
	// deliveryWeight rewards the first delivery of a record, with at most 5
	// points in total.
	deliveryWeight, deliveryCap = 0.1, 50
	// meshWeight rewards an hour in the mesh with 0.6 points.
	meshWeight, meshCap = 0.01, 60
	// positiveCap limits how far good behaviour across topics can offset
	// penalties.
	positiveCap = 10
	// behaviourThreshold tolerates six broken gossip promises as chance. With
	// behaviourWeight, 20 more reach the gossip threshold.
	behaviourWeight, behaviourThreshold = -0.1, 6
	// opportunisticGraft is the median mesh score below which better peers are
	// grafted.
	opportunisticGraft = 0.5
	// Penalties decay over an hour, and are retained for as long after a
	// disconnect.
	scoreMemory   = time.Hour
	scoreInterval = 5 * time.Second
	// zeroScore is the value below which a decaying counter is reset to zero.
	zeroScore = 0.01
)

// TopicScore returns the score parameters of a topic, for
// [pubsub.Topic.SetScoreParams].
func TopicScore() *pubsub.TopicScoreParams {
	fade := pubsub.ScoreParameterDecayWithBase(scoreMemory, scoreInterval, zeroScore)
	return &pubsub.TopicScoreParams{
		TopicWeight:      1,
		TimeInMeshWeight: meshWeight, TimeInMeshQuantum: time.Minute, TimeInMeshCap: meshCap,
		FirstMessageDeliveriesWeight: deliveryWeight, FirstMessageDeliveriesDecay: fade, FirstMessageDeliveriesCap: deliveryCap,
		InvalidMessageDeliveriesWeight: invalidWeight, InvalidMessageDeliveriesDecay: fade,
	}
}

func (s *scores) options() []pubsub.Option {
	params := &pubsub.PeerScoreParams{
		Topics:        map[string]*pubsub.TopicScoreParams{},
		TopicScoreCap: positiveCap,
		AppSpecificScore: func(id peer.ID) float64 {
			s.mu.Lock()
			by := s.by
			s.mu.Unlock()
			if by == nil {
				return 0
			}
			return by(id)
		},
		AppSpecificWeight:      1,
		BehaviourPenaltyWeight: behaviourWeight, BehaviourPenaltyThreshold: behaviourThreshold,
		BehaviourPenaltyDecay: pubsub.ScoreParameterDecayWithBase(scoreMemory, scoreInterval, zeroScore),
		DecayInterval:         scoreInterval, DecayToZero: zeroScore, RetainScore: scoreMemory, SeenMsgTTL: seenTTL,
	}
	thresholds := &pubsub.PeerScoreThresholds{
		GossipThreshold: gossipThreshold, PublishThreshold: publishThreshold, GraylistThreshold: graylistThreshold,
		OpportunisticGraftThreshold: opportunisticGraft,
	}
	return []pubsub.Option{
		pubsub.WithPeerScore(params, thresholds),
		pubsub.WithPeerScoreInspect(s.note, scoreInterval),
	}
}

// scores holds the latest gossip score of each peer. It is safe for concurrent
// use.
type scores struct {
	mu   sync.Mutex
	by   func(peer.ID) float64
	last map[peer.ID]float64
}

// note is called by the gossip layer every [scoreInterval].
func (s *scores) note(all map[peer.ID]float64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.last = maps.Clone(all)
}

func (s *scores) of(id peer.ID) (float64, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	v, ok := s.last[id]
	return v, ok && !math.IsNaN(v) && !math.IsInf(v, 0)
}

// ScoreBy sets the application-specific term of a peer's score, such as 0 or
// [Excluded]. The function must be fast and safe for concurrent use.
func (n *Network) ScoreBy(score func(peer.ID) float64) {
	n.scores.mu.Lock()
	defer n.scores.mu.Unlock()
	n.scores.by = score
}
