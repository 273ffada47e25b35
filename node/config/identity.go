package config

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/network/membership"
	"github.com/karasu-project/karasu/store/commons"
)

// DelegationFile lets this host sign in an organisation's name. Without it the host is
// an organisation of its own.
func (h Home) DelegationFile() string { return filepath.Join(h.ConfigDir, "delegation.json") }

// OrganisationFile is the organisation's key, mode 0600, where it is kept here.
func (h Home) OrganisationFile() string { return filepath.Join(h.ConfigDir, "organisation.key") }

// NextIdentityFile is a key that will be the host's once it has a delegation.
func (h Home) NextIdentityFile() string { return filepath.Join(h.ConfigDir, "identity.next.key") }

// Grant reads the delegation of this host; nil where it has none.
func (h Home) Grant() (*membership.Grant, error) {
	g, err := membership.ReadGrant(h.DelegationFile())
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil //nolint:nilnil // no delegation is no error
	}
	return g, err
}

// Signer signs for this host: with its key, and in its organisation's name where it has
// a delegation.
func (h Home) Signer() (*commons.Signer, error) {
	key, err := h.Identity()
	if err != nil {
		return nil, err
	}
	g, err := h.Grant()
	if err != nil {
		return nil, err
	}
	var d *commons.Delegation
	if g != nil {
		d = g.Delegation
	}
	s, err := commons.NewSigner(key, d)
	if err != nil {
		return nil, fmt.Errorf("%s: %w; get one for this host with: karasu org request", h.DelegationFile(), err)
	}
	return s, nil
}

// OrganisationKey reads the organisation's key of a file; an empty path is the one of
// this home. The passphrase is for a file that is encrypted. The error wraps [ErrNoHome]
// where there is none here.
func (h Home) OrganisationKey(path, passphrase string) (*membership.Key, error) {
	if path == "" {
		path = h.OrganisationFile()
		if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
			return nil, fmt.Errorf("%w: no organisation key at %s; specify its file, or create one with: karasu org create", ErrNoHome, path)
		}
	}
	return membership.ReadKey(path, passphrase)
}

// CreateOrganisation makes the key of an organisation in this home: a new one, or the
// host's own, so that the organisation keeps the id that the host had so far. The error
// wraps [ErrHomeExists] where there is one.
func (h Home) CreateOrganisation(fromIdentity bool) (*membership.Key, error) {
	identity, err := h.Identity()
	if err != nil {
		return nil, err
	}
	key := &membership.Key{Private: identity}
	if !fromIdentity {
		if key, err = membership.NewKey(); err != nil {
			return nil, err
		}
	}
	raw, err := key.Encode("")
	if err != nil {
		return nil, err
	}
	if err := writeNew(h.OrganisationFile(), raw); errors.Is(err, os.ErrExist) {
		return nil, fmt.Errorf("%w: %s already contains an organisation key; move it away before creating another", ErrHomeExists, h.OrganisationFile())
	} else if err != nil {
		return nil, fmt.Errorf("organisation key: %w", err)
	}
	return key, nil
}

// Ask says what this host asks an organisation for.
type Ask struct {
	// NewKey asks for a key that replaces the host's, which is made where not created yet.
	NewKey bool
	// Organisation is asked; empty is the one that the host signs for, or else the one
	// whose key is in this home.
	Organisation peer.ID
	// Writer names the records that the host goes on with; nil is the name that it has, or
	// else one of its own.
	Writer *string
}

// Request is what this host asks an organisation for, signed. The error wraps
// [membership.ErrDelegation] where no organisation is known.
func (h Home) Request(ask Ask, now time.Time) (membership.Request, error) {
	signer, err := h.Signer()
	if err != nil {
		return membership.Request{}, err
	}
	organisation := ask.Organisation
	if organisation == "" {
		if organisation, err = h.asked(signer, ask.NewKey); err != nil {
			return membership.Request{}, err
		}
	}
	key, err := h.Identity()
	if ask.NewKey {
		key, err = h.nextIdentity()
	}
	if err != nil {
		return membership.Request{}, err
	}
	writer := signer.Writer().Name
	if !ask.NewKey && signer.Delegation() == nil {
		writer = commons.DefaultWriter(signer.Host())
	}
	if ask.Writer != nil {
		writer = *ask.Writer
	}
	return membership.NewRequest(key, organisation, writer, now)
}

// asked is the organisation that a host asks where none is named.
func (h Home) asked(signer *commons.Signer, newKey bool) (peer.ID, error) {
	if newKey || signer.Delegation() != nil {
		return signer.Writer().Organisation, nil
	}
	key, err := h.OrganisationKey("", "")
	if errors.Is(err, ErrNoHome) {
		return "", fmt.Errorf("%w: the organisation id is required; karasu org show prints it", membership.ErrDelegation)
	}
	if err != nil {
		return "", err
	}
	return key.ID()
}

// nextIdentity is the key that will be this host's, made where not created yet.
func (h Home) nextIdentity() (crypto.PrivKey, error) {
	if _, err := os.Stat(h.NextIdentityFile()); errors.Is(err, os.ErrNotExist) {
		if err := newIdentity(h.NextIdentityFile()); err != nil {
			return nil, err
		}
	}
	return readIdentity(h.NextIdentityFile())
}

// NextHost is the id that this host will have once a delegation for it is imported; empty
// is none.
func (h Home) NextHost() (peer.ID, error) {
	if _, err := os.Stat(h.NextIdentityFile()); errors.Is(err, os.ErrNotExist) {
		return "", nil
	}
	key, err := readIdentity(h.NextIdentityFile())
	if err != nil {
		return "", err
	}
	return peer.IDFromPrivateKey(key)
}

// Import makes a delegation this host's, and the key that it is for where that was made
// by [Home.Request]. A daemon that runs goes on as before until it reloads the delegation or
// its next start. Replaced says where the key is that was this host's before.
func (h Home) Import(g *membership.Grant, now time.Time) (replaced string, err error) {
	d := g.Delegation
	if now.After(d.NotAfter) {
		return "", fmt.Errorf("%w: it expired on %s; ask for a new one", membership.ErrDelegation, d.NotAfter.Format(time.DateOnly))
	}
	nextHost, err := h.NextHost()
	if err != nil {
		return "", err
	}
	next := nextHost == d.Host
	if !next {
		key, err := h.Identity()
		if err != nil {
			return "", err
		}
		if id, err := peer.IDFromPrivateKey(key); err != nil || id != d.Host {
			return "", fmt.Errorf("%w: it is for host %s, and this is %s; make a request with: karasu org request", membership.ErrDelegation, d.Host, id)
		}
	}
	raw, err := g.Encode()
	if err == nil {
		err = membership.WriteFile(h.DelegationFile(), raw)
	}
	if err != nil || !next {
		return "", err
	}
	replaced = filepath.Join(h.ConfigDir, "identity.old.key")
	if err := os.Rename(h.IdentityFile(), replaced); err != nil && !errors.Is(err, os.ErrNotExist) {
		return "", fmt.Errorf("replace identity: %w", err)
	}
	if err := os.Rename(h.NextIdentityFile(), h.IdentityFile()); err != nil {
		return "", fmt.Errorf("replace identity: %w; repeat the command", err)
	}
	return replaced, nil
}
