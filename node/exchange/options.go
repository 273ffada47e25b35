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
	// ErrOutdated means that the commons hold a newer record, or another one of the
	// same revision, under the same key.
	ErrOutdated = errors.New("record is superseded by a newer revision")
)

// Defaults of [Options].
const (
	// DefaultSyncInterval is how often a node reconciles with a random peer. Two
	// nodes that are in sync exchange one message of a few hundred bytes. With n
	// nodes, a record that gossip lost spreads in about log2(n) intervals.
	DefaultSyncInterval = 30 * time.Second
	// DefaultMaxTopics limits the joined topics. Each costs a mesh of up to 12
	// peers and one control message per second.
	DefaultMaxTopics = 256
	// DefaultFrameTimeout is how long a peer may take for one frame of a sync
	// stream, including its disk access. A frame of 256 KiB needs 9 KiB/s.
	DefaultFrameTimeout = 30 * time.Second
	// DefaultAnnounceInterval is the minimum time between two announcements of a
	// node. Each is a record of a few hundred bytes that goes to every node.
	DefaultAnnounceInterval = time.Minute
)

// Store is the part of the commons that the exchange uses; [commons.DB]
// implements it. It must be safe for concurrent use.
type Store interface {
	// Put stores a validated record. A record that it reports as stored is
	// durable.
	Put(ctx context.Context, r *commons.Record, own bool) (commons.Outcome, error)
	// PutAll stores a batch. After an error, the outcomes cover only a prefix of
	// the batch.
	PutAll(ctx context.Context, records []*commons.Record, own bool) ([]commons.Outcome, error)
	// Get returns a record by id; the error wraps [commons.ErrNotFound].
	Get(id commons.ID) (*commons.Record, error)
	// Has reports whether a record is stored.
	Has(id commons.ID) bool
	// NextRevision returns the highest revision under a key, plus one.
	NextRevision(by commons.Writer, topic model.Topic, key string) uint64
	// Withdrawable reports whether a key holds a record that has not been
	// retracted.
	Withdrawable(by commons.Writer, topic model.Topic, key string) bool
	// Entries lists the records that are offered to peers. A nil match selects
	// every topic.
	Entries(match func(model.Topic) bool) ([]commons.Entry, error)
	// IsOwn reports whether a record was stored as this node's own.
	IsOwn(id commons.ID) bool
	// Ended reports whether the organisation has revoked the delegation that a
	// record was signed under.
	Ended(r *commons.Record) bool
	// Served counts the stored records by topic.
	Served() []commons.Served
	// Index returns the range index of those records.
	Index() *commons.Index
	// Authors returns the number and size of the stored records of each author.
	Authors() map[peer.ID]commons.AuthorInfo
	// AuthorTopics lists the topics of each author.
	AuthorTopics() map[peer.ID][]model.Topic
	// Subscribe returns a channel that signals changes, and a function that
	// unsubscribes.
	Subscribe() (<-chan struct{}, func())
}

// Options configure an exchange. Host, PubSub and Store are required; the other
// fields have defaults.
type Options struct {
	// Host and PubSub belong to the network. The exchange closes neither.
	Host   host.Host
	PubSub *pubsub.PubSub
	Store  Store
	// Patterns select the topics whose records are wanted. Empty means
	// [EveryTopic].
	Patterns []string
	// MaxTopics overrides [DefaultMaxTopics].
	MaxTopics int
	// SyncInterval overrides [DefaultSyncInterval].
	SyncInterval time.Duration
	// FrameTimeout overrides [DefaultFrameTimeout].
	FrameTimeout time.Duration
	// Self returns the identity under which the node signs, which may change. It
	// must be safe for concurrent use. Nil means the host's own identity.
	Self func() commons.Writer
	// Admit returns an error for a valid record whose author is not in the
	// circle. It must be safe for concurrent use. Nil accepts every author.
	Admit func(*commons.Record) error
	// Quotas limit what is accepted from one author.
	Quotas Quotas
	// Seal signs a record as this node, filling in the revision and the
	// organisation's name. If it is nil, the node announces no topics.
	Seal func(draft *karasuv1.Record) (*commons.Record, error)
	// AnnounceInterval overrides [DefaultAnnounceInterval].
	AnnounceInterval time.Duration
	// TopicScore, if set, is how the gossip layer scores peers in each topic.
	TopicScore *pubsub.TopicScoreParams
	// Reconciler overrides [NewRanges].
	Reconciler Reconciler
	// Tap, if set, receives everything that the exchange sends: the topic and
	// envelope of a published record, or the protocol and bytes of a sync frame.
	// It must be safe for concurrent use and must not retain data.
	Tap func(channel string, data []byte)
	// Leaving, if set, is called before one of this node's records is sent to
	// peers; via is "gossip" or "sync". If it returns an error, the record is not
	// sent. It must be safe for concurrent use.
	Leaving func(r *commons.Record, via string, peers []peer.ID) error
	// Held, if set, reports whether sending is paused. Records are then still
	// received, but none is sent or forwarded. It must be safe for concurrent
	// use.
	Held func() bool
	// Superseded, if set, receives this node's records that a peer still offers although a higher
	// revision is stored here. It must be safe for concurrent use.
	Superseded func(context.Context, *commons.Record)
	// Now is the clock; nil is time.Now.
	Now func() time.Time
	// Logger may be nil.
	Logger *slog.Logger
}

func (o Options) withDefaults() (Options, []Pattern, error) {
	if o.Host == nil || o.PubSub == nil || o.Store == nil {
		return o, nil, fmt.Errorf("%w: host, pubsub and store are required", ErrOptions)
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
