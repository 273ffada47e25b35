package exchange

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"math/bits"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// nonceSize is the length in bytes of the random nonce that each side sends. The session's tagKey is
// derived from both nonces.
const nonceSize = 16

// tagKey is a random per-session key for hashing fingerprints and record ids down to 64 bits. The 64-bit
// values are called tags.
type tagKey [nonceSize]byte

func newTagKey(initiator, responder [nonceSize]byte) tagKey {
	sum := sha256.Sum256(slices.Concat([]byte("karasu tags"), initiator[:], responder[:]))
	return tagKey(sum[:nonceSize])
}

// tagOf returns the tag of f: the first 64 bits of SHA-256(k || f). The input is short enough to fit in
// one SHA-256 block.
func (k tagKey) tagOf(f commons.Fingerprint) uint64 {
	var b [nonceSize + sha256.Size]byte
	copy(b[:], k[:])
	copy(b[nonceSize:], f[:])
	sum := sha256.Sum256(b[:])
	return binary.BigEndian.Uint64(sum[:8])
}

func (k tagKey) ofID(id commons.ID) uint64 { return k.tagOf(commons.Fingerprint(id)) }

// opening is the first message that each side sends in a session.
type opening struct {
	root     commons.Fingerprint
	nonce    [nonceSize]byte
	patterns []Pattern
	firstDay commons.Day
	// holdsOnlyWanted and isPartial are set only by an initiator; see SyncOpen in sync.proto.
	holdsOnlyWanted, isPartial bool
}

// newOpening builds this side's first message. Its root fingerprint covers the records created on or after
// w.firstDay.
func newOpening(w *walk, patterns []Pattern) opening {
	o := opening{root: w.index.Root(w.firstDay), patterns: patterns[:min(len(patterns), maxSessionPatterns)]}
	_, _ = rand.Read(o.nonce[:]) // never fails
	return o
}

// newInitialOpening is newOpening for the initiator, which also chooses the scope of the session.
func newInitialOpening(w *walk, patterns []Pattern) opening {
	o := newOpening(w, patterns)
	if w.r.isPartial() {
		o.isPartial, o.root = true, commons.Fingerprint{} // a root that differs makes the peer list its topics
		return o
	}
	isUnwanted := func(p commons.Part) bool { return !matchAny(o.patterns, p.Range.Topic) }
	o.holdsOnlyWanted = !wantsEverything(o.patterns) && !slices.ContainsFunc(w.index.Topics(w.firstDay), isUnwanted)
	return o
}

// send writes the opening message, which limits the session to the records created on or after firstDay.
func (o opening) send(f *framer, firstDay commons.Day) error {
	m := &karasuv1.SyncOpen{Nonce: o.nonce[:], SinceDay: uint32(firstDay), KeepsLasting: true, HoldsOnlyWanted: o.holdsOnlyWanted, IsPartial: o.isPartial}
	if o.root != (commons.Fingerprint{}) {
		m.Root = o.root[:]
	}
	for _, p := range o.patterns {
		m.Patterns = append(m.Patterns, p.String())
	}
	return f.write(&karasuv1.SyncFrame{Frame: &karasuv1.SyncFrame_Open{Open: m}})
}

// topicTag is a topic that the peer stores, with a 64-bit fingerprint of the peer's records in it.
type topicTag struct {
	topic model.Topic
	tag   uint64
	// records is 0 unless the peer states the number.
	records int
}

// readOpening reads the peer's opening message and any topic fingerprints that follow it. It assigns each
// of those topics the number by which later messages refer to it.
func (w *walk) readOpening() (o opening, tags []topicTag, err error) {
	opened := false
	more, err := w.f.readTurn(func(frame *karasuv1.SyncFrame) error {
		switch m := frame.GetFrame().(type) {
		case *karasuv1.SyncFrame_Open:
			if opened {
				return unexpected(frame)
			}
			opened = true
			var err error
			o, err = parseOpening(m.Open)
			return err
		case *karasuv1.SyncFrame_Topics:
			part, err := readTopics(m.Topics)
			if err != nil {
				return err
			}
			tags = append(tags, part...)
			return w.numberPeerTopics(part)
		}
		return unexpected(frame)
	})
	if err == nil && !opened {
		err = fmt.Errorf("%w: missing opening message", ErrProtocol)
	}
	w.res.More = more
	return o, tags, err
}

func parseOpening(m *karasuv1.SyncOpen) (opening, error) {
	o := opening{firstDay: commons.Day(m.GetSinceDay()), holdsOnlyWanted: m.GetHoldsOnlyWanted(), isPartial: m.GetIsPartial()}
	root, nonce := m.GetRoot(), m.GetNonce()
	validRoot := len(root) == 0 || len(root) == len(o.root)
	if !validRoot || len(nonce) != nonceSize || o.firstDay > commons.MaxDay {
		return o, fmt.Errorf("%w: opening message with a root of %d bytes, a nonce of %d and day %d", ErrProtocol, len(root), len(nonce), o.firstDay)
	}
	copy(o.root[:], root)
	copy(o.nonce[:], nonce)
	if len(m.GetPatterns()) > maxSessionPatterns {
		return o, fmt.Errorf("%w: %d patterns, at most %d", ErrProtocol, len(m.GetPatterns()), maxSessionPatterns)
	}
	for _, s := range m.GetPatterns() {
		p, err := ParsePattern(s)
		if err != nil {
			return o, fmt.Errorf("%w: %w", ErrProtocol, err)
		}
		o.patterns = append(o.patterns, p)
	}
	return o, nil
}

func readTopics(m *karasuv1.SyncTopicTags) ([]topicTag, error) {
	if len(m.GetTopics()) == 0 {
		return nil, fmt.Errorf("%w: no topics", ErrProtocol)
	}
	out := make([]topicTag, 0, len(m.GetTopics()))
	for _, t := range m.GetTopics() {
		topic, err := model.ParseTopic(t.GetTopic())
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrProtocol, err)
		}
		out = append(out, topicTag{topic, t.GetTag(), int(min(t.GetRecords(), math.MaxInt32))})
	}
	return out, nil
}

// numberPeerTopics assigns the next free topic numbers to the topics that the peer listed. It rejects
// duplicate topics and too many topics.
func (w *walk) numberPeerTopics(tags []topicTag) error {
	for _, t := range tags {
		if _, twice := w.numbers[t.topic]; twice {
			return fmt.Errorf("%w: duplicate topic %s", ErrProtocol, t.topic)
		}
		if len(w.topics) >= 2*maxSessionTopics {
			return fmt.Errorf("%w: more than %d topics", ErrProtocol, 2*maxSessionTopics)
		}
		w.assignNumber(t.topic)
	}
	return nil
}

func (w *walk) sendTopics(tags []*karasuv1.SyncTopicTag) error {
	for part := range slices.Chunk(tags, topicsPerFrame) {
		err := w.f.write(&karasuv1.SyncFrame{Frame: &karasuv1.SyncFrame_Topics{Topics: &karasuv1.SyncTopicTags{Topics: part}}})
		if err != nil {
			return err
		}
	}
	return nil
}

// newRangeMessage returns a message of the given kind about the range r. The caller fills in the tags.
func (w *walk) newRangeMessage(kind karasuv1.SyncRange_Kind, r commons.Range) *karasuv1.SyncRange {
	return &karasuv1.SyncRange{
		Kind: kind, Topic: w.numbers[r.Topic], Depth: uint32(r.Depth), Day: uint32(r.Day), Prefix: r.Prefix,
	}
}

// sendRanges packs ranges into frames of at most maxControlFrame bytes.
func (w *walk) sendRanges(ranges []*karasuv1.SyncRange) error {
	var part []*karasuv1.SyncRange
	size := 0
	flush := func() error {
		if len(part) == 0 {
			return nil
		}
		err := w.f.write(&karasuv1.SyncFrame{Frame: &karasuv1.SyncFrame_Ranges{Ranges: &karasuv1.SyncRanges{Ranges: part}}})
		part, size = nil, 0
		return err
	}
	for _, r := range ranges {
		// Protobuf adds at most 4 bytes to each range, for the field tag and the length. Another 16 bytes
		// are reserved for the enclosing frame message.
		n := proto.Size(r) + 4
		if size+n > maxControlFrame-16 {
			if err := flush(); err != nil {
				return err
			}
		}
		part = append(part, r)
		size += n
	}
	return flush()
}

// sendOffer sends the ids of records that the peer lacks in a topic, so that the peer can request them.
func sendOffer(f *framer, topic model.Topic, ids []commons.ID) error {
	for part := range slices.Chunk(ids, idsPerFrame) {
		err := f.write(&karasuv1.SyncFrame{Frame: &karasuv1.SyncFrame_Offer{Offer: &karasuv1.SyncOffer{Topic: topic.String(), Ids: packIDs(part)}}})
		if err != nil {
			return err
		}
	}
	return nil
}

// peerRange is a decoded range message from the peer.
type peerRange struct {
	kind karasuv1.SyncRange_Kind
	at   commons.Range
	days []commons.Day // set for a whole topic: the days that have records, ascending
	mask uint32        // set for a day or less: bit i is 1 if subrange i has records
	tags []uint64
}

// readRange decodes and validates a range message. The error wraps
// [ErrProtocol].
func (w *walk) readRange(m *karasuv1.SyncRange) (peerRange, error) {
	if int64(m.GetTopic()) >= int64(len(w.topics)) {
		return peerRange{}, fmt.Errorf("%w: topic number %d of %d", ErrProtocol, m.GetTopic(), len(w.topics))
	}
	h := peerRange{
		kind: m.GetKind(), mask: m.GetMask(), tags: m.GetTags(),
		at: commons.Range{
			Topic: w.topics[m.GetTopic()], Depth: int(min(m.GetDepth(), commons.MaxDepth+1)),
			Day: commons.Day(m.GetDay()), Prefix: m.GetPrefix(),
		},
	}
	if err := h.at.Validate(); err != nil {
		return h, fmt.Errorf("%w: %w", ErrProtocol, err)
	}
	for _, d := range m.GetDays() {
		h.days = append(h.days, commons.Day(d))
	}
	return h, h.validate()
}

func (h peerRange) validate() error {
	days, tags, topic := len(h.days), len(h.tags), h.at.Depth == commons.TopicDepth
	ok := false
	switch h.kind {
	case karasuv1.SyncRange_KIND_PARTS:
		if topic {
			ok = h.mask == 0 && tags == days && days <= maxDays && rising(h.days)
		} else {
			ok = h.at.Depth < commons.MaxDepth && days == 0 && tags > 0 &&
				h.mask < 1<<commons.Fanout && bits.OnesCount32(h.mask) == tags
		}
	case karasuv1.SyncRange_KIND_LIST:
		ok = !topic && h.mask == 0 && days == 0 && tags <= maxList
	case karasuv1.SyncRange_KIND_LACK:
		ok = !topic && h.mask == 0 && days == 0 && tags > 0 && tags <= maxList
	}
	if !ok {
		return fmt.Errorf("%w: %s of depth %d with %d days, %d tags and mask %x", ErrProtocol, h.kind, h.at.Depth, days, tags, h.mask)
	}
	return nil
}

// rising reports whether days are strictly ascending and none exceeds
// [commons.MaxDay].
func rising(days []commons.Day) bool {
	for i, d := range days {
		if d > commons.MaxDay || i > 0 && d <= days[i-1] {
			return false
		}
	}
	return true
}
