package p2p

import (
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/peer"
)

// Peer scoring follows the GossipSub v1.1 specification, section "Peer scoring". A daemon uses only P5 (the
// application's score, see [Network.ScoreBy]) and P7 (behaviour). It sets no terms per topic, because GossipSub
// would then spend time in proportion to peers x topics^2 in every heartbeat. The exchange's greylist replaces them.
//
// P6 (IP colocation) is disabled because it would penalise
// clusters behind one NAT. The limit on connections per address takes its place.
const (
	gossipThreshold   = -40
	publishThreshold  = -160
	graylistThreshold = -400
	// Excluded is an application-specific score that makes GossipSub ignore a peer; see [Network.ScoreBy].
	// It puts the peer's total score below every threshold, whatever the other terms are.
	Excluded = -1000
	// behaviourWeight multiplies the square of a peer's behaviour count in excess of behaviourThreshold.
	// GossipSub counts 1 for each broken promise (IHAVE without delivery), and up to 2 for each topic in
	// which a peer grafts during a backoff.
	behaviourWeight = -0.1
	// restartCost is the maximum behaviour count of one restart. A restarted node has forgotten its
	// backoffs, and grafts in all of its topics.
	restartCost = 2 * MaxPeerTopics
	// behaviourThreshold is the behaviour count that goes unpenalised. With behaviourMemory, it allows a
	// restart every 20 seconds, so only a flood of grafts exceeds it. Broken promises alone cannot, but
	// reconciliation delivers the records that they delay.
	behaviourThreshold = 8 * restartCost
	// behaviourMemory is how long the behaviour count takes to decay to 1%.
	behaviourMemory = 10 * time.Minute
	// opportunisticGraft is the threshold for opportunistic grafting. If the median score of a mesh falls
	// below it, peers with higher scores are added to the mesh.
	opportunisticGraft = 0.5
	// scoreMemory is how long rewards and penalties take to decay. It is also how long a peer's score is
	// kept after the peer disconnects.
	scoreMemory   = time.Hour
	scoreInterval = 5 * time.Second
	// zeroScore is the value below which a decaying counter is reset to zero.
	zeroScore = 0.01
)

func behaviourDecay() float64 {
	return pubsub.ScoreParameterDecayWithBase(behaviourMemory, scoreInterval, zeroScore)
}

func (s *scores) options() []pubsub.Option {
	params := &pubsub.PeerScoreParams{
		Topics: map[string]*pubsub.TopicScoreParams{},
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
		BehaviourPenaltyDecay: behaviourDecay(),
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

// ScoreBy sets the function that computes the application-specific term of a peer's gossip score. Typical
// results are 0 and [Excluded]. The function must be fast and safe for concurrent use.
func (n *Network) ScoreBy(score func(peer.ID) float64) {
	n.scores.mu.Lock()
	defer n.scores.mu.Unlock()
	n.scores.by = score
}
