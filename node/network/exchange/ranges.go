package exchange

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/protocol"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// RangeProtocol is the protocol id of the reconciler that [NewRanges] returns.
const RangeProtocol protocol.ID = "/karasu/sync/2"

// Limits of one range-based session. Anything over a limit is left for the next
// session.
const (
	// maxTurns limits how many turns the two sides take to compare ranges. Each turn descends at least one
	// level of the index tree. Another 8 turns allow each side to finish: to list a range's ids, request
	// the missing ids, offer records and send a final empty turn.
	maxTurns = commons.MaxDepth + 8
	// maxTurnRanges limits the range messages that one side sends in a turn. At up to 200 bytes per
	// message, that is about 3 MiB.
	maxTurnRanges = 1 << 14
	// maxSessionRanges limits the range messages that one side sends in a session, to about 13 MiB.
	maxSessionRanges = 1 << 16
	// maxList limits the number of record ids that are listed for one range. A list normally covers one
	// leaf of the index tree, which has at most commons.Leaf records. Only a leaf at the maximum depth can
	// be larger, and an attacker must compute about 2^64 hashes to put each extra record there.
	maxList = 8 * commons.Leaf
	// maxDays limits how many per-day fingerprints are sent for one topic. At 11 bytes each, they fit in
	// one frame. The limit is generous, since records live for at most five years.
	maxDays = 4096
)

// ranges implements range-based set reconciliation. The two sides compare fingerprints of ever smaller
// ranges of records, until a range is small enough to list its ids. Two nodes that are in sync send one
// small message each. For nodes that differ, the traffic grows with the number of differing records.
//
// See [commons.Index] for the fingerprints and sync.proto for the message sequence.
type ranges struct{ timeout time.Duration }

var _ Reconciler = ranges{}

// NewRanges returns the default reconciler, which uses range-based set reconciliation. The timeout is how
// long the peer may take to send or receive one frame.
func NewRanges(timeout time.Duration) Reconciler { return ranges{timeout} }

// Protocol returns [RangeProtocol].
func (ranges) Protocol() protocol.ID { return RangeProtocol }

// Initiate runs a session as the initiator.
func (g ranges) Initiate(ctx context.Context, s Stream, r Replica) (Result, error) {
	var res Result
	w := newWalk(newFramer(s, g.timeout), r, &res)
	w.compareSince(r.Since())
	mine := newInitialOpening(w, r.Patterns())
	res.Partial = mine.isPartial
	if err := mine.send(w.f, w.firstDay); err != nil {
		return res, err
	}
	if err := w.f.endTurn(false); err != nil {
		return res, err
	}
	theirs, tags, err := w.readOpening()
	if err != nil {
		return res, err
	}
	res.Wants = theirs.patterns
	if theirs.root == mine.root {
		return res, nil
	}
	if mine.isPartial {
		res.listed = make(map[model.Topic]int, len(tags))
		for _, t := range tags {
			res.listed[t.topic] = t.records
		}
	}
	w.begin(mine, theirs, mine.nonce, theirs.nonce)
	w.compareTopics(tags)
	sentFinalTurn, err := w.compareRanges(true)
	if err != nil {
		return res, err
	}
	return res, w.transfer(ctx, sentFinalTurn)
}

// Respond runs a session as the responder.
func (g ranges) Respond(ctx context.Context, s Stream, r Replica) (Result, error) {
	var res Result
	w := newWalk(newFramer(s, g.timeout), r, &res)
	theirs, tags, err := w.readOpening()
	if err != nil {
		return res, err
	}
	if len(tags) > 0 {
		return res, fmt.Errorf("%w: topics received before the response", ErrProtocol)
	}
	res.Wants, res.Partial = theirs.patterns, theirs.isPartial
	w.compareSince(theirs.firstDay)
	mine := newOpening(w, r.Patterns())
	isCompared := func(t model.Topic) bool { return !theirs.holdsOnlyWanted || matchAny(theirs.patterns, t) }
	if theirs.holdsOnlyWanted {
		mine.root = w.index.RootOf(w.firstDay, isCompared)
	}
	w.begin(mine, theirs, theirs.nonce, mine.nonce)
	if err := mine.send(w.f, w.firstDay); err != nil {
		return res, err
	}
	equal := theirs.root == mine.root
	if !equal {
		if err := w.sendTopics(w.localTopicTags(isCompared)); err != nil {
			return res, err
		}
	}
	if err := w.f.endTurn(res.More); err != nil || equal {
		return res, err
	}
	sentFinalTurn, err := w.compareRanges(false)
	if err != nil {
		return res, err
	}
	return res, w.transfer(ctx, sentFinalTurn)
}

// compareSince limits the session to the records created on or after firstDay.
func (w *walk) compareSince(firstDay commons.Day) {
	w.firstDay = firstDay
	w.res.Full = firstDay == 0
	w.res.Comparison = &Comparison{Since: firstDay, Lacking: w.lacking}
}

// begin prepares the comparison once both opening messages are known. It stores both sides' patterns, and
// derives the session's tagKey from the two nonces.
func (w *walk) begin(mine, theirs opening, initiator, responder [nonceSize]byte) {
	w.key = newTagKey(initiator, responder)
	w.mine, w.theirs = mine.patterns, theirs.patterns
}

// localTopicTags returns a 64-bit fingerprint of each stored topic that is compared and that either side wants. It also
// assigns each of these topics the number by which later messages refer to it.
func (w *walk) localTopicTags(isCompared func(model.Topic) bool) []*karasuv1.SyncTopicTag {
	var wantedByPeer, others []commons.Part
	for _, p := range w.index.Topics(w.firstDay) {
		switch t := p.Range.Topic; {
		case !isCompared(t), !w.r.NamesTopic(t):
		case matchAny(w.theirs, t):
			wantedByPeer = append(wantedByPeer, p)
		case matchAny(w.mine, t):
			others = append(others, p)
		}
	}
	held := slices.Concat(wantedByPeer, others)
	if len(held) > maxSessionTopics {
		// Shuffle, so that every topic is included in some session. Those of a waiting question always are.
		mixed := held
		if w.res.Partial && len(wantedByPeer) <= maxSessionTopics {
			mixed = held[len(wantedByPeer):]
		}
		rand.Shuffle(len(mixed), func(i, j int) { mixed[i], mixed[j] = mixed[j], mixed[i] })
	}
	var records map[model.Topic]int
	if w.res.Partial {
		records = w.r.statedRecords()
	}
	var out []*karasuv1.SyncTopicTag
	for _, p := range held {
		if len(out) == maxSessionTopics {
			w.res.More = true
			break
		}
		w.assignNumber(p.Range.Topic)
		out = append(out, &karasuv1.SyncTopicTag{Topic: p.Range.Topic.String(), Tag: w.key.tagOf(p.Fingerprint), Records: uint32(records[p.Range.Topic])})
	}
	return out
}

// compareTopics compares the responder's topic fingerprints with the local index. For each topic that
// differs, or that only one side stores and the other wants, it queues the local per-day fingerprints for the
// initiator's next turn.
func (w *walk) compareTopics(theirs []topicTag) {
	listed := make(map[model.Topic]uint64, len(theirs))
	for _, t := range theirs {
		listed[t.topic] = t.tag
	}
	var differ []commons.Range
	held := w.index.Topics(w.firstDay)
	for _, p := range held {
		tag, ok := listed[p.Range.Topic]
		delete(listed, p.Range.Topic)
		switch {
		case w.res.Partial && !matchAny(w.mine, p.Range.Topic):
		case ok && tag != w.key.tagOf(p.Fingerprint):
			differ = append(differ, p.Range)
		case !ok && matchAny(w.theirs, p.Range.Topic) && w.r.NamesTopic(p.Range.Topic):
			if len(w.out.topics) == maxSessionTopics {
				w.res.More = true
				continue
			}
			w.assignNumber(p.Range.Topic)
			w.out.topics = append(w.out.topics, &karasuv1.SyncTopicTag{Topic: p.Range.Topic.String()})
			differ = append(differ, p.Range)
		}
	}
	for topic := range listed {
		if matchAny(w.mine, topic) {
			differ = append(differ, commons.Range{Topic: topic})
		}
	}
	rand.Shuffle(len(differ), func(i, j int) { differ[i], differ[j] = differ[j], differ[i] })
	for _, r := range differ {
		if w.relevant(r.Topic) {
			w.queueDays(r)
		}
	}
}

// compareRanges alternates between sending and receiving turns, until one side sends an empty turn. This
// side sends first if ourTurn is true. The result reports whether this side sent the final, empty turn.
func (w *walk) compareRanges(ourTurn bool) (sentFinalTurn bool, err error) {
	for range maxTurns {
		var empty bool
		if ourTurn {
			empty, err = w.sendTurn()
		} else {
			empty, err = w.receiveTurn()
		}
		if err != nil || empty {
			return ourTurn, err
		}
		ourTurn = !ourTurn
	}
	return false, fmt.Errorf("%w: range comparison does not terminate", ErrProtocol)
}

// transfer exchanges the missing records after the ranges have been compared. If sentFinalTurn is true,
// this side ended the comparison, so the peer is the first to request records.
func (w *walk) transfer(ctx context.Context, sentFinalTurn bool) error {
	if w.offersSent == 0 && w.offersRead == 0 {
		return nil
	}
	var wanted []commons.ID
	if sentFinalTurn {
		more, err := w.f.readTurn(func(frame *karasuv1.SyncFrame) error {
			if m := frame.GetWant(); m != nil {
				return appendWants(&wanted, m)
			}
			return unexpected(frame)
		})
		if err != nil {
			return err
		}
		w.res.More = w.res.More || more
		if err := sendRecords(w.f, w.r, wanted, w.res); err != nil {
			return err
		}
	}
	fetch := claim(w.r, w.offered, w.res)
	if err := sendWants(w.f, fetch.ids); err != nil {
		return err
	}
	if err := w.f.endTurn(w.res.More); err != nil {
		return err
	}
	if sentFinalTurn {
		return readRecords(ctx, w.f, w.r, fetch, nil, w.res)
	}
	if err := readRecords(ctx, w.f, w.r, fetch, &wanted, w.res); err != nil {
		return err
	}
	if err := sendRecords(w.f, w.r, wanted, w.res); err != nil {
		return err
	}
	return w.f.endTurn(w.res.More)
}
