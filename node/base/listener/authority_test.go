package listener

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
)

func newAuthority(t *testing.T) *Authority {
	t.Helper()
	text, err := NewAuthorityPEM()
	if err != nil {
		t.Fatal(err)
	}
	a, err := ParseAuthority(text)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func TestAnAuthorityIsValidUnderEveryNameOfItsServer(t *testing.T) {
	own, other := newAuthority(t), newAuthority(t)
	config, err := own.TLSConfig("192.0.2.7")
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.Listener = tls.NewListener(server.Listener, config)
	server.Start()
	defer server.Close()
	for _, c := range []struct {
		name    string
		trusted *Authority
		valid   bool
	}{
		{"127.0.0.1", own, true}, {"karasu.test", own, true}, {"192.0.2.7", own, true}, {"192.0.2.8", own, false}, {"karasu.test", other, false},
	} {
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(CertificatePEM(c.trusted.Certificate()))
		dialer := tls.Dialer{Config: &tls.Config{ServerName: c.name, RootCAs: roots, MinVersion: tls.VersionTLS12}}
		conn, err := dialer.DialContext(t.Context(), "tcp", server.Listener.Addr().String())
		if (err == nil) != c.valid {
			t.Errorf("%s, want valid %t: %v", c.name, c.valid, err)
		}
		if err == nil {
			_ = conn.Close()
		}
	}
}

// Java sends no server name that lacks a dot.
func TestTheCertificateHasThePublicNameIfTheClientSendsNone(t *testing.T) {
	client, server := net.Pipe()
	defer func() { _, _ = client.Close(), server.Close() }()
	for public, name := range map[string]string{"karasu": "karasu", "köln": "xn--kln-sna", "2001:db8::7": "2001:db8::7"} {
		config, err := newAuthority(t).TLSConfig(public)
		if err != nil {
			t.Fatal(err)
		}
		served, err := config.GetCertificate(&tls.ClientHelloInfo{Conn: server})
		if err != nil {
			t.Fatal(err)
		}
		leaf, err := x509.ParseCertificate(served.Certificate[0])
		if err != nil {
			t.Fatal(err)
		}
		if err := leaf.VerifyHostname(name); err != nil {
			t.Error(err)
		}
	}
}
