package commons

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Writer identifies the signer of a series of records: an organisation, or one
// of its hosts under the name in its delegation. Each writer's revisions are
// independent.
type Writer struct {
	// Organisation is the hash of the organisation's key.
	Organisation peer.ID
	// Name is empty for the organisation's own key.
	Name string
}

// By returns the writer in whose name the record is signed.
func (r *Record) By() Writer { return writerOf(r.Author, r.Delegation) }

func writerOf(own peer.ID, d *Delegation) Writer {
	if d == nil {
		return Writer{Organisation: own}
	}
	return Writer{d.Organisation, d.Writer}
}

// Signer signs records in an organisation's name, either with the organisation
// key or with a host's key and a delegation. It is safe for concurrent use.
type Signer struct {
	key        crypto.PrivKey
	host       peer.ID
	delegation atomic.Pointer[Delegation]
}

// NewSigner returns a signer for a host's key. Without a delegation, the host
// is its own organisation. The error wraps [ErrDelegation] if the delegation is
// for another host.
func NewSigner(key crypto.PrivKey, d *Delegation) (*Signer, error) {
	if key == nil {
		return nil, errors.New("signer: a private key is required")
	}
	host, err := peer.IDFromPrivateKey(key)
	if err != nil {
		return nil, fmt.Errorf("signer: %w", err)
	}
	s := &Signer{key: key, host: host}
	return s, s.Adopt(d)
}

// Adopt switches the signer to another delegation, or to none if d is nil. The
// error wraps [ErrDelegation] if the delegation is for another host.
func (s *Signer) Adopt(d *Delegation) error {
	if d != nil && d.Host != s.host {
		return fmt.Errorf("%w: the delegation is for %s, this host is %s", ErrDelegation, d.Host, s.host)
	}
	s.delegation.Store(d)
	return nil
}

// Host returns the id of the signing key.
func (s *Signer) Host() peer.ID { return s.host }

// Delegation returns the current delegation, or nil if the host is its own
// organisation.
func (s *Signer) Delegation() *Delegation { return s.delegation.Load() }

// Writer returns the writer in whose name records are signed.
func (s *Signer) Writer() Writer { return writerOf(s.host, s.Delegation()) }

// Own returns the signer of the same key without a delegation.
func (s *Signer) Own() *Signer { return &Signer{key: s.key, host: s.host} }

// Admin reports whether the signer may sign membership lists.
func (s *Signer) Admin() bool {
	d := s.Delegation()
	return d == nil || d.Admin
}

// Until returns the wanted not_after of a record, capped at the expiry of the
// delegation.
func (s *Signer) Until(wanted time.Time) time.Time {
	if d := s.Delegation(); d != nil && d.NotAfter.Before(wanted) {
		return d.NotAfter
	}
	return wanted
}

// Seal signs a record. Its version and delegation are set here; everything else is
// checked as by [Open], whose errors it returns.
func (s *Signer) Seal(r *karasuv1.Record) (*Record, error) {
	d := s.Delegation()
	if d == nil {
		return seal(s.key, r, nil)
	}
	return seal(s.key, r, d.Envelope)
}
