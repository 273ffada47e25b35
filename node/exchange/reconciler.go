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

// Reconciler synchronises two nodes' records in the topics that they want, in
// sessions over a stream. It keeps no state between sessions and must be safe
// for concurrent use.
//
// Errors wrap [ErrProtocol] if the peer is at fault, [ErrTooSlow] after a
// timeout, and [ErrRefused] if the peer declines. Both sides return as soon as
// the stream fails.
type Reconciler interface {
	// Protocol names the stream protocol, version included.
	Protocol() protocol.ID
	// Initiate and Respond run the two sides of a session.
	Initiate(ctx context.Context, s Stream, r Replica) (Result, error)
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
	// Stored counts the new records, Refused those that were not accepted, and
	// Sent those that were sent to the peer.
	Stored, Refused, Sent int
	// Wants are the peer's patterns.
	Wants []Pattern
	// Busy counts the ids that were skipped because another session was fetching
	// them.
	Busy int
	// More is set if the session's limits left work for another session.
	More bool
	// Full is set if the session compared all wanted records, not only recent
	// ones.
	Full bool
}

// Replica is a session's view of the node. Each session has its own replica;
// the node serves many sessions at once.
type Replica interface {
	// Peer returns the id of the other side.
	Peer() peer.ID
	// Snapshot returns the ids that are stored now. It is shared and must not be
	// modified.
	Snapshot() (*Snapshot, error)
	// Index returns the range index of the stored records. It may change during
	// the session.
	Index() *commons.Index
	// Since returns the earliest creation day that an outbound session covers; 0
	// means all days.
	Since() commons.Day
	// Patterns returns the patterns of the wanted topics.
	Patterns() []Pattern
	// Claim reserves records for fetching. It returns the ids that are not
	// stored, not recently refused and not being fetched by another session. busy
	// counts those that another session is fetching.
	Claim(ids []commons.ID) (fetch []commons.ID, busy int)
	// Envelope returns a record to send. The error wraps [commons.ErrNotFound] if
	// the record is not stored or must no longer be sent.
	Envelope(id commons.ID) ([]byte, error)
	// Admit validates and stores fetched records. asked maps each requested id to
	// its topic, and Admit deletes the ids that arrive. The error wraps
	// [ErrProtocol] if the peer sent an unrequested record or too many invalid
	// ones; any other error is local.
	Admit(ctx context.Context, asked map[commons.ID]model.Topic, envelopes [][]byte) (stored, refused int, err error)
	// Sent counts n records as sent.
	Sent(n int)
}
