package listener

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"sync"
	"time"
)

// TLSConfig returns a configuration that reloads the PEM files when the certificate changes. While
// the two do not match, as in the middle of a renewal, it keeps the previous pair.
func TLSConfig(certFile, keyFile string) (*tls.Config, error) {
	p := &pair{certFile: certFile, keyFile: keyFile}
	if _, err := p.get(nil); err != nil {
		return nil, err
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: p.get}, nil
}

// Leaf returns the certificate that a [TLSConfig] serves, or nil for a nil configuration.
func Leaf(c *tls.Config) *x509.Certificate {
	if c == nil {
		return nil
	}
	cert, _ := c.GetCertificate(nil) // it keeps the last pair that was valid
	return cert.Leaf
}

type pair struct {
	certFile, keyFile string

	mu       sync.Mutex
	current  *tls.Certificate
	modified time.Time
}

func (p *pair) get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.reload(); p.current == nil {
		return nil, err
	}
	return p.current, nil
}

func (p *pair) reload() error {
	info, err := os.Stat(p.certFile)
	if err != nil || info.ModTime().Equal(p.modified) {
		return err
	}
	cert, err := tls.LoadX509KeyPair(p.certFile, p.keyFile)
	if err == nil {
		p.current, p.modified = &cert, info.ModTime()
	}
	return err
}
