package config

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/pnet"

	"github.com/karasu-project/karasu/node/network/p2p"
	"github.com/karasu-project/karasu/store/commons"
)

// CircleConfig names the consortium that the node is in; without a name the network is
// open.
type CircleConfig struct {
	Name string `toml:"name"`
	// Admins are ids of the founding organisations, who sign the list of members.
	Admins []string `toml:"admins"`
	// PSKFile holds a key without which nobody gets as far as a handshake. A relative
	// path starts at the configuration's folder.
	PSKFile string `toml:"psk_file"`
	// Trust has the ids of organisations outside the circle whose records are used, and forwarded by a hub.
	Trust []string `toml:"trust"`
}

// Founding are the ids of the admins.
func (c CircleConfig) Founding() ([]peer.ID, error) {
	return organisationIDs("circle.admins", c.Admins)
}

// Trusted are the ids under Trust.
func (c CircleConfig) Trusted() ([]peer.ID, error) { return organisationIDs("circle.trust", c.Trust) }

func organisationIDs(key string, ids []string) ([]peer.ID, error) {
	var out []peer.ID
	for _, a := range ids {
		id, err := peer.Decode(a)
		if err != nil {
			return nil, fmt.Errorf("%s: %q is not an organisation id (karasu org show prints one): %w", key, a, err)
		}
		if !slices.Contains(out, id) {
			out = append(out, id)
		}
	}
	return out, nil
}

func (c CircleConfig) validate() error {
	switch {
	case c.Name == "" && len(c.Admins) > 0:
		return errors.New("circle.admins requires circle.name")
	case c.Name != "" && !commons.ValidCircle(c.Name):
		return fmt.Errorf("circle.name must be 1 to %d of a-z, 0-9, '.' and '-': %q", commons.MaxCircle, c.Name)
	case c.Name != "" && len(c.Admins) == 0:
		return fmt.Errorf("circle.name is %q, but circle.admins is empty; name at least one organisation id (karasu org show prints one)", c.Name)
	}
	_, adminsErr := c.Founding()
	_, trustErr := c.Trusted()
	return cmp.Or(adminsErr, trustErr)
}

// PSK reads the pre-shared key; nil is none. It refuses a file that others may read.
func (h Home) PSK(file string) (pnet.PSK, error) {
	if file == "" {
		return nil, nil
	}
	if !filepath.IsAbs(file) {
		file = filepath.Join(h.ConfigDir, file)
	}
	raw, err := readSecret(file)
	if err != nil {
		return nil, fmt.Errorf("circle.psk_file: %w", err)
	}
	key, err := p2p.ParsePSK(raw)
	if err != nil {
		return nil, fmt.Errorf("circle.psk_file: %s: %w", file, err)
	}
	return key, nil
}
