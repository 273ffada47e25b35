package brain

import (
	"context"
	"math"
	"net"
	"net/http"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/base/listener"
	"github.com/karasu-project/karasu/proto/brain/brainconnect"
)

const (
	// maxRequestBytes of one message: reports of 20,000 pods, of some 200 bytes each.
	maxRequestBytes = 4 << 20
	// The timeouts and bounds keep a client from holding on to anything. Masters report
	// every 15 s and ask every few minutes over one connection.
	requestTimeout = 30 * time.Second
	idleTimeout    = 10 * time.Minute
	maxHeaderBytes = 16 << 10
	maxStreams     = 128
)

// Server serves a [Brain] as gRPC, and nothing else: without HTTP/1, no page that a browser
// shows can reach it.
type Server struct{ listener.HTTP }

// NewServer returns a server that listens on a host:port once it is started.
func NewServer(listen string, b *Brain) *Server {
	mux := http.NewServeMux()
	path, handler := brainconnect.NewBrainHandler(b, connect.WithReadMaxBytes(maxRequestBytes), connect.WithCompressMinBytes(math.MaxInt32))
	mux.Handle(path, uncompressed(handler))
	var protocols http.Protocols
	protocols.SetUnencryptedHTTP2(true)
	return &Server{listener.HTTP{
		Setting: "elastic.brain", Address: listen, Serving: "serving DLRover masters", Logger: b.Logger,
		Server: &http.Server{
			Handler: mux, Protocols: &protocols, HTTP2: &http.HTTP2Config{MaxConcurrentStreams: maxStreams},
			ReadTimeout: requestTimeout, WriteTimeout: requestTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: maxHeaderBytes,
		},
	}}
}

// uncompressed answers without compression: answers are small, and some clients now and then
// hand what is compressed to their decoder.
func uncompressed(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.Header.Del("Grpc-Accept-Encoding")
		h.ServeHTTP(w, r)
	})
}

// Start listens and serves until Stop; ctx bounds only the start.
func (s *Server) Start(ctx context.Context) error {
	err := s.HTTP.Start(ctx)
	if tcp, ok := s.Addr().(*net.TCPAddr); ok && !tcp.IP.IsLoopback() {
		s.Logger.WarnContext(ctx, "elastic.brain is unauthenticated: any client can report for or end any training job; restrict access to DLRover masters", "address", tcp.String())
	}
	return err
}
