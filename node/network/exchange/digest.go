package exchange

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/protocol"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// DigestProtocol is the protocol id of the reconciler that [NewDigest] returns.
const DigestProtocol protocol.ID = "/karasu/sync/1"

// Limits of one digest session. Anything over a limit is left for the next
// session.
const (
	// maxHelloTopics limits the topics that a peer may list at the start of a session. For comparison,
	// [DefaultMaxTopics] is 256.
	maxHelloTopics = 4096
	// maxHelloPatterns limits the patterns that a peer may list at the start of a session. A node has up
	// to 64 configured patterns, plus one for each topic added with [Exchange.Join].
	maxHelloPatterns = 512
	// maxSessionIDs limits the number of record ids that one side lists in a session. At 32 bytes per id,
	// they take 4 MiB.
	maxSessionIDs = 1 << 17
	// maxSessionWants limits the number of records that one side sends in a session.
	maxSessionWants = 1 << 15
	// maxSessionBytes limits the total size of the records that one side sends in a session.
	maxSessionBytes = 32 << 20
	// admitBytes is how many bytes of received records are collected before they are validated and stored
	// as one batch.
	admitBytes = 512 << 10
	// idsPerFrame is the maximum number of record ids in a frame. It is low enough that the ids, the topic
	// name and the range bounds together fit in maxControlFrame bytes.
	idsPerFrame = 1900
	// topicsPerFrame and patternsPerFrame keep a frame of topics or patterns below maxControlFrame. Each
	// entry takes at most 220 bytes.
	topicsPerFrame   = 256
	patternsPerFrame = 256
)

// digest is a [Reconciler] that compares records topic by topic. The two sides first exchange one
// fingerprint per topic. For each topic that differs, the initiator then lists all its record ids, at 32
// bytes per id. See sync.proto for the message sequence.
type digest struct{ timeout time.Duration }

var _ Reconciler = digest{}

// NewDigest returns a simple reconciler that serves as the reference in tests and benchmarks. The timeout
// is how long the peer may take to send or receive one frame.
//
// Deprecated: no daemon serves this protocol; use [NewRanges].
func NewDigest(timeout time.Duration) Reconciler { return digest{timeout} }

// Protocol returns [DigestProtocol].
func (digest) Protocol() protocol.ID { return DigestProtocol }

// hello is the peer's first message in a digest session. It holds a fingerprint for each topic that the
// peer stores, and the patterns of the topics that the peer wants.
type hello struct {
	topics   map[model.Topic][sha256.Size]byte
	patterns []Pattern
}

// sendHello sends a fingerprint of each stored topic, followed by this node's patterns. Both sides begin a
// digest session this way.
func sendHello(f *framer, held *Snapshot, patterns []Pattern) error {
	topics := make([]*karasuv1.SyncTopic, 0, len(held.topics))
	for t, set := range held.topics {
		topics = append(topics, &karasuv1.SyncTopic{
			Topic: t.String(), Count: uint64(len(set.ids)), Fingerprint: set.fingerprint[:],
		})
	}
	// Shuffle before truncating, so that every topic is included in some session.
	rand.Shuffle(len(topics), func(i, j int) { topics[i], topics[j] = topics[j], topics[i] })
	topics = topics[:min(len(topics), maxHelloTopics)]
	slices.SortFunc(topics, func(a, b *karasuv1.SyncTopic) int { return cmp.Compare(a.Topic, b.Topic) })
	names := make([]string, 0, len(patterns))
	for _, p := range patterns[:min(len(patterns), maxHelloPatterns)] {
		names = append(names, p.String())
	}
	for part := range slices.Chunk(topics, topicsPerFrame) {
		if err := f.write(&karasuv1.SyncFrame{Frame: &karasuv1.SyncFrame_Hello{Hello: &karasuv1.SyncHello{Topics: part}}}); err != nil {
			return err
		}
	}
	for part := range slices.Chunk(names, patternsPerFrame) {
		if err := f.write(&karasuv1.SyncFrame{Frame: &karasuv1.SyncFrame_Hello{Hello: &karasuv1.SyncHello{Patterns: part}}}); err != nil {
			return err
		}
	}
	return f.endTurn(false)
}

func readHello(f *framer) (hello, error) {
	h := hello{topics: make(map[model.Topic][sha256.Size]byte)}
	_, err := f.readTurn(func(frame *karasuv1.SyncFrame) error {
		m := frame.GetHello()
		if m == nil {
			return unexpected(frame)
		}
		if len(m.GetTopics())+len(m.GetPatterns()) == 0 {
			return fmt.Errorf("%w: empty hello", ErrProtocol)
		}
		if len(h.topics)+len(m.GetTopics()) > maxHelloTopics || len(h.patterns)+len(m.GetPatterns()) > maxHelloPatterns {
			return fmt.Errorf("%w: too many topics or patterns", ErrProtocol)
		}
		for _, t := range m.GetTopics() {
			topic, err := model.ParseTopic(t.GetTopic())
			if err != nil || len(t.GetFingerprint()) != sha256.Size {
				return fmt.Errorf("%w: topic %q", ErrProtocol, model.Clip(t.GetTopic()))
			}
			if _, twice := h.topics[topic]; twice {
				return fmt.Errorf("%w: topic %q twice", ErrProtocol, topic)
			}
			h.topics[topic] = [sha256.Size]byte(t.GetFingerprint())
		}
		for _, s := range m.GetPatterns() {
			p, err := ParsePattern(s)
			if err != nil {
				return fmt.Errorf("%w: %w", ErrProtocol, err)
			}
			h.patterns = append(h.patterns, p)
		}
		return nil
	})
	return h, err
}

// Initiate runs a session as the initiator.
func (d digest) Initiate(ctx context.Context, s Stream, r Replica) (Result, error) {
	res := Result{Full: true}
	f := newFramer(s, d.timeout)
	held, err := r.Snapshot()
	if err != nil {
		return res, err
	}
	patterns := r.Patterns()
	if err := sendHello(f, held, patterns); err != nil {
		return res, err
	}
	theirs, err := readHello(f)
	if err != nil {
		return res, err
	}
	res.Wants = theirs.patterns
	listed, more, err := sendIDs(f, held, theirs, patterns)
	if err != nil {
		return res, err
	}
	res.More = more

	var wanted []commons.ID
	offered := make(map[model.Topic][]commons.ID)
	count := 0
	more, err = f.readTurn(func(frame *karasuv1.SyncFrame) error {
		switch m := frame.GetFrame().(type) {
		case *karasuv1.SyncFrame_Want:
			return appendWants(&wanted, m.Want)
		case *karasuv1.SyncFrame_Offer:
			topic, ids, err := readList(m.Offer.GetTopic(), m.Offer.GetIds(), false)
			if err != nil {
				return err
			}
			if count += len(ids); count > maxSessionIDs || !listed[topic] || !matchAny(patterns, topic) {
				return fmt.Errorf("%w: offer is too large or of an unrequested topic", ErrProtocol)
			}
			offered[topic] = append(offered[topic], ids...)
			return nil
		}
		return unexpected(frame)
	})
	if err != nil {
		return res, err
	}
	res.More = res.More || more
	if err := sendRecords(f, r, wanted, &res); err != nil {
		return res, err
	}
	fetch := claim(r, offered, &res)
	if err := sendWants(f, fetch.ids); err != nil {
		return res, err
	}
	if err := f.endTurn(res.More); err != nil {
		return res, err
	}
	return res, readRecords(ctx, f, r, fetch, nil, &res)
}

// Respond runs a session as the responder.
func (d digest) Respond(ctx context.Context, s Stream, r Replica) (Result, error) {
	res := Result{Full: true}
	f := newFramer(s, d.timeout)
	theirs, err := readHello(f)
	if err != nil {
		return res, err
	}
	res.Wants = theirs.patterns
	held, err := r.Snapshot()
	if err != nil {
		return res, err
	}
	patterns := r.Patterns()
	if err := sendHello(f, held, patterns); err != nil {
		return res, err
	}
	lists, err := readIDs(f)
	if err != nil {
		return res, err
	}

	// Find the records that this node lacks, and those that it can offer.
	lacking := make(map[model.Topic][]commons.ID)
	budget := maxSessionIDs
	offers := make(map[model.Topic][]commons.ID)
	for topic, l := range lists {
		mine := held.ids(topic)
		if matchAny(patterns, topic) {
			lacking[topic] = idsNotIn(l.ids, mine)
		}
		if matchAny(theirs.patterns, topic) {
			offer := idsNotIn(idsBetween(mine, l.low, l.high), l.ids)
			if len(offer) > budget {
				offer, res.More = offer[:budget], true
			}
			budget -= len(offer)
			offers[topic] = offer
		}
	}
	fetch := claim(r, lacking, &res)
	if err := sendWants(f, fetch.ids); err != nil {
		return res, err
	}
	for topic, ids := range offers {
		if err := sendOffer(f, topic, ids); err != nil {
			return res, err
		}
	}
	if err := f.endTurn(res.More); err != nil {
		return res, err
	}

	var wanted []commons.ID
	if err := readRecords(ctx, f, r, fetch, &wanted, &res); err != nil {
		return res, err
	}
	if err := sendRecords(f, r, wanted, &res); err != nil {
		return res, err
	}
	return res, f.endTurn(res.More)
}
