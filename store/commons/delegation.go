package commons

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/record"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// These bind a delegation's signature to its purpose. They are part of the wire
// format.
const (
	DelegationDomain      = "karasu-delegation"
	DelegationPayloadType = "/karasu/delegation/1"
)

// Bounds of a delegation.
const (
	// MaxDelegation bounds the envelope in bytes; with Ed25519 keys it has about 420.
	MaxDelegation = 1024
	// MaxWriter bounds a writer's name.
	MaxWriter = 32
	// MaxDelegated limits not_after - not_before. A rotation lives for up to
	// [MaxLifetime], so it outlives every delegation that it revokes.
	MaxDelegated = 366 * 24 * time.Hour
)

// ErrDelegation means that a record's host may not sign for the organisation.
// The sender is at fault.
var ErrDelegation = errors.New("host may not sign for the organisation")

// Delegation lets a host sign records in an organisation's name. It must not be
// modified.
type Delegation struct {
	Organisation, Host peer.ID
	// Consent is the host's agreement to the delegation.
	Consent *Consent
	// Writer names the series of records that the host may revise.
	Writer string
	// NotBefore and NotAfter are in whole seconds, UTC.
	NotBefore, NotAfter time.Time
	Epoch               uint64
	// Admin lets the host sign membership lists.
	Admin bool
	// Envelope holds the signed bytes.
	Envelope []byte
}

// DefaultWriter returns the writer name of a host for which none was chosen. It
// is 16 hex digits of the hash of the host's id, so that hosts do not overwrite
// each other's records.
func DefaultWriter(host peer.ID) string {
	h := sha256.Sum256([]byte(host))
	return hex.EncodeToString(h[:8])
}

// SealDelegation signs a delegation with an organisation's key. It ignores
// d.Organisation and d.Envelope and sets them in the result. The errors are
// those of [OpenDelegation].
func SealDelegation(organisation crypto.PrivKey, d Delegation) (*Delegation, error) {
	w := &karasuv1.Delegation{
		Host: []byte(d.Host), Writer: d.Writer, NotBefore: d.NotBefore.Unix(), NotAfter: d.NotAfter.Unix(),
		Epoch: d.Epoch, Admin: d.Admin,
	}
	if d.Consent != nil {
		w.Consent = d.Consent.Envelope
	}
	b, err := sealPayload(organisation, DelegationDomain, DelegationPayloadType, w)
	if err != nil {
		return nil, fmt.Errorf("signing a delegation: %w", err)
	}
	return OpenDelegation(b)
}

// OpenDelegation validates the size, both signatures and the fields of an
// untrusted delegation, but does not compare its dates with the clock. The
// error wraps [ErrMalformed] or [ErrDelegation]. It retains envelope.
func OpenDelegation(envelope []byte) (*Delegation, error) {
	env, err := openPayload(envelope, MaxDelegation, DelegationDomain, DelegationPayloadType, ErrDelegation)
	if err != nil {
		return nil, fmt.Errorf("delegation: %w", err)
	}
	return readDelegation(env, envelope, OpenConsent)
}

// reopenDelegation is [OpenDelegation] for one that was verified before it was stored.
func reopenDelegation(envelope []byte) (*Delegation, error) {
	env, err := record.UnmarshalEnvelope(envelope)
	if err != nil {
		return nil, fmt.Errorf("%w: delegation: %w", ErrMalformed, err)
	}
	return readDelegation(env, envelope, reopenConsent)
}

func readDelegation(env *record.Envelope, envelope []byte, open func([]byte) (*Consent, error)) (*Delegation, error) {
	organisation, err := peer.IDFromPublicKey(env.PublicKey)
	if err != nil {
		return nil, fmt.Errorf("%w: organisation of a delegation: %w", ErrMalformed, err)
	}
	var w karasuv1.Delegation
	if err := proto.Unmarshal(env.RawPayload, &w); err != nil {
		return nil, fmt.Errorf("%w: delegation: %w", ErrMalformed, err)
	}
	host, err := peer.IDFromBytes(w.GetHost())
	if err != nil {
		return nil, fmt.Errorf("%w: host of a delegation: %w", ErrMalformed, err)
	}
	from, to := w.GetNotBefore(), w.GetNotAfter()
	switch {
	case host == organisation:
		err = errors.New("the organisation key needs no delegation")
	case !ValidWriter(w.GetWriter()):
		err = fmt.Errorf("writer must be at most %d of a-z, 0-9 and '-': %q", MaxWriter, model.Clip(w.GetWriter()))
	case unknownBytes(w.ProtoReflect()) > maxUnknown:
		err = fmt.Errorf("unknown fields exceed %d bytes", maxUnknown)
	default:
		err = checkValidity("not_before", from, to, MaxDelegated)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: delegation: %w", ErrMalformed, err)
	}
	if len(w.GetConsent()) == 0 {
		return nil, fmt.Errorf("%w: host %s has not consented to join organisation %s", ErrDelegation, host, organisation)
	}
	consent, err := open(w.GetConsent())
	if err == nil {
		err = consent.allows(organisation, host, to)
	}
	if err != nil {
		return nil, err
	}
	return &Delegation{
		Organisation: organisation, Host: host, Consent: consent, Writer: w.GetWriter(),
		NotBefore: time.Unix(from, 0).UTC(), NotAfter: time.Unix(to, 0).UTC(),
		Epoch: w.GetEpoch(), Admin: w.GetAdmin(), Envelope: envelope,
	}, nil
}

// ValidWriter reports whether s is a valid writer name. The empty name is
// valid.
func ValidWriter(s string) bool {
	if len(s) > MaxWriter {
		return false
	}
	for _, c := range []byte(s) {
		if !(c >= 'a' && c <= 'z' || c >= '0' && c <= '9' || c == '-') {
			return false
		}
	}
	return true
}

// covers returns an error unless the delegation allows the host to sign a
// record. A record must expire no later than the delegation, so that a stolen
// key is useless afterwards, even for backdated records. Retractions are
// exempt, because they must outlive what they withdraw. Records' creation times
// are rounded down to the day.
func (d *Delegation) covers(w *karasuv1.Record, host peer.ID) error {
	const day = 24 * 60 * 60
	first := d.NotBefore.Unix() / day * day
	switch {
	case d.Host != host:
		return fmt.Errorf("%w: the delegation is for %s, not for %s", ErrDelegation, d.Host, host)
	case w.GetCreated() < first || w.GetCreated() > d.NotAfter.Unix():
		return fmt.Errorf("%w: created %s, delegated from %s to %s", ErrDelegation,
			time.Unix(w.GetCreated(), 0).UTC().Format(time.DateOnly), d.NotBefore.Format(time.DateOnly), d.NotAfter.Format(time.DateOnly))
	case w.GetKind() != karasuv1.RecordKind_RECORD_KIND_RETRACTION && w.GetNotAfter() > d.NotAfter.Unix():
		return fmt.Errorf("%w: the record expires on %s, the delegation on %s", ErrDelegation,
			time.Unix(w.GetNotAfter(), 0).UTC().Format(time.DateOnly), d.NotAfter.Format(time.DateOnly))
	}
	return nil
}
