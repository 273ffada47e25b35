package p2p

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	pb "github.com/libp2p/go-libp2p-pubsub/pb"
	"github.com/libp2p/go-libp2p-pubsub/timecache"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/store/commons"
)

// GossipSub settings. Karasu's meshes are small, and its messages are rare and should not be lost. The
// settings therefore keep a long message history, and newGossip enables flood publishing.
const (
	meshDegree     = 6
	meshDegreeLow  = 5
	meshDegreeHigh = 12
	// hubBackoff is how long a peer must wait before it asks again for a place in a hub's mesh. Most members of
	// a large community get no place, and with the default of a minute each would ask in vain 1,200 times a
	// day per topic. They still learn of new records by IHAVE gossip.
	hubBackoff = 10 * time.Minute
	// historyLength is how many heartbeats a message stays in the cache (30 s).
	historyLength = 30
	// historyGossip is the number of heartbeats during which a message is advertised in IHAVE gossip. It
	// is long enough that a peer that was offline for a few seconds can still fetch the message.
	historyGossip = 12
	// seenTTL is how long message IDs are remembered. IDs are content hashes, so a duplicate can arrive
	// long after the original. The value matches commons.MaxAhead, the clock skew allowed for a record.
	seenTTL = 10 * time.Minute
	// outboundQueue limits the messages queued for one peer.
	outboundQueue = 256
	// validateQueue limits the messages waiting for validation.
	validateQueue = 128
	// validateThrottle limits concurrent validations.
	validateThrottle = 1024
	// MaxMessage is the maximum size of a gossiped record, in bytes.
	MaxMessage = 256 << 10
	// rpcOverhead is the allowance, in bytes, for the fields that GossipSub adds to a message: author,
	// sequence number, signature and topic.
	rpcOverhead = 4 << 10
	// MaxPeerTopics limits how many subscriptions of one peer are tracked, besides the control topic. It is
	// twice exchange.DefaultMaxTopics.
	MaxPeerTopics = 512
	// maxTopicLength bounds a topic's name, in bytes.
	maxTopicLength = 255
	topicPrefix    = "/karasu/"
)

// newGossip builds the gossip layer, which stops when ctx is done.
func newGossip(ctx context.Context, h host.Host, role Role, filter *subscriptionFilter, scores *scores, m *mesh, logger *slog.Logger) (*pubsub.PubSub, error) {
	params := pubsub.DefaultGossipSubParams()
	params.D, params.Dlo, params.Dhi = meshDegree, meshDegreeLow, meshDegreeHigh
	params.HistoryLength, params.HistoryGossip = historyLength, historyGossip
	if role == Hub {
		params.PruneBackoff = hubBackoff
	}

	opts := []pubsub.Option{
		pubsub.WithGossipSubParams(params),
		pubsub.WithFloodPublish(true),
		pubsub.WithSeenMessagesTTL(seenTTL),
		pubsub.WithSeenMessagesStrategy(timecache.Strategy_FirstSeen),
		pubsub.WithPeerOutboundQueueSize(outboundQueue),
		pubsub.WithValidateQueueSize(validateQueue),
		pubsub.WithValidateThrottle(validateThrottle),
		pubsub.WithMaxMessageSize(MaxMessage + rpcOverhead),
		pubsub.WithMessageSignaturePolicy(pubsub.StrictSign),
		pubsub.WithMessageIdFn(messageID),
		pubsub.WithSubscriptionFilter(filter),
		pubsub.WithRawTracer(m),
		pubsub.WithLogger(slog.New(demoted{logger.Handler()})),
		pubsub.WithRPCLogger(slog.New(slog.DiscardHandler)),
	}
	ps, err := pubsub.NewGossipSub(ctx, h, append(opts, scores.options()...)...)
	if err != nil {
		return nil, fmt.Errorf("gossip layer: %w", err)
	}
	return ps, nil
}

// demoted is a log handler that lowers info messages to debug level. It quietens GossipSub's logging.
type demoted struct{ slog.Handler }

func (d demoted) Enabled(ctx context.Context, l slog.Level) bool {
	return d.Handler.Enabled(ctx, demote(l))
}

func (d demoted) Handle(ctx context.Context, r slog.Record) error {
	r.Level = demote(r.Level)
	return d.Handler.Handle(ctx, r)
}

func (d demoted) WithAttrs(attrs []slog.Attr) slog.Handler {
	return demoted{d.Handler.WithAttrs(attrs)}
}
func (d demoted) WithGroup(name string) slog.Handler { return demoted{d.Handler.WithGroup(name)} }

func demote(l slog.Level) slog.Level {
	if l == slog.LevelInfo {
		return slog.LevelDebug
	}
	return l
}

// messageID returns the SHA-256 of a message's topic and data. A record therefore has the same message ID
// no matter which peer publishes it. The topic's length is hashed too, to make the boundary between topic
// and data unambiguous.
func messageID(m *pb.Message) string {
	h := sha256.New()
	var n [8]byte
	binary.BigEndian.PutUint64(n[:], uint64(len(m.GetTopic())))
	h.Write(n[:])
	h.Write([]byte(m.GetTopic()))
	h.Write(m.GetData())
	return string(h.Sum(nil))
}

// subscriptionFilter limits the number of topics that are tracked per peer. Without it, GossipSub would
// keep every topic name that a peer subscribes to.
type subscriptionFilter struct {
	mu     sync.Mutex
	topics map[peer.ID]map[string]struct{}
}

var _ pubsub.SubscriptionFilter = (*subscriptionFilter)(nil)

func newSubscriptionFilter() *subscriptionFilter {
	return &subscriptionFilter{topics: make(map[peer.ID]map[string]struct{})}
}

// CanSubscribe reports whether a topic name has Karasu's prefix and is not too long.
func (f *subscriptionFilter) CanSubscribe(topic string) bool {
	return len(topic) <= maxTopicLength && strings.HasPrefix(topic, topicPrefix)
}

// FilterIncomingSubscriptions drops a peer's subscriptions to non-Karasu topics, and any beyond the first
// [MaxPeerTopics].
func (f *subscriptionFilter) FilterIncomingSubscriptions(from peer.ID, subs []*pb.RPC_SubOpts) ([]*pb.RPC_SubOpts, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	held := f.topics[from]
	kept := make([]*pb.RPC_SubOpts, 0, min(len(subs), MaxPeerTopics))
	for _, s := range subs {
		topic := s.GetTopicid()
		if !f.CanSubscribe(topic) {
			continue
		}
		_, known := held[topic]
		switch {
		case !s.GetSubscribe() && known:
			delete(held, topic)
			kept = append(kept, s)
		case s.GetSubscribe() && (known || hasRoom(held, topic)):
			if held == nil {
				held = make(map[string]struct{})
				f.topics[from] = held
			}
			held[topic] = struct{}{}
			kept = append(kept, s)
		}
	}
	return kept, nil
}

// hasRoom reports whether one more subscription of a peer may be tracked.
func hasRoom(held map[string]struct{}, topic string) bool {
	control := commons.ControlTopic().String()
	others := len(held)
	if _, has := held[control]; has {
		others--
	}
	return others < MaxPeerTopics || topic == control
}

// forget drops a disconnected peer.
func (f *subscriptionFilter) forget(id peer.ID) {
	f.mu.Lock()
	delete(f.topics, id)
	f.mu.Unlock()
}
