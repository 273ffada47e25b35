package config

import (
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// WebConfig enables the web page that a team shares through a reverse proxy.
type WebConfig struct {
	// Listen is the host:port that the proxy connects to; empty is none.
	Listen string `toml:"listen"`
	// URL is the address that users open.
	URL string `toml:"url"`
}

var webURL = lazyregexp.New(`^https?://[\w.:\[\]-]+(/[\w-][\w.-]*)*/?$`)

// PublicURL returns URL with its host as browsers send it, and a path that ends in a slash.
func (c WebConfig) PublicURL() (*url.URL, error) {
	u, err := url.Parse(c.URL)
	if err != nil || !webURL.MatchString(c.URL) {
		return nil, fmt.Errorf("web.url must be the address that users open, such as https://karasu.example.org: %q", c.URL)
	}
	if u.Scheme == "http" && u.Hostname() != "localhost" && !net.ParseIP(u.Hostname()).IsLoopback() {
		return nil, errors.New("web.url must use https, because users log in with their tokens")
	}
	u.Host = strings.TrimSuffix(strings.ToLower(u.Host), map[string]string{"http": ":80", "https": ":443"}[u.Scheme])
	u.Path = strings.TrimSuffix(u.Path, "/") + "/"
	return u, nil
}

func (c WebConfig) validate() error {
	if (c.Listen == "") != (c.URL == "") {
		return errors.New("web.listen and web.url must be set together")
	}
	if _, err := c.PublicURL(); c.URL != "" && err != nil {
		return err
	}
	return validateListen("web.listen", c.Listen, "127.0.0.1:7749")
}
