package exchange

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"google.golang.org/protobuf/encoding/protodelim"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

const (
	// maxControlFrame is the maximum size in bytes of any frame, except one that
	// carries a single record.
	maxControlFrame = 64 << 10
	// maxRecordFrame is the maximum size in bytes of a frame that carries a single record. The two
	// protobuf messages that enclose the envelope add less than 32 bytes.
	maxRecordFrame = commons.MaxEnvelope + 32
	// minRate is the minimum average transfer rate of a session, in bytes per second. It cuts off peers
	// that trickle data. It applies only after an initial grace period; see graceFrames.
	minRate = 32 << 10
	// graceFrames is the length of the grace period before minRate applies, as a multiple of the frame
	// timeout. It gives the peer time to compute its replies.
	graceFrames = 2
	// maxSession limits the duration of any session. It is enough for 32 MiB at
	// 55 KiB/s.
	maxSession = 10 * time.Minute
)

// framer reads and writes the frames of one session and enforces its deadlines.
type framer struct {
	stream  Stream
	in      *bufio.Reader
	out     *bufio.Writer
	timeout time.Duration
	started time.Time
	moved   int64 // payload bytes, both directions
	buf     []byte
}

func newFramer(s Stream, timeout time.Duration) *framer {
	return &framer{
		stream: s, in: bufio.NewReader(s), out: bufio.NewWriterSize(s, maxControlFrame),
		timeout: timeout, started: time.Now(),
	}
}

// deadline returns the deadline for a read or write that starts now.
func (f *framer) deadline() time.Time {
	earned := graceFrames*f.timeout + time.Duration(float64(f.moved)/minRate*float64(time.Second))
	return earliest(
		time.Now().Add(f.timeout),
		f.started.Add(earned),
		f.started.Add(maxSession),
	)
}

func earliest(first time.Time, rest ...time.Time) time.Time {
	for _, t := range rest {
		if t.Before(first) {
			first = t
		}
	}
	return first
}

// read returns the next frame. It flushes pending writes first, since the peer
// may be waiting for them.
func (f *framer) read() (*karasuv1.SyncFrame, error) {
	if err := f.flush(); err != nil {
		return nil, err
	}
	if err := f.stream.SetReadDeadline(f.deadline()); err != nil {
		return nil, fmt.Errorf("sync read: %w", err)
	}
	frame, n, err := decodeFrame(f.in)
	f.moved += int64(n)
	return frame, err
}

// decodeFrame reads one frame and returns it with its size in bytes. Whatever length the peer declares,
// the read buffer is at most maxRecordFrame bytes. The error wraps [ErrProtocol], [ErrTooSlow] or the
// stream's error.
func decodeFrame(in protodelim.Reader) (*karasuv1.SyncFrame, int, error) {
	frame := new(karasuv1.SyncFrame)
	err := protodelim.UnmarshalOptions{MaxSize: maxRecordFrame}.UnmarshalFrom(in, frame)
	var tooLarge *protodelim.SizeTooLargeError
	switch {
	case err == nil:
	case isTimeout(err):
		return nil, 0, fmt.Errorf("%w: %w", ErrTooSlow, err)
	case errors.As(err, &tooLarge):
		return nil, 0, fmt.Errorf("%w: frame of %d bytes, at most %d", ErrProtocol, tooLarge.Size, maxRecordFrame)
	case errors.Is(err, proto.Error):
		return nil, 0, fmt.Errorf("%w: %w", ErrProtocol, err)
	default:
		return nil, 0, fmt.Errorf("sync read: %w", err)
	}
	n := proto.Size(frame)
	records := frame.GetRecords()
	if n > maxControlFrame && len(records.GetEnvelopes()) != 1 {
		return nil, n, fmt.Errorf("%w: control frame of %d bytes, at most %d", ErrProtocol, n, maxControlFrame)
	}
	return frame, n, nil
}

// write queues a frame.
func (f *framer) write(frame *karasuv1.SyncFrame) error {
	body, err := proto.MarshalOptions{}.MarshalAppend(f.buf[:0], frame)
	if err != nil {
		return fmt.Errorf("sync write: %w", err)
	}
	f.buf = body
	if err := f.stream.SetWriteDeadline(f.deadline()); err != nil {
		return fmt.Errorf("sync write: %w", err)
	}
	f.moved += int64(len(body))
	if _, err := f.out.Write(protowire.AppendVarint(nil, uint64(len(body)))); err != nil {
		return writeError(err)
	}
	if _, err := f.out.Write(body); err != nil {
		return writeError(err)
	}
	return nil
}

// flush sends the queued frames.
func (f *framer) flush() error {
	if f.out.Buffered() == 0 {
		return nil
	}
	if err := f.stream.SetWriteDeadline(f.deadline()); err != nil {
		return fmt.Errorf("sync write: %w", err)
	}
	if err := f.out.Flush(); err != nil {
		return writeError(err)
	}
	return nil
}

func writeError(err error) error {
	if isTimeout(err) {
		return fmt.Errorf("%w: %w", ErrTooSlow, err)
	}
	return fmt.Errorf("sync write: %w", err)
}

// isTimeout reports whether err is a timeout. Some transports use their own error type instead of
// os.ErrDeadlineExceeded.
func isTimeout(err error) bool {
	var t interface{ Timeout() bool }
	return errors.Is(err, os.ErrDeadlineExceeded) || errors.As(err, &t) && t.Timeout()
}

// endTurn sends an End frame, after which it is the peer's turn to send. The frame tells the peer whether
// work remains for another session.
func (f *framer) endTurn(more bool) error {
	if err := f.write(&karasuv1.SyncFrame{Frame: &karasuv1.SyncFrame_End{End: &karasuv1.SyncEnd{More: more}}}); err != nil {
		return err
	}
	return f.flush()
}

// readTurn reads the peer's frames up to the next End frame, and reports whether the peer has work left
// for another session. It passes each frame to handleFrame, which must return an error if the frame is
// unexpected.
func (f *framer) readTurn(handleFrame func(*karasuv1.SyncFrame) error) (more bool, err error) {
	for {
		frame, err := f.read()
		if errors.Is(err, io.EOF) {
			return false, fmt.Errorf("sync stream ended early: %w", io.ErrUnexpectedEOF)
		}
		if err != nil {
			return false, err
		}
		switch v := frame.GetFrame().(type) {
		case *karasuv1.SyncFrame_End:
			return v.End.GetMore(), nil
		case *karasuv1.SyncFrame_Refusal:
			return false, fmt.Errorf("%w: %s", ErrRefused, model.Clip(v.Refusal.GetReason()))
		}
		if err := handleFrame(frame); err != nil {
			return false, err
		}
	}
}

// unexpected returns the error for a frame that the protocol does not allow at this point.
func unexpected(frame *karasuv1.SyncFrame) error {
	return fmt.Errorf("%w: unexpected frame %T", ErrProtocol, frame.GetFrame())
}
