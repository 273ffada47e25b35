package exchange

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/event"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/host/eventbus"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/commons"
)

const (
	// eventBuffer is the capacity of the queue of connection events.
	eventBuffer = 256
	// maxGossipBatch is the maximum number of records in a batch that is published by gossip. Larger
	// batches are sent by reconciliation. Gossip delivers each record about six times to every node and
	// adds a second signature. Reconciliation delivers each record once, but takes several round trips per
	// hop.
	maxGossipBatch = 16
	// maxNamedErrors limits how many individual errors appear in the error message for a batch.
	maxNamedErrors = 5
)

// Exchange sends and receives records. Create it with [New], call Start, and
// call Close before closing the network and the commons. All methods are safe
// for concurrent use.
type Exchange struct {
	opts      Options
	patterns  []Pattern
	self      peer.ID
	validator *Validator
	counters  *counters
	greylist  *greylist
	fetches   *fetches
	clones    *cloneDetector
	missed    *missedRecords
	// sessionQueued wakes spreadLoop when a sync session has been queued.
	sessionQueued chan struct{}
	// received is the queue of validated gossip records that are waiting to be written to disk.
	received chan *commons.Record
	// outbound is a semaphore that limits the sessions that this node initiates.
	outbound chan struct{}
	// full is a semaphore that limits the outbound sessions that compare all records, not only recent
	// ones.
	full chan struct{}
	// refusing is a semaphore that limits the inbound streams on which a refusal is being sent.
	refusing chan struct{}
	// served is the latest result of [Options.Served].
	served atomic.Bool
	// reconsidered counts the calls of Reconsider.
	reconsidered atomic.Uint64
	// limitNotice logs once that the node has reached its limit of topics.
	limitNotice sync.Once

	// fetchingFirst counts the calls of FetchFirst that are running, and priorityUntil is when bulk sessions stop
	// yielding to them.
	fetchingFirst atomic.Int32
	priorityUntil atomic.Pointer[time.Time]

	// ctx is cancelled when the exchange closes.
	ctx    context.Context
	cancel context.CancelFunc
	// work tracks the goroutines that Close waits for.
	work sync.WaitGroup

	mu                sync.Mutex
	started           bool
	closed            bool
	topics            map[model.Topic]*joinedTopic
	announcementCache map[commons.ID]*announcement
	peers             map[peer.ID]*peerState
	inbound           int
	caughtUp          bool
	events            event.Subscription
	// questions holds who waits for the next reconciliation with each peer. A peer has an entry while
	// answerQuestions runs for it.
	questions map[peer.ID][]chan<- reconciled
}

// New validates the options and returns an exchange, which is inactive until Start is called. The error
// wraps [ErrOptions] or [ErrPattern].
func New(opts Options) (*Exchange, error) {
	opts, patterns, err := opts.withDefaults()
	if err != nil {
		return nil, err
	}
	validator, err := NewValidator(opts.Store, opts.Self, opts.Admit, opts.Quotas, opts.Now)
	if err != nil {
		return nil, err
	}
	if control := Pattern(commons.ControlTopic()); !matchAny(patterns, commons.ControlTopic()) {
		patterns = append(patterns, control)
	}
	e := &Exchange{
		opts:          opts,
		patterns:      patterns,
		self:          opts.Host.ID(),
		validator:     validator,
		counters:      newCounters(),
		greylist:      newGreylist(),
		fetches:       newFetches(),
		clones:        newCloneDetector(opts.Now()),
		missed:        newMissedRecords(opts.Store, opts.Unconfirmed),
		sessionQueued: make(chan struct{}, 1),
		received:      make(chan *commons.Record, storeBatch),
		outbound:      make(chan struct{}, maxOutbound),
		full:          make(chan struct{}, maxFull),
		refusing:      make(chan struct{}, maxRefusing),
		topics:        make(map[model.Topic]*joinedTopic),
		peers:         make(map[peer.ID]*peerState),
		questions:     make(map[peer.ID][]chan<- reconciled),
	}
	e.ctx, e.cancel = context.WithCancel(context.Background())
	return e, nil
}

// Start joins the topics of the stored records and starts gossip and
// reconciliation.
func (e *Exchange) Start(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := e.start(); err != nil {
		return err
	}
	e.validator.prepare()
	if _, err := e.join(commons.ControlTopic(), published); err != nil {
		return errors.Join(err, e.Close())
	}
	// A node that may be served assumes so at first, since it would otherwise join topics only to leave them.
	e.served.Store(e.opts.Served != nil)
	e.joinOwn()
	e.joinLearned(e.storedTopics())
	if e.opts.Served != nil {
		e.work.Go(e.followHub)
	}
	e.work.Go(e.announceLoop)
	for _, id := range e.syncPeers() {
		e.greet(id)
	}
	return nil
}

func (e *Exchange) start() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.started || e.closed {
		return fmt.Errorf("%w: already started or closed", ErrNotStarted)
	}
	sub, err := e.opts.Host.EventBus().Subscribe([]any{
		new(event.EvtPeerIdentificationCompleted),
		new(event.EvtPeerProtocolsUpdated),
		new(event.EvtPeerConnectednessChanged),
	}, eventbus.Name("karasu/exchange"), eventbus.BufSize(eventBuffer))
	if err != nil {
		return fmt.Errorf("exchange: watching connections: %w", err)
	}
	e.events = sub
	e.started = true
	e.work.Go(func() { e.eventLoop(sub) })
	e.work.Go(e.writeLoop)
	e.work.Go(e.periodicLoop)
	e.work.Go(e.spreadLoop)
	e.opts.Host.SetStreamHandler(e.opts.Reconciler.Protocol(), e.handleStream)
	return nil
}

// Close stops the exchange and waits for its goroutines. Records that were
// received but not yet stored are dropped; reconciliation fetches them again.
// Close is idempotent.
func (e *Exchange) Close() error {
	topics, err := e.stop()
	errs := []error{err}
	for t, j := range topics {
		errs = append(errs, e.leave(t, j))
	}
	return errors.Join(errs...)
}

// Shutdown is like [Exchange.Close] for a caller that closes the network next. It does not leave the topics,
// because peers would then refuse the node in their meshes for a while, even after a restart.
func (e *Exchange) Shutdown() error {
	_, err := e.stop()
	return err
}

// stop ends the exchange's goroutines, and returns the topics that are still joined.
func (e *Exchange) stop() (map[model.Topic]*joinedTopic, error) {
	e.mu.Lock()
	began := e.started && !e.closed
	e.closed = true
	e.cancel()
	topics := e.topics
	e.topics = make(map[model.Topic]*joinedTopic)
	events := e.events
	e.mu.Unlock()
	if !began {
		return nil, nil
	}
	e.opts.Host.RemoveStreamHandler(e.opts.Reconciler.Protocol())
	err := events.Close()
	e.work.Wait()
	return topics, err
}

// checkRunning returns [ErrNotStarted] unless the exchange is started and not
// closed.
func (e *Exchange) checkRunning() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.started || e.closed {
		return ErrNotStarted
	}
	return nil
}

// Publish stores some of this node's records with few fsync calls, and returns once they are on disk. They then reach
// every interested node: by gossip, or by reconciliation if they are more than 16. A record that is already stored is
// gossiped again.
//
// If some records fail, the rest are still published. The error wraps [ErrOutdated] for a record that is not the
// newest revision of its key, and a [*RefusalError] for one that other nodes would refuse.
func (e *Exchange) Publish(ctx context.Context, records []*commons.Record) error {
	if err := e.checkRunning(); err != nil {
		return err
	}
	var errs []error
	accepted := make([]*commons.Record, 0, len(records))
	for _, r := range records {
		if r == nil {
			errs = append(errs, fmt.Errorf("%w: no record", ErrOptions))
			continue
		}
		refusal := e.validator.judge(r, r.Topic, Sync)
		if refusal != nil && refusal.Reason != Duplicate && refusal.Reason != Stale {
			errs = append(errs, fmt.Errorf("publish %s: %w", r.Key, refusal))
			continue
		}
		if refusal == nil {
			e.validator.Stored(r) // count r against the quotas before checking the next record
		}
		accepted = append(accepted, r)
	}
	outcomes, err := e.opts.Store.PutAll(ctx, accepted, true)
	if err != nil {
		errs = append(errs, fmt.Errorf("publish: %w", err))
	}
	gossiped, bulk := make(map[model.Topic]struct{}), make(map[model.Topic]struct{})
	oldest := e.recent()
	for i, r := range accepted[:min(len(accepted), len(outcomes))] {
		if outcomes[i] == commons.Stale || outcomes[i] == commons.Equivocation {
			errs = append(errs, fmt.Errorf("publish %s: %w", r.Key, ErrOutdated))
			continue
		}
		e.clones.signed(r)
		_, err := e.join(r.Topic, published)
		if errors.Is(err, ErrTooManyTopics) {
			err = nil
		}
		if len(accepted) > maxGossipBatch && r.Topic != commons.ControlTopic() {
			bulk[r.Topic], oldest = struct{}{}, min(oldest, commons.DayOf(r.Created))
		} else if gossiped[r.Topic] = struct{}{}; err == nil {
			err = e.gossip(ctx, r)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("publish %s: stored, but not gossiped: %w", r.Key, err))
		}
	}
	for t := range gossiped {
		e.nudge(t, e.recent())
	}
	e.spread(e.self, bulk, oldest)
	return joinFirst(errs)
}

// joinFirst is like errors.Join, but the message quotes only the first maxNamedErrors errors.
func joinFirst(errs []error) error {
	if len(errs) <= maxNamedErrors {
		return errors.Join(errs...)
	}
	return batchError(errs)
}

type batchError []error

func (e batchError) Unwrap() []error { return e }

func (e batchError) Error() string {
	return fmt.Sprintf("%v\nand %d more", errors.Join(e[:maxNamedErrors]...), len(e)-maxNamedErrors)
}

func (e *Exchange) gossip(ctx context.Context, r *commons.Record) error {
	e.mu.Lock()
	j := e.topics[r.Topic]
	e.mu.Unlock()
	if j == nil || e.opts.Held() {
		return nil // The topic is not joined, or sending is paused. Reconciliation will deliver the record.
	}
	if peers := e.TopicPeers(r.Topic); len(peers) > 0 {
		if err := e.opts.Leaving(r, "gossip", peers); err != nil {
			return err
		}
	}
	e.opts.Tap(r.Topic.String(), r.Envelope)
	if err := j.topic.Publish(ctx, r.Envelope); err != nil {
		return err
	}
	e.counters.add(func(s *Stats) { s.RecordsOut++ })
	return nil
}

// Stats returns the counters since the exchange was created.
func (e *Exchange) Stats() Stats {
	s := e.counters.stats()
	s.Topics = len(e.Topics())
	return s
}

func compareTopics(a, b model.Topic) int { return cmp.Compare(a.String(), b.String()) }
