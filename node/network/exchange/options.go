package exchange

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// Errors that callers test for with errors.Is.
var (
	// ErrOptions is wrapped by every error about invalid [Options].
	ErrOptions = errors.New("exchange options")
	// ErrPattern means that a topic pattern cannot be parsed.
	ErrPattern = errors.New("topic pattern")
	// ErrTooManyTopics means that the node has reached its limit of joined
	// topics.
	ErrTooManyTopics = errors.New("too many topics joined")
	// ErrNotStarted means that the exchange has not been started, or is closed.
	ErrNotStarted = errors.New("exchange is not running")
	// ErrOutdated means that a record cannot be published because its key already has a newer revision, or
	// a different record with the same revision.
	ErrOutdated = errors.New("record is superseded by a newer revision")
	// ErrBlocked is what [Options.Admit] returns for a record that the operator does not want to forward.
	ErrBlocked = errors.New("this node has stopped forwarding it; see karasu peers ignore")
)

// Defaults of [Options].
const (
	// DefaultSyncInterval is how often a node reconciles with a random peer. If the two nodes are already
	// in sync, each sends one message of a few hundred bytes. In a network of n nodes, a record that
	// gossip failed to deliver reaches every node in about log2(n) intervals.
	DefaultSyncInterval = 30 * time.Second
	// DefaultMaxTopics limits the number of joined topics. Each topic costs a gossip mesh of up to 12
	// peers and one control message per second.
	DefaultMaxTopics = 256
	// DefaultFrameTimeout is how long a peer may take to send or receive one frame of a sync stream,
	// including time for disk access. To transfer a 256 KiB frame in time, a link must carry 9 KiB/s.
	DefaultFrameTimeout = 30 * time.Second
	// DefaultAnnounceInterval is the minimum time between a node's announcements of its topics. An
	// announcement is a record of a few hundred bytes that goes to every node.
	DefaultAnnounceInterval = time.Minute
)

// Store is the part of the commons that the exchange uses; [commons.DB]
// implements it. It must be safe for concurrent use.
type Store interface {
	// Put stores a validated record. If the outcome is [commons.Stored], the record is durable.
	Put(ctx context.Context, r *commons.Record, own bool) (commons.Outcome, error)
	// PutAll stores a batch. After an error, the outcomes cover only a prefix of
	// the batch.
	PutAll(ctx context.Context, records []*commons.Record, own bool) ([]commons.Outcome, error)
	// PutImported stores a batch of others' records that came in a file.
	PutImported(ctx context.Context, records []*commons.Record) ([]commons.Outcome, error)
	// IsImportedContent, IsWithheld, HasRecordsIn and HasRecordsBy are those of [commons.DB].
	IsImportedContent(id commons.ID) bool
	IsWithheld(id commons.ID) bool
	HasRecordsIn(topic model.Topic, countImported bool) bool
	HasRecordsBy(author peer.ID, countImported bool) bool
	// Get returns a record by id; the error wraps [commons.ErrNotFound].
	Get(id commons.ID) (*commons.Record, error)
	// Has reports whether a record is stored.
	Has(id commons.ID) bool
	// NextRevision returns one more than the highest revision stored for the key.
	NextRevision(by commons.Writer, topic model.Topic, key string) uint64
	// Withdrawable reports whether a record is stored under the key and has not been retracted.
	Withdrawable(by commons.Writer, topic model.Topic, key string) bool
	// Entries lists the records that this node offers to peers. If the callback is not nil, only the
	// topics for which it returns true are included.
	Entries(match func(model.Topic) bool) ([]commons.Entry, error)
	// IsOwn reports whether a record was stored as this node's own.
	IsOwn(id commons.ID) bool
	// Ended reports whether r was signed by a host whose delegation the organisation has revoked.
	Ended(r *commons.Record) bool
	// Served counts the stored records by topic.
	Served() []commons.Served
	// Index returns the index of stored records that range-based set reconciliation uses.
	Index() *commons.Index
	// HubIndex is the same for a hub that has exclusions.
	HubIndex() *commons.Index
	// Usage returns the size of the store, at a cost that does not grow with it.
	Usage() commons.Usage
	// UsageOf returns what is stored of one author.
	UsageOf(author peer.ID) commons.AuthorUsage
	// ReplacedBytes returns the size of the earlier revision that storing a record would delete.
	ReplacedBytes(r *commons.Record) int
	// Subscribe returns a channel that signals changes, and a function that
	// unsubscribes.
	Subscribe() (<-chan struct{}, func())
}

// Options configure an exchange. Host, PubSub and Store are required; the other
// fields have defaults.
type Options struct {
	// Host and PubSub are owned by the caller; the exchange does not close them.
	Host   host.Host
	PubSub *pubsub.PubSub
	Store  Store
	// Patterns select the topics whose records this node stores. Empty means [EveryTopic].
	Patterns []string
	// Wanted, if set, returns further patterns, which may change while the node runs. Their topics are reconciled, but
	// not joined. It must be safe for concurrent use.
	Wanted func() []Pattern
	// MaxTopics overrides [DefaultMaxTopics].
	MaxTopics int
	// SyncInterval overrides [DefaultSyncInterval].
	SyncInterval time.Duration
	// FrameTimeout overrides [DefaultFrameTimeout].
	FrameTimeout time.Duration
	// Self returns the identity under which the node signs records. The identity may change while the node
	// runs. Self must be safe for concurrent use. If Self is nil, the host's peer id is used.
	Self func() commons.Writer
	// Admit decides whether to accept an otherwise valid record. It returns an error if the author is not
	// in the circle, or [ErrBlocked]. It must be safe for concurrent use. If Admit is nil, every author is accepted.
	Admit func(*commons.Record) error
	// Quotas limit the records that are accepted, per author and in total.
	Quotas Quotas
	// Seal fills in the revision and organisation name of a draft record, and signs it as this node. It is
	// used for topic announcements; if Seal is nil, the node announces no topics.
	Seal func(draft *karasuv1.Record) (*commons.Record, error)
	// AnnounceOwnOnly limits announcements to the topics in which this node's organisation has published.
	// Every announcement goes to every node, so only a few nodes, such as hubs, should leave it false.
	// Otherwise one new topic makes everyone send to everyone.
	AnnounceOwnOnly bool
	// AnnounceInterval overrides [DefaultAnnounceInterval].
	AnnounceInterval time.Duration
	// Reconciler is the sync protocol to use. The default is the one that [NewRanges] returns.
	Reconciler Reconciler
	// Tap, if set, is called with everything that the exchange sends. For gossip, channel is the topic and
	// data is the record's envelope. For a sync stream, channel is the protocol id and data is the bytes
	// written. Tap must be safe for concurrent use and must not retain data.
	Tap func(channel string, data []byte)
	// Leaving, if set, is called before one of this node's own records is sent to peers. Its second
	// argument is "gossip" or "sync". If it returns an error, the record is not sent. It must be safe for
	// concurrent use.
	Leaving func(r *commons.Record, via string, peers []peer.ID) error
	// Held, if set, reports whether sending is paused. While paused, the node still receives records but
	// does not send or forward any. Held must be safe for concurrent use.
	Held func() bool
	// Forwards, if set, reports whether the node passes on the records of other organisations. It must be
	// safe for concurrent use.
	Forwards func() bool
	// ForwardsImported makes the node also pass on the records that came in files, as a hub does.
	ForwardsImported bool
	// ImportsAnyTopic makes [Exchange.Import] accept the topics that the node does not want from peers.
	ImportsAnyTopic bool
	// ApplyControl, if set, is called at the end of each session until the node has caught up. It must call
	// [Exchange.Reconsider] before it returns if the stored control records have changed whom Admit accepts.
	// It must be safe for concurrent use.
	ApplyControl func(context.Context)
	// Outside, if set, reports that a connected peer is in another network, so that no session with it can
	// succeed. It must be safe for concurrent use.
	Outside func(peer.ID) bool
	// Served, if set, reports whether a connected hub stores every topic that this node wants. The node then
	// gossips in the topics that it publishes in or joined with [Exchange.Join], and in at most 16 others.
	// The rest wait for reconciliation, so Served is ignored if SyncInterval is longer than the default. It must be
	// safe for concurrent use.
	Served func() bool
	// Organisation, if set, is the display name with which Seal signs. An announcement with another name is replaced.
	Organisation string
	// Superseded, if set, is called when a peer sends an outdated revision of one of this node's own
	// records. The argument is the outdated record. Superseded must be safe for concurrent use.
	Superseded func(context.Context, *commons.Record)
	// Returned, if set, is called before this node's own records are stored that came from a peer or a file.
	// After an error, they are not stored. Returned must be safe for concurrent use.
	Returned func([]*commons.Record) error
	// Received, if set, is called with each new record of another node once it is stored. It must be safe for concurrent use.
	Received func(*commons.Record)
	// Vouched, if set, is called with the author of a record that is new to this node, that is in a file, or that is
	// withheld here and offered by its signer or by a hub. It must be safe for concurrent use.
	Vouched func(author peer.ID)
	// HasExclusions, if set, reports that a peer is a hub of this node which blocks some records. It must be safe for
	// concurrent use.
	HasExclusions func(peer.ID) bool
	// Receipts, if set, is told when a sync session shows that a peer has stored an awaited record.
	Receipts Receipts
	// Hubs, if set, lists the connected hubs, which are expected to store this node's records; see
	// [Exchange.Unconfirmed]. It must be safe for concurrent use.
	Hubs func() []peer.ID
	// Unconfirmed is the result of [Exchange.Unconfirmed] when the node last stopped.
	Unconfirmed []commons.ID
	// Now returns the current time. If it is nil, time.Now is used.
	Now func() time.Time
	// Logger may be nil.
	Logger *slog.Logger
}

func (o Options) withDefaults() (Options, []Pattern, error) {
	if o.Host == nil || o.PubSub == nil || o.Store == nil {
		return o, nil, fmt.Errorf("%w: host, pubsub and store are required", ErrOptions)
	}
	if o.Vouched == nil {
		o.Vouched = func(peer.ID) {}
	}
	patterns, err := ParsePatterns(o.Patterns)
	if err != nil {
		return o, nil, err
	}
	if o.Self == nil {
		own := commons.Writer{Organisation: o.Host.ID()}
		o.Self = func() commons.Writer { return own }
	}
	if o.MaxTopics == 0 {
		o.MaxTopics = DefaultMaxTopics
	}
	if o.SyncInterval == 0 {
		o.SyncInterval = DefaultSyncInterval
	}
	if o.SyncInterval > DefaultSyncInterval {
		o.Served = nil
	}
	if o.FrameTimeout == 0 {
		o.FrameTimeout = DefaultFrameTimeout
	}
	if o.AnnounceInterval == 0 {
		o.AnnounceInterval = DefaultAnnounceInterval
	}
	if o.AnnounceInterval < 0 || o.MaxTopics < 0 || o.SyncInterval < 0 || o.FrameTimeout < 0 {
		return o, nil, fmt.Errorf("%w: limits and intervals must be positive", ErrOptions)
	}
	if o.Quotas, err = o.Quotas.withDefaults(); err != nil {
		return o, nil, err
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Tap == nil {
		o.Tap = func(string, []byte) {}
	}
	if o.Held == nil {
		o.Held = func() bool { return false }
	}
	if o.Forwards == nil {
		o.Forwards = func() bool { return true }
	}
	if o.ApplyControl == nil {
		o.ApplyControl = func(context.Context) {}
	}
	if o.Outside == nil {
		o.Outside = func(peer.ID) bool { return false }
	}
	if o.Leaving == nil {
		o.Leaving = func(*commons.Record, string, []peer.ID) error { return nil }
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	o.Logger = o.Logger.With("component", "exchange")
	if o.Reconciler == nil {
		o.Reconciler = NewRanges(o.FrameTimeout)
	}
	return o, patterns, nil
}
