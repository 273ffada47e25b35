package config

import (
	"crypto/tls"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/node/base/listener"
	"github.com/karasu-project/karasu/node/network/p2p"
)

func (c Config) validateTLS() error {
	secure := slices.ContainsFunc(c.Network.Listen, func(a string) bool { return strings.HasSuffix(a, "/wss") || strings.Contains(a, "/tls/") })
	switch {
	case (c.API.TLSCert == "") != (c.API.TLSKey == ""):
		return errors.New("api.tls_cert and api.tls_key must be set together")
	case (c.Network.TLSCert == "") != (c.Network.TLSKey == ""):
		return errors.New("network.tls_cert and network.tls_key must be set together")
	case secure && c.Network.TLSCert == "":
		return errors.New("network.listen has a TLS address; set network.tls_cert and network.tls_key, or listen on /ws behind a reverse proxy")
	}
	return nil
}

// APITLS loads the operator's certificate for the TCP API; nil is none. Errors wrap [ErrConfig].
func (h Home) APITLS(c Config) (*tls.Config, error) {
	return h.serverTLS("api", c.API.TLSCert, c.API.TLSKey)
}

// P2P is [Config.P2P] with the pre-shared key and the certificate loaded. Errors wrap [ErrConfig].
func (h Home) P2P(c Config) (out p2p.Config, err error) {
	out = c.P2P()
	if out.PSK, err = h.PSK(c.Circle.PSKFile); err != nil {
		return out, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	out.TLS, err = h.serverTLS("network", c.Network.TLSCert, c.Network.TLSKey)
	return out, err
}

func (h Home) serverTLS(table, cert, key string) (*tls.Config, error) {
	if cert == "" {
		return nil, nil
	}
	config, err := listener.TLSConfig(h.resolve(cert), h.resolve(key))
	if err != nil {
		return nil, fmt.Errorf("%w: %s.tls_cert and %[2]s.tls_key: %w", ErrConfig, table, err)
	}
	return config, nil
}

// resolve interprets a relative path from the configuration's folder.
func (h Home) resolve(path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(h.ConfigDir, path)
}
