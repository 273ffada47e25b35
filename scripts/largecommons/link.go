package main

import (
	"context"
	"io"
	"net"
	"sync/atomic"

	"golang.org/x/time/rate"
)

// linkChunk is how many bytes a link passes on at once.
const linkChunk = 4096

// link is a TCP proxy on loopback that limits and counts what its clients receive.
type link struct {
	listener net.Listener
	limiter  *rate.Limiter
	received atomic.Int64
}

func newLink(ctx context.Context, target string, bytesPerSecond rate.Limit) (*link, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	l := &link{listener: listener, limiter: rate.NewLimiter(bytesPerSecond, linkChunk)}
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			go l.serve(ctx, client, target)
		}
	}()
	return l, nil
}

func (l *link) serve(ctx context.Context, client net.Conn, target string) {
	defer func() { _ = client.Close() }()
	server, err := new(net.Dialer).DialContext(ctx, "tcp", target)
	if err != nil {
		return
	}
	go func() {
		_, _ = io.Copy(server, client)
		_ = server.Close()
	}()
	for chunk := make([]byte, linkChunk); err == nil; {
		var n int
		if n, err = server.Read(chunk); l.limiter.WaitN(ctx, n) != nil {
			return
		}
		l.received.Add(int64(n))
		if _, err := client.Write(chunk[:n]); err != nil {
			return
		}
	}
}
