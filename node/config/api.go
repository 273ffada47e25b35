package config

import (
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"

	"github.com/karasu-project/karasu/node/base/listener"
)

// SiteAPIAddress is where the API listens once it has been enabled for a site's first user.
const SiteAPIAddress = ":7747"

// APIConfig says where the local API listens besides its unix socket.
type APIConfig struct {
	// TCP is a host:port; empty is none. A bearer token is then needed.
	TCP string `toml:"tcp"`
	// URL is the address that clients use. If it is empty, it follows from TCP.
	URL string `toml:"url"`
	// TLSCert and TLSKey are the PEM files of the operator's certificate. They overrule PlainHTTP.
	TLSCert string `toml:"tls_cert"`
	TLSKey  string `toml:"tls_key"`
	// PlainHTTP turns TLS off, for an API behind a proxy. It is nil unless config.toml sets it.
	PlainHTTP *bool `toml:"plain_http"`
	// KeepsPlainHTTP is true if PlainHTTP is nil, and [Home.KeepPlainHTTP] has decided for this address. [Load] sets it.
	KeepsPlainHTTP bool `toml:"-"`
}

// UsesOwnCertificate reports whether the API serves TLS with the home's [Home.Authority].
func (c APIConfig) UsesOwnCertificate() bool {
	switch {
	case c.TCP == "", c.TLSCert != "", c.KeepsPlainHTTP:
		return false
	case c.PlainHTTP != nil:
		return !*c.PlainHTTP
	}
	host, _, _ := net.SplitHostPort(c.TCP) // it has been validated
	return !listener.IsLoopback(host)
}

// ExposesTokens reports whether the API's clients may send their tokens over a network in clear text. An HTTPS address
// in api.url states that a proxy encrypts them.
func (c APIConfig) ExposesTokens() bool {
	if c.TCP == "" || c.TLSCert != "" || c.UsesOwnCertificate() {
		return false
	}
	stated, _ := url.Parse(c.URL)          // it has been validated
	host, _, _ := net.SplitHostPort(c.TCP) // so has this
	return stated.Scheme != "https" && !listener.IsLoopback(host) || IsClearText(c.URL)
}

// IsClearText reports whether requests to a URL cross a network without encryption.
func IsClearText(address string) bool {
	u, err := url.Parse(address)
	return err == nil && u.Scheme == "http" && !listener.IsLoopback(u.Hostname())
}

func (c APIConfig) validate() error {
	if c.URL != "" {
		u, err := url.Parse(c.URL)
		if err != nil || u.Hostname() == "" || u.Scheme != "https" && u.Scheme != "http" {
			return fmt.Errorf("api.url must look like https://karasu.example.org:7747: %q", c.URL)
		}
	}
	return validateListen("api.tcp", c.TCP, "127.0.0.1:7747")
}

// AuthorityFile has the API's own certificate and its key, mode 0600.
func (h Home) AuthorityFile() string { return filepath.Join(h.ConfigDir, "api-certificate.key") }

// Authority reads the API's own certificate, and makes one if there is none. Errors wrap [ErrConfig].
func (h Home) Authority() (*listener.Authority, error) {
	text, err := readSecret(h.AuthorityFile())
	if errors.Is(err, os.ErrNotExist) {
		text, err = h.newAuthority()
	}
	if err != nil {
		return nil, fmt.Errorf("%w: the API's certificate: %w", ErrConfig, err)
	}
	authority, err := listener.ParseAuthority(text)
	if err != nil {
		return nil, fmt.Errorf("%w: %s is damaged (%w); restore it from a backup, or delete it and let every client log in again", ErrConfig, h.AuthorityFile(), err)
	}
	return authority, nil
}

// newAuthority also ends a decision for plain HTTP, so that removing plain_http = false does not turn TLS off again.
func (h Home) newAuthority() ([]byte, error) {
	text, err := listener.NewAuthorityPEM()
	if err != nil {
		return nil, err
	}
	if err := h.KeepPlainHTTP(""); err != nil {
		return nil, err
	}
	return text, writeWhole(h.AuthorityFile(), text)
}

// KeepPlainHTTP makes the API serve plain HTTP on an address, unless config.toml sets api.plain_http. "" ends that.
func (h Home) KeepPlainHTTP(address string) error {
	if err := h.decide(func(d *decisions) { d.PlainHTTPOn = address }); err != nil {
		return fmt.Errorf("saving that the API serves plain HTTP: %w", err)
	}
	return nil
}
