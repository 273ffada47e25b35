package exchange

import (
	"errors"
	"io"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"google.golang.org/protobuf/encoding/protodelim"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func (h *hostile) open(n *node) network.Stream {
	h.t.Helper()
	s, err := h.host.NewStream(h.t.Context(), n.net.ID(), n.ex.opts.Reconciler.Protocol())
	if err != nil {
		h.t.Fatal(err)
	}
	if err := s.SetDeadline(time.Now().Add(patience)); err != nil {
		h.t.Fatal(err)
	}
	return s
}

type byteReader struct{ io.Reader }

func (r byteReader) ReadByte() (byte, error) {
	var b [1]byte
	_, err := io.ReadFull(r, b[:])
	return b[0], err
}

func readFrame(t testing.TB, s network.Stream) *karasuv1.SyncFrame {
	t.Helper()
	frame := new(karasuv1.SyncFrame)
	if err := protodelim.UnmarshalFrom(byteReader{s}, frame); err != nil {
		t.Fatal(err)
	}
	return frame
}

func send(t testing.TB, s network.Stream, frames ...*karasuv1.SyncFrame) {
	t.Helper()
	for _, f := range frames {
		if _, err := protodelim.MarshalTo(s, f); err != nil {
			t.Fatal(err)
		}
	}
}

func endFrame() *karasuv1.SyncFrame {
	return &karasuv1.SyncFrame{Frame: &karasuv1.SyncFrame_End{End: &karasuv1.SyncEnd{}}}
}

func recordsFrame(envelopes ...[]byte) *karasuv1.SyncFrame {
	return &karasuv1.SyncFrame{Frame: &karasuv1.SyncFrame_Records{Records: &karasuv1.SyncRecords{Envelopes: envelopes}}}
}

// waitForEnd waits until the node has reset or closed a stream.
func waitForEnd(t testing.TB, s network.Stream) {
	t.Helper()
	_, err := io.Copy(io.Discard, s)
	var timeout interface{ Timeout() bool }
	if errors.As(err, &timeout) && timeout.Timeout() {
		t.Fatal("the stream was not ended")
	}
}

// script holds the frames that a malicious peer sends, and the expected reason
// for refusing them.
type script struct {
	frames []*karasuv1.SyncFrame
	reason Reason
}

// runScripts sends the frames of each script to the node b. Each time, b must end the stream, count the
// expected refusal, and store no record.
func runScripts(t *testing.T, b *node, cases map[string]script) {
	t.Helper()
	before, err := b.db.Entries(nil)
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			m := newHostile(t)
			m.connect(b)
			counted := b.ex.Stats().Rejected[c.reason]
			s := m.open(b)
			for _, f := range c.frames {
				if _, err := protodelim.MarshalTo(s, f); err != nil {
					break // The node has already reset the stream.
				}
			}
			if err := s.CloseWrite(); err == nil {
				waitForEnd(t, s)
			}
			eventually(t, "counted as "+string(c.reason), func() bool { return b.ex.Stats().Rejected[c.reason] > counted })
			entries, err := b.db.Entries(nil)
			if err != nil || len(entries) != len(before) {
				t.Errorf("%d records are stored, %v", len(entries)-len(before), err)
			}
		})
	}
}

// TestCensorshipByWrongTopic has a malicious peer offer a valid record under the wrong topic. The node
// must still fetch that record from an honest peer.
func TestCensorshipByWrongTopic(t *testing.T) {
	a, b := startNode(t, nil), startNode(t, nil)
	r := a.publish(pagerank, 1)
	m := newHostile(t)
	m.connect(b)
	s := m.open(b)
	send(t, s, openFrame(), endFrame(), offerFrame(kmeans, r.ID), endFrame(), endFrame(), recordsFrame(r.Envelope), endFrame())
	eventually(t, "counted", func() bool { return b.ex.Stats().Rejected[WrongTopic] == 1 })
	a.connect(b)
	eventually(t, "the record from an honest peer", func() bool { return b.holds(r) })
}

// TestRawBytesOnTheSyncStream sends bytes that are not a frame.
func TestRawBytesOnTheSyncStream(t *testing.T) {
	b := startNode(t, nil)
	m := newHostile(t)
	m.connect(b)
	for _, raw := range []string{"GET / HTTP/1.1\r\n\r\n", "\xff\xff\xff\xff\xff\xff\xff\xff\x7f", "\x00\x00\x00\x00"} {
		s := m.open(b)
		if _, err := io.WriteString(s, raw); err != nil {
			t.Fatal(err)
		}
		_ = s.CloseWrite() // fails if the node has already reset the stream
		waitForEnd(t, s)
		// Wait for this session to end. Until then, the node would refuse the next stream as busy.
		eventually(t, "the session is over", func() bool {
			b.ex.mu.Lock()
			defer b.ex.mu.Unlock()
			return b.ex.inbound == 0
		})
	}
	eventually(t, "failed sessions", func() bool { return b.ex.Stats().SyncsFailed == 3 })
}

// stall begins a session with a node, and stops in the middle of its first frame.
func (h *hostile) stall(n *node) network.Stream {
	h.t.Helper()
	h.connect(n)
	s := h.open(n)
	if _, err := s.Write([]byte{0x20}); err != nil {
		h.t.Fatal(err)
	}
	return s
}

func TestAStalledSessionIsEnded(t *testing.T) {
	b := startNode(t, func(o *Options) { o.FrameTimeout = 100 * time.Millisecond })
	waitForEnd(t, newHostile(t).stall(b))
	eventually(t, "counted as slow", func() bool { return b.ex.Stats().Rejected[TooSlow] > 0 })
}

func TestAStalledSessionHoldsUpOnlyItsPeer(t *testing.T) {
	a := startNode(t, nil)
	b := startNode(t, func(o *Options) { o.FrameTimeout = time.Hour })
	r := b.publish(pagerank, 1)
	m := newHostile(t)
	m.stall(b)
	eventually(t, "the session began", func() bool {
		b.ex.mu.Lock()
		defer b.ex.mu.Unlock()
		return b.ex.inbound == 1
	})
	// A second stream of the same peer is not served.
	s2 := m.open(b)
	if frame := readFrame(t, s2); frame.GetRefusal().GetReason() != string(Busy) {
		t.Errorf("second stream: %v", frame)
	}
	if err := s2.Reset(); err != nil {
		t.Error(err)
	}
	a.connect(b)
	eventually(t, "others are served", func() bool { return a.holds(r) })
}

// TestRateOfSessions checks that a peer that opens sessions too quickly is refused with the reason
// TooOften.
func TestRateOfSessions(t *testing.T) {
	b := startNode(t, nil)
	m := newHostile(t)
	m.connect(b)
	eventually(t, "too often", func() bool {
		s := m.open(b)
		send(t, s, openFrame(), endFrame())
		reason := readFrame(t, s).GetRefusal().GetReason()
		if err := s.Reset(); err != nil {
			t.Fatal(err)
		}
		return reason == string(TooOften)
	})
}
