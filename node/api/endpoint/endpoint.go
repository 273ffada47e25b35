// Package endpoint knows how clients reach the TCP API: its address, its certificate and its admin token. It adds
// those to new tokens, and enables the API for a site's first user.
package endpoint

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"
	"sync"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/base/listener"
	"github.com/karasu-project/karasu/node/config"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Endpoint is the settings of the TCP API with the files that they need. Only Config is set while the API is disabled.
type Endpoint struct {
	Config config.APIConfig
	// Token is the admin token.
	Token string
	// TLS is nil for plain HTTP.
	TLS *tls.Config
	// own is the daemon's own certificate in DER, if it uses that.
	own []byte
}

// Open reads the admin token and the certificate, and makes those that a home lacks.
func Open(home config.Home, c config.Config) (e Endpoint, err error) {
	if e.Config = c.API; c.API.TCP == "" {
		return e, nil
	}
	if e.Token, err = home.Token(); err != nil {
		return e, err
	}
	if !c.API.UsesOwnCertificate() {
		e.TLS, err = home.APITLS(c)
		return e, err
	}
	authority, err := home.Authority()
	if err != nil {
		return e, err
	}
	stated, _ := url.Parse(c.API.URL) // it has been validated
	e.own = authority.Certificate()
	e.TLS, err = authority.TLSConfig(stated.Hostname())
	return e, err
}

// OperatorTLS returns the configuration with the operator's certificate, which may expire. It is nil without one.
func (e Endpoint) OperatorTLS() *tls.Config {
	if e.own != nil {
		return nil
	}
	return e.TLS
}

// describe returns what a client needs to reach a listener, or nil if there is none.
func (e Endpoint) describe(listening net.Addr) *karasuv1.ApiEndpoint {
	if listening == nil {
		return nil
	}
	scheme := "https://"
	if e.TLS == nil {
		scheme = "http://"
	}
	_, port, _ := net.SplitHostPort(listening.String()) // api.tcp may have port 0
	m := &karasuv1.ApiEndpoint{Url: cmp.Or(e.Config.URL, scheme+net.JoinHostPort(e.host(), port))}
	if e.own != nil {
		m.Certificate, m.Fingerprint = string(listener.CertificatePEM(e.own)), listener.Fingerprint(e.own)
	}
	return m
}

// host returns the one that clients most likely reach the API under, for a home that states no api.url.
func (e Endpoint) host() string {
	// The operator's certificate is valid only for its own names.
	if leaf := listener.Leaf(e.OperatorTLS()); leaf != nil {
		if i := slices.IndexFunc(leaf.DNSNames, func(name string) bool { return !strings.HasPrefix(name, "*") }); i >= 0 {
			return leaf.DNSNames[i]
		}
	}
	if host, _, _ := net.SplitHostPort(e.Config.TCP); host != "" && !net.ParseIP(host).IsUnspecified() {
		return host
	}
	// Unlike the machine's name, its address needs no DNS.
	addresses, _ := net.InterfaceAddrs()
	for _, a := range addresses {
		if network, isIP := a.(*net.IPNet); isIP && network.IP.IsGlobalUnicast() {
			return network.IP.String()
		}
	}
	return "localhost"
}

// Service implements TokenService on a token store. It is safe for concurrent use.
type Service struct {
	*api.TokenStore

	home   config.Home
	server *api.Server

	mu      sync.Mutex
	current Endpoint
}

// NewService returns the service of a server that starts with an endpoint.
func NewService(home config.Home, tokens *api.TokenStore, server *api.Server, e Endpoint) *Service {
	return &Service{TokenStore: tokens, home: home, server: server, current: e}
}

// Current returns the endpoint that is being served.
func (s *Service) Current() Endpoint {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.current
}

// CreateToken implements TokenService. A user's token is of use only over TCP, so it enables that.
func (s *Service) CreateToken(ctx context.Context, req *connect.Request[karasuv1.CreateTokenRequest]) (*connect.Response[karasuv1.CreateTokenResponse], error) {
	res, err := s.TokenStore.CreateToken(ctx, req)
	if err != nil {
		return nil, err
	}
	if api.IsUserToken(res.Msg.GetToken()) {
		if res.Msg.EnabledApi, err = s.enable(ctx); err != nil {
			_, revokeErr := s.RevokeToken(ctx, connect.NewRequest(&karasuv1.RevokeTokenRequest{Name: req.Msg.GetName()}))
			return nil, connect.NewError(connect.CodeFailedPrecondition, errors.Join(
				fmt.Errorf("a user needs the TCP API, which could not be enabled: %w; set api.tcp in config.toml, and repeat this command", err), revokeErr))
		}
	}
	res.Msg.Endpoint = s.Current().describe(s.server.TCPAddr())
	return res, nil
}

// ListTokens implements TokenService.
func (s *Service) ListTokens(context.Context, *connect.Request[karasuv1.ListTokensRequest]) (*connect.Response[karasuv1.ListTokensResponse], error) {
	return connect.NewResponse(&karasuv1.ListTokensResponse{Tokens: s.List(), Endpoint: s.Current().describe(s.server.TCPAddr())}), nil
}

// enable serves TCP, if the daemon does not yet, and reports whether it did. It follows config.toml, which may have been
// edited since the start, and adds an address to that file if it has none.
func (s *Service) enable(ctx context.Context) (bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current.Config.TCP != "" {
		return false, nil
	}
	c, err := config.Load(s.home)
	if err != nil {
		return false, err
	}
	if c.Daemon.OnDemand && c.API.TCP == "" {
		return false, errors.New("a personal home opens no port")
	}
	c.API.TCP = cmp.Or(c.API.TCP, config.SiteAPIAddress)
	edit, err := s.home.PrepareEdit(config.Setting{Table: "api", Key: "tcp", Value: c.API.TCP})
	if err != nil {
		return false, err
	}
	e, err := Open(s.home, c)
	if err != nil {
		return false, err
	}
	// The file is written last, because the daemon could not start again with a port that is taken.
	if err := s.server.ServeTCP(ctx, c.API.TCP, e.Token, e.TLS); err != nil {
		return false, err
	}
	s.current = e
	return true, edit.Write()
}
