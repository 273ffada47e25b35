package client

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"

	"github.com/karasu-project/karasu/node/base/listener"
)

var errUsesTLS = errors.New("the server uses TLS")

// schemeCheck keeps a token off the network if an http:// URL names the port of a daemon that uses TLS.
type schemeCheck struct{ next http.RoundTripper }

// RoundTrip first sends "OPTIONS *" without a token. The daemon's HTTP server answers that itself, so it is
// not logged as a rejection. Each request is checked, because the daemon may switch to TLS between two.
func (s schemeCheck) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Scheme == "https" || listener.IsLoopback(r.URL.Hostname()) {
		return s.next.RoundTrip(r)
	}
	if err := s.probe(r); err != nil {
		if r.Body != nil {
			_ = r.Body.Close() // a RoundTripper must
		}
		return nil, err
	}
	return s.next.RoundTrip(r)
}

func (s schemeCheck) probe(r *http.Request) error {
	const maxAnswer = 4 << 10
	probe := &http.Request{Method: http.MethodOptions, URL: &url.URL{Scheme: "http", Host: r.URL.Host, Opaque: "*"}, Header: http.Header{}}
	res, err := s.next.RoundTrip(probe.WithContext(r.Context()))
	if err != nil {
		return err
	}
	defer func() { _ = res.Body.Close() }() // only read
	answer, err := io.ReadAll(io.LimitReader(res.Body, maxAnswer))
	// The status does not tell, because some proxies also answer this request with 400.
	if bytes.Contains(answer, []byte("HTTP request to an HTTPS server")) {
		return errUsesTLS
	}
	return err
}

// FetchCertificate returns, in PEM, the certificate of the daemon at an https URL that has a fingerprint such as
// "sha256:9f86...". It sends no request. The daemon proves that it owns the certificate only to a [Conn] that trusts it.
func FetchCertificate(ctx context.Context, address, fingerprint string) ([]byte, error) {
	u, err := url.Parse(address)
	if err != nil {
		return nil, err
	}
	// Nothing is trusted, so the handshake fails, and its error has the daemon's certificates.
	dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: dialTimeout}, Config: &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}}
	_, err = dialer.DialContext(ctx, "tcp", net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "443")))
	untrusted, hasCertificates := errors.AsType[*tls.CertificateVerificationError](err)
	if !hasCertificates {
		return nil, fmt.Errorf("no TLS connection to %s: %w", address, err)
	}
	for _, cert := range untrusted.UnverifiedCertificates {
		if listener.Fingerprint(cert.Raw) == fingerprint {
			return listener.CertificatePEM(cert.Raw), nil
		}
	}
	return nil, fmt.Errorf("the server at %s has no certificate with that fingerprint, so no token was sent; ask its operator for the address and the fingerprint", address)
}
