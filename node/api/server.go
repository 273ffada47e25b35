// Package api serves the local API: connect (gRPC and JSON from one schema) over a
// unix socket that only the owner may open, and over TCP with a bearer token where
// the configuration asks for it.
package api

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/base/listener"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

const (
	// maxHeaderBytes and the timeouts bound what a client can hold on to.
	maxHeaderBytes    = 16 << 10
	readHeaderTimeout = 5 * time.Second
	idleTimeout       = 2 * time.Minute
)

// Options of a [Server].
type Options struct {
	// Socket is the path of the unix socket.
	Socket string
	// TCP is a host:port to listen on as well; empty is none.
	TCP string
	// Token grants [ScopeAdmin] over TCP.
	Token string
	// LookupToken returns the name and scopes of any other token; nil accepts none. It must be
	// safe for concurrent use.
	LookupToken func(secret string) (name string, scopes []Scope)
	// TLS encrypts TCP; nil is plain HTTP.
	TLS    *tls.Config
	Logger *slog.Logger
	// Observer is told of requests; nil is nobody.
	Observer Observer
	// Track, unless nil, is called when a request begins, and its result when that ends. The job is
	// empty if the request names none. Streams are not tracked, since they may last long by design.
	Track func(procedure, job string) (end func())
	// Confine limits tokens with [ScopeUser]; nil denies them everything.
	Confine Confinement
}

// Server serves one handler on its listeners.
type Server struct {
	opts     Options
	handler  *http.ServeMux
	activity activity

	// mu guards the fields below and opts.Token, which [Server.ServeTCP] changes while the socket is served.
	mu      sync.Mutex
	tcpAddr net.Addr
	servers []*http.Server
}

// NewServer wires the service.
func NewServer(service karasuv1connect.KarasuServiceHandler, o Options) *Server {
	s := &Server{opts: o, handler: http.NewServeMux()}
	s.Mount(karasuv1connect.NewKarasuServiceHandler(service, s.HandlerOptions()))
	return s
}

// HandlerOptions returns the size limit, codecs, error codes and metrics common to all services.
func (s *Server) HandlerOptions() connect.HandlerOption {
	outermost := connect.WithInterceptors(connect.UnaryInterceptorFunc(s.confine), connect.UnaryInterceptorFunc(s.track),
		connect.UnaryInterceptorFunc(s.logChanges), connect.UnaryInterceptorFunc(keepStoredOnly))
	return connect.WithHandlerOptions(outermost, connect.WithHandlerOptions(handlerOptions(s.opts.Observer)...))
}

// Mount serves a further service on the socket and, under the scopes in scopes.go, on TCP:
//
//	s.Mount(karasuv1connect.NewFooServiceHandler(foo, s.HandlerOptions()))
func (s *Server) Mount(path string, handler http.Handler) { s.handler.Handle(path, handler) }

// Start listens and serves until Stop; ctx bounds only the start. The caller must hold the home: a socket that
// is left from a crash is replaced.
func (s *Server) Start(ctx context.Context) error {
	unix, err := listenUnix(s.opts.Socket)
	if err != nil {
		return err
	}
	s.activity.begin()
	s.serve(unix, s.guardSocket(s.handler))
	if s.opts.TCP == "" {
		return nil
	}
	if err := s.ServeTCP(ctx, s.opts.TCP, s.opts.Token, s.opts.TLS); err != nil {
		return errors.Join(err, s.Stop(ctx))
	}
	return nil
}

// ServeTCP adds TCP to a server that was started without it. The arguments are those of [Options].
func (s *Server) ServeTCP(ctx context.Context, address, token string, config *tls.Config) error {
	tcp, err := (&net.ListenConfig{}).Listen(ctx, "tcp", address)
	if err != nil {
		return fmt.Errorf("api.tcp: %w", err)
	}
	if config != nil {
		config = config.Clone()
		config.NextProtos = []string{"h2", "http/1.1"}
		tcp = tls.NewListener(tcp, config)
	}
	s.mu.Lock()
	s.tcpAddr, s.opts.Token = tcp.Addr(), token
	s.mu.Unlock()
	s.serve(tcp, s.guard(s.handler))
	s.opts.Logger.InfoContext(ctx, "serving the API", "address", tcp.Addr().String(), "tls", config != nil)
	return nil
}

// TCPAddr is the address that TCP is served on; nil without.
func (s *Server) TCPAddr() net.Addr {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.tcpAddr
}

func (s *Server) adminToken() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.opts.Token
}

func (s *Server) serve(l net.Listener, h http.Handler) {
	var protocols http.Protocols
	protocols.SetHTTP1(true)
	protocols.SetHTTP2(true)
	protocols.SetUnencryptedHTTP2(true)
	server := &http.Server{
		Handler: h, ReadHeaderTimeout: readHeaderTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: maxHeaderBytes,
		Protocols: &protocols, ConnState: s.activity.note, ErrorLog: slog.NewLogLogger(s.opts.Logger.Handler(), slog.LevelDebug),
	}
	s.mu.Lock()
	s.servers = append(s.servers, server)
	s.mu.Unlock()
	go func() {
		if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
			s.opts.Logger.Error("API stopped serving", "address", l.Addr().String(), "error", err)
		}
	}()
}

// Stop lets running requests finish until ctx ends and closes the listeners.
func (s *Server) Stop(ctx context.Context) error {
	var errs []error
	// A last request on the socket may still add TCP.
	for server := s.takeServer(); server != nil; server = s.takeServer() {
		if err := server.Shutdown(ctx); err != nil {
			errs = append(errs, err, server.Close())
		}
	}
	return errors.Join(errs...)
}

// takeServer removes and returns the oldest running server, or nil.
func (s *Server) takeServer() (oldest *http.Server) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.servers) > 0 {
		oldest, s.servers = s.servers[0], s.servers[1:]
	}
	return oldest
}

func listenUnix(path string) (net.Listener, error) {
	if err := listener.CheckSocketPath(path); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, fmt.Errorf("%w: %w", listener.ErrSocket, err)
	}
	if info, err := os.Lstat(path); err == nil {
		if info.Mode()&os.ModeSocket == 0 {
			return nil, fmt.Errorf("%w: %s exists and is not a socket; move it away", listener.ErrSocket, path)
		}
		if err := os.Remove(path); err != nil {
			return nil, fmt.Errorf("%w: %w", listener.ErrSocket, err)
		}
	}
	// The socket is made in a folder of mode 0700 and renamed once its mode is set,
	// so that there is no moment in which others could connect.
	dir, err := os.MkdirTemp(filepath.Dir(path), ".s")
	if err != nil {
		return nil, fmt.Errorf("%w: %w", listener.ErrSocket, err)
	}
	defer func() { _ = os.Remove(dir) }()
	temporary := filepath.Join(dir, "s")
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: temporary, Net: "unix"})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", listener.ErrSocket, err)
	}
	l.SetUnlinkOnClose(false)
	if err := errors.Join(os.Chmod(temporary, 0o600), os.Rename(temporary, path)); err != nil {
		return nil, errors.Join(fmt.Errorf("%w: %w", listener.ErrSocket, err), l.Close())
	}
	return &unixListener{l, path}, nil
}

// unixListener removes its socket when it is closed.
type unixListener struct {
	*net.UnixListener
	path string
}

func (l *unixListener) Close() error {
	err := l.UnixListener.Close()
	if err == nil {
		_ = os.Remove(l.path)
	}
	return err
}
