package exchange

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// walk is one side's state during range-based reconciliation. It reads the live index rather than a
// snapshot, so a record stored meanwhile is found either in this session or in the next.
type walk struct {
	f        *framer
	r        Replica
	index    *commons.Index
	res      *Result
	firstDay commons.Day
	key      tagKey

	mine, theirs []Pattern
	topics       []model.Topic // indexed by the topic number used on the wire
	numbers      map[model.Topic]uint32

	// out collects the messages to send in this side's next turn.
	out outbox
	// offered holds the ids that the peer has and this node lacks.
	offered map[model.Topic][]commons.ID
	// lacking holds the ids that this node has offered to the peer.
	lacking map[commons.ID]bool
	// These counters track the range messages and offered record ids in each direction, to enforce the
	// session's limits.
	rangesSent, rangesRead, offersSent, offersRead int
	// searched counts the local ids that were scanned in topics that the peer does not want.
	searched int
}

// outbox holds the messages that this side sends in one turn.
type outbox struct {
	topics []*karasuv1.SyncTopicTag
	ranges []*karasuv1.SyncRange
	offers map[model.Topic][]commons.ID
}

func newWalk(f *framer, r Replica, res *Result) *walk {
	return &walk{
		f: f, r: r, index: r.Index(), res: res, numbers: make(map[model.Topic]uint32),
		out:     outbox{offers: make(map[model.Topic][]commons.ID)},
		offered: make(map[model.Topic][]commons.ID),
		lacking: make(map[commons.ID]bool),
	}
}

// relevant reports whether either side wants a topic.
func (w *walk) relevant(t model.Topic) bool { return matchAny(w.mine, t) || matchAny(w.theirs, t) }

// assignNumber assigns t the next free topic number. Range messages refer to a topic by number rather than
// by name.
func (w *walk) assignNumber(t model.Topic) {
	w.numbers[t] = uint32(len(w.topics))
	w.topics = append(w.topics, t)
}

// answer queues a reply to each range message received from the peer.
func (w *walk) answer(received []peerRange) {
	// Shuffle, so that the same ranges are not dropped every time a limit is reached.
	rand.Shuffle(len(received), func(i, j int) { received[i], received[j] = received[j], received[i] })
	for _, h := range received {
		if w.atRangeLimit() {
			w.res.More = true
			return
		}
		switch {
		case h.kind == karasuv1.SyncRange_KIND_LIST:
			w.answerList(h)
		case h.kind == karasuv1.SyncRange_KIND_LACK:
			w.answerLack(h)
		case h.at.Depth == commons.TopicDepth:
			w.answerDays(h)
		default:
			w.answerParts(h)
		}
	}
}

// atRangeLimit reports whether the limit on range messages is reached, for the next turn or for the whole
// session.
func (w *walk) atRangeLimit() bool {
	return len(w.out.ranges) >= maxTurnRanges || w.rangesSent+len(w.out.ranges) >= maxSessionRanges
}

// answerDays compares the peer's per-day fingerprints of a topic with the local ones. It continues the
// comparison in each day whose records differ.
func (w *walk) answerDays(h peerRange) {
	theirs := make(map[commons.Day]uint64, len(h.days))
	for i, d := range h.days {
		theirs[d] = h.tags[i]
	}
	for _, p := range w.index.Days(h.at.Topic, w.firstDay) {
		tag, ok := theirs[p.Range.Day]
		delete(theirs, p.Range.Day)
		if !ok || tag != w.key.tagOf(p.Fingerprint) {
			w.descend(p.Range, ok)
		}
	}
	for _, d := range h.days {
		if _, only := theirs[d]; only && d >= w.firstDay {
			w.descend(h.at.OfDay(d), true)
		}
	}
}

// answerParts compares the peer's subrange fingerprints with the local ones, and descends into each
// subrange that differs. If this node has too few records in the range to subdivide it, it sends a list of
// those records instead.
func (w *walk) answerParts(h peerRange) {
	_, parts := w.index.Parts(h.at)
	if parts == nil {
		w.queueList(h.at)
		return
	}
	next := 0
	for i, p := range parts {
		held := p != commons.Fingerprint{}
		theirs := h.mask&(1<<i) != 0
		var tag uint64
		if theirs {
			tag = h.tags[next]
			next++
		}
		if held != theirs || held && tag != w.key.tagOf(p) {
			w.descend(h.at.Part(i), theirs)
		}
	}
}

// descend continues the comparison in a range r that differs between the two sides; r covers one day or
// less. If the peer has no records in r, descend offers all local ones. Otherwise it queues the
// fingerprints of r's subranges, or a list of r's records if there are few.
func (w *walk) descend(r commons.Range, peerHasRecords bool) {
	count, parts := w.index.Parts(r)
	switch {
	case !peerHasRecords:
		w.offerSome(r, count, nil)
	case parts == nil:
		w.queueList(r)
	default:
		m := w.newRangeMessage(karasuv1.SyncRange_KIND_PARTS, r)
		for i, p := range parts {
			if p != (commons.Fingerprint{}) {
				m.Mask |= 1 << i
				m.Tags = append(m.Tags, w.key.tagOf(p))
			}
		}
		w.queueRange(m)
	}
}

// answerList replies to the peer's list of its records in a range. It offers the local records that are
// not on the list, and reports which listed records this node lacks.
func (w *walk) answerList(h peerRange) {
	peerTags := make(map[uint64]struct{}, len(h.tags))
	for _, tag := range h.tags {
		peerTags[tag] = struct{}{}
	}
	count, _ := w.index.Parts(h.at)
	w.offerSome(h.at, count, peerTags)
	if !matchAny(w.mine, h.at.Topic) {
		return
	}
	// offerSome has deleted the tags that it found locally, so peerTags now holds the records that this
	// node lacks. If the range was too large to scan completely, a few of them may in fact be stored. That
	// is harmless, because stored records are never fetched.
	m := w.newRangeMessage(karasuv1.SyncRange_KIND_LACK, h.at)
	for _, tag := range h.tags {
		if _, lacking := peerTags[tag]; lacking {
			m.Tags = append(m.Tags, tag)
		}
	}
	if len(m.Tags) > 0 {
		w.queueRange(m)
	}
}

// offerSome offers the peer the records in range r that it lacks, up to the session's limit. localCount is
// the number of local records in r. peerTags holds the tags of the peer's records in r; offerSome deletes
// each tag whose record it finds locally.
func (w *walk) offerSome(r commons.Range, localCount int, peerTags map[uint64]struct{}) {
	capacity, search := 0, 0
	wanted := matchAny(w.theirs, r.Topic)
	if wanted {
		capacity = maxSessionWants - w.offersSent
	} else if len(peerTags) > 0 {
		// The peer may publish in a topic that it does not want. It gets no receipt for a record that
		// this scan misses.
		search = min(localCount, maxSessionWants-w.searched)
		w.searched += search
	}
	limit, skip := capacity+search+len(peerTags)+commons.Leaf, 0
	if localCount > limit {
		skip = rand.IntN(localCount - limit + 1)
		w.res.More = w.res.More || wanted
	}
	for _, id := range w.index.IDs(r, skip, limit) {
		tag := w.key.ofID(id)
		if _, both := peerTags[tag]; both {
			delete(peerTags, tag)
			continue
		}
		if !wanted || !w.r.offers(r.Topic, id) {
			continue
		}
		if capacity == 0 {
			w.res.More = true
			continue
		}
		capacity--
		w.offer(r.Topic, id)
	}
}

// answerLack handles the peer's reply to this node's list of record ids. It offers the records that the
// peer reports missing.
func (w *walk) answerLack(h peerRange) {
	for _, id := range w.index.IDs(h.at, 0, maxList) {
		if slices.Contains(h.tags, w.key.ofID(id)) && w.r.offers(h.at.Topic, id) {
			if w.offersSent == maxSessionWants {
				w.res.More = true
				return
			}
			w.offer(h.at.Topic, id)
		}
	}
}

func (w *walk) offer(t model.Topic, id commons.ID) {
	w.offersSent++
	w.lacking[id] = true
	w.out.offers[t] = append(w.out.offers[t], id)
}

// queueDays queues a 64-bit fingerprint of each day's records in the topic.
func (w *walk) queueDays(r commons.Range) {
	days := w.index.Days(r.Topic, w.firstDay)
	if len(days) > maxDays {
		days = days[len(days)-maxDays:] // Keep the newest days; older records expired long ago.
	}
	m := w.newRangeMessage(karasuv1.SyncRange_KIND_PARTS, r)
	for _, p := range days {
		m.Days = append(m.Days, uint32(p.Range.Day))
		m.Tags = append(m.Tags, w.key.tagOf(p.Fingerprint))
	}
	w.queueRange(m)
}

// queueList queues a list of the records in a small range, as one 64-bit hash per record id.
func (w *walk) queueList(r commons.Range) {
	m := w.newRangeMessage(karasuv1.SyncRange_KIND_LIST, r)
	for _, id := range w.index.IDs(r, 0, maxList) {
		m.Tags = append(m.Tags, w.key.ofID(id))
	}
	w.queueRange(m)
}

// queueRange queues a range message for the next turn. If a limit is reached, it drops the message and
// notes that another session is needed.
func (w *walk) queueRange(m *karasuv1.SyncRange) {
	if w.atRangeLimit() {
		w.res.More = true
		return
	}
	w.out.ranges = append(w.out.ranges, m)
}

// sendTurn sends the queued messages as one turn, and reports whether the turn was empty.
func (w *walk) sendTurn() (empty bool, err error) {
	out := w.out
	w.out = outbox{offers: make(map[model.Topic][]commons.ID)}
	w.rangesSent += len(out.ranges)
	if err := w.sendTopics(out.topics); err != nil {
		return false, err
	}
	if err := w.sendRanges(out.ranges); err != nil {
		return false, err
	}
	for topic, ids := range out.offers {
		if err := sendOffer(w.f, topic, ids); err != nil {
			return false, err
		}
	}
	return len(out.ranges)+len(out.offers) == 0, w.f.endTurn(w.res.More)
}

// receiveTurn reads the messages of the peer's turn and queues the replies. It reports whether the peer's
// turn was empty.
func (w *walk) receiveTurn() (empty bool, err error) {
	var received []peerRange
	offers := 0
	more, err := w.f.readTurn(func(frame *karasuv1.SyncFrame) error {
		switch m := frame.GetFrame().(type) {
		case *karasuv1.SyncFrame_Topics:
			tags, err := readTopics(m.Topics)
			if err != nil {
				return err
			}
			return w.numberPeerTopics(tags)
		case *karasuv1.SyncFrame_Ranges:
			if w.rangesRead += len(m.Ranges.GetRanges()); w.rangesRead > maxSessionRanges {
				return fmt.Errorf("%w: more than %d ranges", ErrProtocol, maxSessionRanges)
			}
			for _, r := range m.Ranges.GetRanges() {
				h, err := w.readRange(r)
				if err != nil {
					return err
				}
				received = append(received, h)
			}
			return nil
		case *karasuv1.SyncFrame_Offer:
			topic, ids, err := readList(m.Offer.GetTopic(), m.Offer.GetIds())
			if err != nil {
				return err
			}
			if w.offersRead += len(ids); w.offersRead > maxSessionWants || !matchAny(w.mine, topic) {
				return fmt.Errorf("%w: too much or unwanted is offered", ErrProtocol)
			}
			offers += len(ids)
			w.offered[topic] = append(w.offered[topic], ids...)
			return nil
		}
		return unexpected(frame)
	})
	if err != nil {
		return false, err
	}
	w.res.More = w.res.More || more
	w.answer(received)
	return len(received)+offers == 0, nil
}
