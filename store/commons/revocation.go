package commons

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Revocation revokes an organisation's delegations to one host whose NotBefore
// is at or before At. Records signed under them are invalid if they were
// created at or after Since.
type Revocation struct {
	Host      peer.ID
	At, Since time.Time
}

// RevokedKey is the key under which an organisation revokes a host. It differs
// from [HostKey], so that a later delegation does not replace the revocation.
func RevokedKey(host peer.ID) string { return revokedPrefix + hostDigits(host) }

// EncodeRevocation returns the body of a revocation.
func EncodeRevocation(r Revocation) *karasuv1.OrganisationKeys {
	return &karasuv1.OrganisationKeys{What: &karasuv1.OrganisationKeys_Revocation{
		Revocation: &karasuv1.Revocation{Host: []byte(r.Host), At: r.At.Unix(), Since: r.Since.Unix()},
	}}
}

// DecodeRevocation returns the revocation that a record's body holds. The error wraps
// [ErrKind] or [ErrMalformed].
func DecodeRevocation(r *Record) (*Revocation, error) {
	var m karasuv1.OrganisationKeys
	if err := decode(r, karasuv1.RecordKind_RECORD_KIND_DELEGATION, &m); err != nil {
		return nil, err
	}
	w := m.GetRevocation()
	if w == nil {
		return nil, fmt.Errorf("%w: no revocation", ErrKind)
	}
	host, err := peer.IDFromBytes(w.GetHost())
	switch {
	case err != nil:
	case host == r.Author:
		err = errors.New("an organisation's own key cannot be revoked")
	case w.GetAt() < 1 || w.GetAt() > maxUnix || w.GetSince() < 0 || w.GetSince() > maxUnix:
		err = errors.New("at and since must be between the years 1970 and 9999")
	}
	if err != nil {
		return nil, fmt.Errorf("%w: revocation of a host: %w", ErrMalformed, err)
	}
	return &Revocation{host, time.Unix(w.GetAt(), 0).UTC(), time.Unix(w.GetSince(), 0).UTC()}, nil
}

// revoked identifies the subject of a revocation.
type revoked struct{ organisation, host peer.ID }

func (r Revocation) ends(notBefore int64) bool { return notBefore <= r.At.Unix() }

func isRevocation(s slot) bool {
	return strings.HasPrefix(s.key, revokedPrefix) && s.topic == ControlTopic()
}

// noteRevocation is [DB.noteRotation] for revocations. If two have the same
// revision, the later At and the earlier Since take effect.
func (d *DB) noteRevocation(s slot, held []*meta) {
	if !isRevocation(s) {
		return
	}
	for _, m := range d.slots[s] {
		if m.revocation != nil {
			delete(d.revocations, revoked{s.author, m.revocation.Host})
		}
	}
	for _, m := range held {
		if m.revocation == nil {
			continue
		}
		of := revoked{s.author, m.revocation.Host}
		r, ok := d.revocations[of]
		if !ok {
			r = *m.revocation
		}
		if m.revocation.At.After(r.At) {
			r.At = m.revocation.At
		}
		if m.revocation.Since.Before(r.Since) {
			r.Since = m.revocation.Since
		}
		d.revocations[of] = r
	}
}

// Revoked reports whether the organisation has revoked a delegation's host
// since it issued the delegation.
func (d *DB) Revoked(g *Delegation) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	r, ok := d.revocations[revoked{g.Organisation, g.Host}]
	return ok && r.ends(g.NotBefore.Unix())
}
