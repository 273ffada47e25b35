package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/base/users"
)

const (
	// dialTimeout bounds the wait for a daemon to take the connection.
	dialTimeout = 5 * time.Second
	// DefaultTimeout bounds a whole request. The longest are imports and the first
	// search of a topic, which waits for peers; both take seconds.
	DefaultTimeout = 2 * time.Minute
	// maxResponse bounds an answer: 100,000 runs have some 30 MB.
	maxResponse = 256 << 20
)

// Options configure a [Conn]. The zero value is valid.
type Options struct {
	// Timeout bounds each request; 0 is [DefaultTimeout].
	Timeout time.Duration
	// Token authenticates requests to the TCP API.
	Token string
	// RootCAs verify an https URL; nil is the roots of the system.
	RootCAs *x509.CertPool
	// StartCommand is suggested when the daemon is unreachable; the default is "karasu daemon".
	StartCommand string
	// Level, if set, precedes every unary request.
	Level *LevelCheck
}

// IsUserToken reports, without a request, whether a token was issued to a site's user.
func IsUserToken(token string) bool {
	return strings.HasPrefix(strings.TrimSpace(token), users.TokenPrefix)
}

// Conn is the way to one daemon. It dials on first use and is safe for concurrent use.
type Conn struct {
	transport     http.RoundTripper
	base, address string
	options       Options
	local         bool
}

// Unix returns a connection to the daemon that listens on a unix socket.
func Unix(socket string, o Options) *Conn {
	transport := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "unix", socket)
	}}
	return &Conn{transport: transport, base: "http://karasu", address: socket, options: o, local: true}
}

// Dialing is [Unix] for a daemon that may exit between two requests. It calls dial for each of them, which
// can start the daemon again.
func Dialing(socket string, dial func(context.Context) (net.Conn, error), o Options) *Conn {
	c := Unix(socket, o)
	c.transport = &http.Transport{
		DisableKeepAlives: true,
		DialContext:       func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) },
	}
	return c
}

// CheckURL reports whether address can be the URL of a daemon's TCP API.
func CheckURL(address string) error {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return fmt.Errorf("must look like http://127.0.0.1:7747: %q", address)
	}
	return nil
}

// TCP returns a connection to the daemon's TCP API at a URL; see [CheckURL].
func TCP(address string, o Options) *Conn {
	transport := &http.Transport{DialContext: (&net.Dialer{Timeout: dialTimeout}).DialContext}
	transport.TLSClientConfig = &tls.Config{RootCAs: o.RootCAs, MinVersion: tls.VersionTLS12}
	return &Conn{transport: schemeCheck{transport}, base: strings.TrimSuffix(address, "/"), address: address, options: o}
}

// Constructor is a generated constructor, such as karasuv1connect.NewKarasuServiceClient.
type Constructor[T any] = func(connect.HTTPClient, string, ...connect.ClientOption) T

// Service returns a client of one of the daemon's services.
func Service[T any](c *Conn, construct Constructor[T]) T {
	intercept := func(next connect.UnaryFunc) connect.UnaryFunc {
		return func(ctx context.Context, req connect.AnyRequest) (connect.AnyResponse, error) {
			if err := c.checkLevel(ctx); err != nil {
				return nil, err
			}
			if c.options.Token != "" {
				req.Header().Set("Authorization", "Bearer "+c.options.Token)
			}
			if c.local { // compression only costs time on a unix socket
				req.Header().Set("Accept-Encoding", "identity")
			}
			res, err := next(ctx, req)
			return res, c.Explain(err)
		}
	}
	return construct(
		&http.Client{Transport: users.OnBehalfTransport{Next: c.transport}, Timeout: cmp.Or(c.options.Timeout, DefaultTimeout)}, c.base,
		connect.WithInterceptors(connect.UnaryInterceptorFunc(intercept)),
		connect.WithReadMaxBytes(maxResponse),
	)
}
