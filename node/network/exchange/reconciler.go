package exchange

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/commons"
)

// Errors that end a session.
var (
	// ErrProtocol means that the peer violated the protocol.
	ErrProtocol = errors.New("sync protocol violation")
	// ErrTooSlow means that the peer missed a deadline.
	ErrTooSlow = errors.New("sync peer is too slow")
	// ErrRefused means that the peer declined to start a session.
	ErrRefused = errors.New("sync refused by the peer")
)

// Reconciler implements a sync protocol. In a session, two nodes compare their records over a stream, and
// each fetches the missing records of the topics that it wants. A Reconciler keeps no state between
// sessions and must be safe for concurrent use.
//
// Errors wrap [ErrProtocol] if the peer is at fault, [ErrTooSlow] after a timeout, and [ErrRefused] if the
// peer declines the session. Initiate and Respond return as soon as the stream fails.
type Reconciler interface {
	// Protocol names the stream protocol, version included.
	Protocol() protocol.ID
	// Initiate runs a session as the side that opened the stream.
	Initiate(ctx context.Context, s Stream, r Replica) (Result, error)
	// Respond runs a session as the side that accepted the stream.
	Respond(ctx context.Context, s Stream, r Replica) (Result, error)
}

// Stream is the part of a libp2p stream that a reconciler uses.
type Stream interface {
	io.Reader
	io.Writer
	SetReadDeadline(time.Time) error
	SetWriteDeadline(time.Time) error
}

// Result is the outcome of a session.
type Result struct {
	// Stored counts the received records that were stored.
	Stored int
	// Refused counts the received records that were refused.
	Refused int
	// Sent counts the records sent to the peer.
	Sent int
	// Wants holds the patterns of the topics that the peer wants.
	Wants []Pattern
	// Busy counts the ids that were skipped because another session was fetching
	// them. It is also positive if the session may have refused records that are now acceptable.
	Busy int
	// More is set if the session's limits left work for another session.
	More bool
	// Full is set if the session compared all wanted records, not only recent
	// ones.
	Full bool
	// Comparison is nil if the reconciler does not report which records the peer lacks.
	Comparison *Comparison
	// Partial is set if the initiator compared only the topics that it wants first. Wants is then not all that an
	// initiating peer wants.
	Partial bool
	// listed has the topics that the responder of a partial session stores, with their records if it stated them.
	listed map[model.Topic]int
}

// Replica gives a sync session access to the local node's records. Many sessions may run at once, each
// with its own Replica.
type Replica interface {
	// Peer returns the id of the other side.
	Peer() peer.ID
	// Index returns the index of stored records that range-based set reconciliation uses. The index may
	// change during the session.
	Index() *commons.Index
	// Since returns the earliest creation day of the records to compare, or zero for all records. It
	// applies only to sessions that this node initiates.
	Since() commons.Day
	// Patterns returns the patterns of the wanted topics.
	Patterns() []Pattern
	// Claim reserves records for this session to fetch. It skips records that are stored, were recently
	// refused, or are being fetched by another session. It returns the reserved ids, and the number of
	// records that another session is fetching.
	Claim(ids []commons.ID) (fetch []commons.ID, busy int)
	// Envelope returns the signed envelope of a record, for sending to the peer. The error wraps
	// [commons.ErrNotFound] if the record is not stored or must no longer be sent.
	Envelope(id commons.ID) ([]byte, error)
	// Admit validates and stores fetched records. topicByID maps each requested id to its topic, and Admit
	// deletes an entry when that record arrives. The error wraps [ErrProtocol] if the peer sent an
	// unrequested record or too many invalid records. Any other error is a local failure.
	Admit(ctx context.Context, topicByID map[commons.ID]model.Topic, envelopes [][]byte) (stored, refused int, err error)
	// Sent adds n to the count of records sent to peers.
	Sent(n int)
	// NamesTopic reports whether this side may be the first to name a stored topic.
	NamesTopic(topic model.Topic) bool
	// offers reports whether the peer may have a stored record.
	offers(topic model.Topic, id commons.ID) bool
	// isPartial reports that this side initiates a partial session.
	isPartial() bool
	// statedRecords returns the numbers of records that this side reveals of its topics.
	statedRecords() map[model.Topic]int
}
