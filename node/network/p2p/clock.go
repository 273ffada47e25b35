package p2p

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
)

const (
	// clockProtocol lets a node read a peer's clock. The response is the Unix time in milliseconds, as 8
	// big-endian bytes. Comparing clocks helps diagnosis: records are validated by their dates, so a node
	// with a wrong clock is silently isolated.
	clockProtocol protocol.ID = "/karasu/clock/1"
	clockBytes                = 8
	clockTimeout              = 5 * time.Second
	// maxClocks limits the peers that one diagnosis queries.
	maxClocks = 16
	// latestClock is the latest valid time that a peer may report, in Unix milliseconds (the year 2248).
	// The earliest is 0 (1970).
	latestClock = 1 << 43
)

var errClock = errors.New("response contains no valid time")

// Clock is the offset of a peer's clock.
type Clock struct {
	Peer peer.ID
	// Ahead is how far the peer's clock is ahead of this node's, or negative if
	// it is behind. It is accurate to half the round-trip time.
	Ahead time.Duration
}

// serveClock handles a clockProtocol stream by writing the current time. It reads nothing, so a peer cannot
// stall the handler.
func serveClock(s network.Stream) {
	if s.SetWriteDeadline(time.Now().Add(clockTimeout)) != nil {
		_ = s.Reset() // ignore the error: the stream is no longer needed
		return
	}
	if _, err := s.Write(encodeClock(time.Now())); err != nil {
		_ = s.Reset()
		return
	}
	_ = s.Close() // an error only means that the peer has disconnected
}

func encodeClock(t time.Time) []byte {
	return binary.BigEndian.AppendUint64(nil, uint64(t.UnixMilli()))
}

func decodeClock(b []byte) (time.Time, error) {
	if len(b) != clockBytes {
		return time.Time{}, fmt.Errorf("%w: %d bytes, want %d", errClock, len(b), clockBytes)
	}
	ms := binary.BigEndian.Uint64(b)
	if ms > latestClock {
		return time.Time{}, fmt.Errorf("%w: %d ms since 1970", errClock, ms)
	}
	return time.UnixMilli(int64(ms)), nil
}

// askClock compares a peer's clock with this node's.
func (n *Network) askClock(ctx context.Context, id peer.ID) (Clock, error) {
	ctx, cancel := context.WithTimeout(ctx, clockTimeout)
	defer cancel()
	s, err := n.host.NewStream(ctx, id, clockProtocol)
	if err != nil {
		return Clock{}, err
	}
	defer s.Reset() //nolint:errcheck // the stream is no longer needed
	deadline, _ := ctx.Deadline()
	if err := s.SetReadDeadline(deadline); err != nil {
		return Clock{}, err
	}
	sent := time.Now()
	// The request is empty. libp2p negotiates the protocol lazily, so close the write side to make it
	// start the negotiation.
	if err := s.CloseWrite(); err != nil {
		return Clock{}, err
	}
	var b [clockBytes]byte
	if _, err := io.ReadFull(s, b[:]); err != nil {
		return Clock{}, err
	}
	got := time.Now()
	theirs, err := decodeClock(b[:])
	if err != nil {
		return Clock{}, err
	}
	return Clock{Peer: id, Ahead: theirs.Sub(sent.Add(got.Sub(sent) / 2)).Round(time.Millisecond)}, nil
}

// clocks returns the clock offsets of up to maxClocks connected peers. Peers that do not respond are
// omitted.
func (n *Network) clocks(ctx context.Context) []Clock {
	var (
		wg  sync.WaitGroup
		mu  sync.Mutex
		out []Clock
	)
	ids := n.host.Network().Peers()
	slices.Sort(ids)
	for _, id := range ids[:min(len(ids), maxClocks)] {
		wg.Go(func() {
			c, err := n.askClock(ctx, id)
			if err != nil {
				n.logger.Debug("cannot read a peer's clock", "peer", id, "error", err)
				return
			}
			mu.Lock()
			defer mu.Unlock()
			out = append(out, c)
		})
	}
	wg.Wait()
	slices.SortFunc(out, func(a, b Clock) int { return cmp.Compare(a.Peer, b.Peer) })
	return out
}
