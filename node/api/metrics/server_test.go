package metrics

import (
	"bufio"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"testing"
	"time"
)

// TestConnectionsAreBounded: who opens connections and holds on to them gets so many, and
// others their turn once one is closed.
func TestConnectionsAreBounded(t *testing.T) {
	s := NewServer("127.0.0.1:0", newMetrics(t, whole()), Health{Alive: func(context.Context) []Check { return nil }}, slog.New(slog.DiscardHandler))
	if err := s.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Stop(context.Background()); err != nil {
			t.Error(err)
		}
	})
	dial := func() net.Conn {
		t.Helper()
		c, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", s.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		if _, err := io.WriteString(c, "GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n"); err != nil {
			t.Fatal(err)
		}
		return c
	}
	answer := func(c net.Conn, patience time.Duration) error {
		t.Helper()
		if err := c.SetReadDeadline(time.Now().Add(patience)); err != nil {
			t.Fatal(err)
		}
		res, err := http.ReadResponse(bufio.NewReader(c), nil)
		if err != nil {
			return err
		}
		_, err = io.Copy(io.Discard, res.Body)
		return errors.Join(err, res.Body.Close())
	}
	held := make([]net.Conn, maxConnections)
	for i := range held {
		held[i] = dial()
		if err := answer(held[i], time.Minute); err != nil {
			t.Fatalf("connection %d: %v", i, err)
		}
	}
	waiting := dial()
	if err := answer(waiting, 300*time.Millisecond); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("connection above the bound: %v, want none answered", err)
	}
	if err := held[0].Close(); err != nil {
		t.Fatal(err)
	}
	if err := answer(waiting, time.Minute); err != nil {
		t.Errorf("once one is closed: %v", err)
	}
}
