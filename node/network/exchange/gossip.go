package exchange

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/commons"
)

const (
	// subscriptionBuffer is how many messages of a topic may wait to be stored.
	// Further messages are dropped and arrive later by reconciliation.
	subscriptionBuffer = 256
	// storeBatch is how many received records are written at once.
	storeBatch = 256
	// topicValidations limits concurrent validations per topic.
	topicValidations = 64
)

// joinedTopic holds the GossipSub handles of a topic that the node has joined, and the reason for joining
// it.
type joinedTopic struct {
	topic *pubsub.Topic
	sub   *pubsub.Subscription
	peers *pubsub.TopicEventHandler
	why   interest
}

// interest is the reason why a topic was joined. If several reasons apply, the one with the highest value
// is kept.
type interest int

const (
	// announced means that the topic matches a pattern and another node has announced it.
	announced interest = iota
	// learned means that the topic matches a pattern and some of its records have arrived.
	learned
	// published means that this node has published records in the topic.
	published
	// byName means that the user joined the topic explicitly, regardless of the
	// patterns.
	byName
)

// hasCapacity reports whether the topic limit allows joining one more topic for the given reason. The
// limit applies separately to the topics that the user chose and to those discovered from peers, so peers
// cannot use up the user's share.
func (e *Exchange) hasCapacity(why interest) bool {
	asked, brought, followed := 0, 0, 0
	for t, j := range e.topics {
		switch {
		case t == commons.ControlTopic():
		case j.why >= published:
			asked++
		default:
			brought++
			if j.why == announced {
				followed++
			}
		}
	}
	switch {
	case why >= published:
		return asked < e.opts.MaxTopics
	case why == announced && followed >= e.opts.MaxTopics/2:
		return false
	}
	return brought < e.maxUnused()
}

// Join subscribes to a topic, even if no pattern matches it, and starts fetching its records. It is
// idempotent. The error wraps [ErrTooManyTopics] if the topic limit is reached.
func (e *Exchange) Join(topic model.Topic) error {
	if err := topic.Validate(); err != nil {
		return err
	}
	fresh, err := e.join(topic, byName)
	if err == nil && fresh {
		e.nudge(topic, 0)
	}
	return err
}

// join subscribes to a topic, and reports whether the caller should start fetching its records. That is
// the case for a new subscription. It is also the case when the user first asks for a topic outside the
// node's patterns, because earlier sync sessions skipped that topic.
func (e *Exchange) join(topic model.Topic, why interest) (fresh bool, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed || !e.started {
		return false, ErrNotStarted
	}
	if j := e.topics[topic]; j != nil {
		fresh = why == byName && j.why != byName && !matchAny(e.patterns, topic)
		j.why = max(j.why, why)
		return fresh, nil
	}
	if topic != commons.ControlTopic() && !e.hasCapacity(why) {
		if why >= published || !e.served.Load() { // a served node omits topics by choice
			e.counters.refused(TopicLimit)
		}
		return false, fmt.Errorf("%w: %d", ErrTooManyTopics, len(e.topics))
	}
	name := topic.String()
	validate := func(_ context.Context, from peer.ID, m *pubsub.Message) pubsub.ValidationResult {
		return e.validate(topic, from, m)
	}
	if err := e.opts.PubSub.RegisterTopicValidator(name, validate, pubsub.WithValidatorConcurrency(topicValidations)); err != nil {
		return false, fmt.Errorf("join %s: %w", name, err)
	}
	j := &joinedTopic{why: why}
	if j.topic, err = e.opts.PubSub.Join(name); err != nil {
		return false, errors.Join(fmt.Errorf("join %s: %w", name, err), e.opts.PubSub.UnregisterTopicValidator(name))
	}
	if j.sub, err = j.topic.Subscribe(pubsub.WithBufferSize(subscriptionBuffer)); err != nil {
		return false, errors.Join(fmt.Errorf("join %s: %w", name, err), closeTopic(j.topic), e.opts.PubSub.UnregisterTopicValidator(name))
	}
	if j.peers, err = j.topic.EventHandler(); err != nil {
		j.sub.Cancel()
		return false, errors.Join(fmt.Errorf("join %s: %w", name, err), closeTopic(j.topic), e.opts.PubSub.UnregisterTopicValidator(name))
	}
	e.topics[topic] = j
	e.work.Go(func() { e.listen(j) })
	return true, nil
}

// listen handles a topic's messages and new peers, until the node leaves the topic or the exchange closes.
//
//nolint:contextcheck,nolintlint // it outlives the call that joined the topic
func (e *Exchange) listen(j *joinedTopic) {
	subscribed, stop := context.WithCancel(e.ctx)
	defer stop() // cancelling the handler of peer events does not wake its reader
	e.work.Go(func() { e.welcome(subscribed, j.peers) })
	e.receive(j.sub)
}

// drop leaves a joined topic while the exchange goes on running. The caller holds e.mu.
func (e *Exchange) drop(topic model.Topic) {
	j := e.topics[topic]
	delete(e.topics, topic)
	if err := e.leave(topic, j); err != nil {
		e.opts.Logger.Error("cannot leave topic", "topic", topic.String(), "error", err)
	}
}

// leave undoes join.
func (e *Exchange) leave(topic model.Topic, j *joinedTopic) error {
	j.sub.Cancel()
	j.peers.Cancel()
	err := errors.Join(closeTopic(j.topic), e.opts.PubSub.UnregisterTopicValidator(topic.String()))
	if errors.Is(err, context.Canceled) {
		return nil // The gossip layer is already closed.
	}
	return err
}

// closeTopic closes a topic whose subscription was just cancelled. It retries, because Topic.Close fails
// until GossipSub has processed the cancellation.
func closeTopic(t *pubsub.Topic) error {
	err := t.Close()
	for i := 0; i < 100 && err != nil && !errors.Is(err, context.Canceled); i++ {
		time.Sleep(time.Millisecond)
		err = t.Close()
	}
	return err
}

// welcome schedules a sync session with each peer that joins the topic, because that peer has missed the
// topic's earlier gossip.
func (e *Exchange) welcome(ctx context.Context, events *pubsub.TopicEventHandler) {
	for {
		ev, err := events.NextPeerEvent(ctx)
		if err != nil {
			return
		}
		if ev.Type == pubsub.PeerJoin {
			e.scheduleSoon(ev.Peer, e.recent())
		}
	}
}

// validate is the GossipSub topic validator. If it accepts a message, it stores the decoded record in
// ValidatorData, where [Exchange.receive] picks it up.
func (e *Exchange) validate(topic model.Topic, from peer.ID, m *pubsub.Message) pubsub.ValidationResult {
	if from == e.self {
		return pubsub.ValidationAccept // This node sent the record and has already stored it.
	}
	if e.ctx.Err() != nil {
		return pubsub.ValidationIgnore // After Shutdown, the store may be closed.
	}
	now := e.opts.Now()
	if e.greylist.listed(from, now) {
		e.counters.refused(Greylisted)
		return pubsub.ValidationIgnore
	}
	r, refusal := e.validator.Check(topic, m.GetData(), Gossip)
	if refusal == nil && (e.opts.Held() || !e.opts.Forwards()) { // GossipSub forwards every message that is accepted
		e.scheduleSoon(from, commons.DayOf(r.Created))
		return pubsub.ValidationIgnore
	}
	if refusal == nil {
		m.ValidatorData = r
		return pubsub.ValidationAccept
	}
	e.counters.refused(refusal.Reason)
	if refusal.Verdict == Reject {
		e.offence(from, refusal, now)
		return pubsub.ValidationReject
	}
	return pubsub.ValidationIgnore
}

// receive passes the validated records of one topic's subscription to writeLoop.
func (e *Exchange) receive(sub *pubsub.Subscription) {
	for {
		m, err := sub.Next(e.ctx)
		if err != nil {
			return // The subscription was cancelled, or the gossip layer is closed.
		}
		r, ok := m.ValidatorData.(*commons.Record)
		if !ok {
			continue // This node published the message.
		}
		select {
		case e.received <- r:
		case <-e.ctx.Done():
			return
		}
	}
}

// writeLoop stores the records received by gossip. Records that are waiting in the queue are written as
// one batch.
func (e *Exchange) writeLoop() {
	for {
		var batch []*commons.Record
		select {
		case r := <-e.received:
			batch = append(batch, r)
		case <-e.ctx.Done():
			return
		}
	drain:
		for len(batch) < storeBatch {
			select {
			case r := <-e.received:
				batch = append(batch, r)
			default:
				break drain
			}
		}
		if _, err := e.store(e.ctx, batch); err != nil && e.ctx.Err() == nil {
			// Dropping the batch is safe: reconciliation will fetch the records again.
			e.opts.Logger.Error("cannot store gossiped records", "records", len(batch), "error", err)
		}
	}
}

// joinOwn joins the topics in which this node's organisation published before the node started.
func (e *Exchange) joinOwn() {
	for _, t := range e.ownTopics() {
		if _, err := e.join(t, published); err != nil && !errors.Is(err, ErrTooManyTopics) {
			e.opts.Logger.Error("cannot join topic", "topic", t.String(), "error", err)
		}
	}
}

// joinLearned joins those of the given topics that match this node's patterns. Callers pass the topics of
// received or stored records.
func (e *Exchange) joinLearned(topics []model.Topic) {
	disclosure := e.Disclosure()
	for _, t := range topics {
		if !matchAny(e.patterns, t) || !disclosure.NamesTopic(t) {
			continue
		}
		fresh, err := e.join(t, learned)
		switch {
		case errors.Is(err, ErrTooManyTopics):
			e.limitNotice.Do(func() {
				e.opts.Logger.Info("the records of further topics arrive by reconciliation instead of gossip", "topics", e.maxUnused())
			})
		case errors.Is(err, ErrNotStarted):
			return
		case err != nil:
			e.opts.Logger.Error("cannot join topic", "topic", t.String(), "error", err)
		case fresh:
			e.nudge(t, e.recent())
		}
	}
}

// Topics lists the joined topics, sorted by name. It omits [commons.ControlTopic], which every node joins.
func (e *Exchange) Topics() []model.Topic {
	e.mu.Lock()
	defer e.mu.Unlock()
	out := make([]model.Topic, 0, len(e.topics))
	for t := range e.topics {
		if t != commons.ControlTopic() {
			out = append(out, t)
		}
	}
	slices.SortFunc(out, compareTopics)
	return out
}

// TopicPeers lists connected peers that have joined a topic.
func (e *Exchange) TopicPeers(topic model.Topic) []peer.ID {
	return e.opts.PubSub.ListPeers(topic.String())
}
