package commons

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/record"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// These bind a record's signature to its purpose. They are part of the wire
// format.
const (
	Domain      = "karasu-record"
	PayloadType = "/karasu/record/1"
	// Major is the supported major wire version; records of any other are
	// refused.
	Major = 1
	// Minor is the minor wire version that is written; records of a higher one
	// are still forwarded. Version 1 added delegations.
	Minor = 1
)

// Bounds of a record.
const (
	// MaxEnvelope bounds the signed envelope in bytes: the largest message that
	// the gossip layer carries. A summary of a hundred configurations has 10 KB.
	MaxEnvelope = 256 << 10
	// MaxKey bounds a key: a pseudonym of 32 digits, a slash and a word.
	MaxKey = 128
	// MaxOrganisation bounds a display name in bytes.
	MaxOrganisation = 64
	// MaxLifetime limits not_after - created. It exceeds a year, so that a yearly
	// job is still known when it next runs.
	MaxLifetime = 400 * 24 * time.Hour
	// MaxAhead is how far a sender's clock may be ahead of ours.
	MaxAhead = 10 * time.Minute
	// maxUnknown limits the size of unknown fields, in bytes.
	maxUnknown = 4 << 10
)

// Reasons for refusing a record.
var (
	// ErrTooLarge means that an envelope exceeds [MaxEnvelope].
	ErrTooLarge = errors.New("record too large")
	// ErrMalformed means that a record does not parse or a field is out of range.
	ErrMalformed = errors.New("malformed record")
	// ErrSignature means that the signature is not the author's, or was made for
	// another purpose.
	ErrSignature = errors.New("bad record signature")
	// ErrVersion means that the record has another major version.
	ErrVersion = errors.New("unsupported record version")
	// ErrFuture means that the record is dated more than [MaxAhead] in the
	// future.
	ErrFuture = errors.New("record dated in the future")
	// ErrExpired means that the record's not_after has passed.
	ErrExpired = errors.New("record expired")
)

// ID is the SHA-256 of the domain, the author's public key, the payload type
// and the payload. It excludes the signature, because an author can produce
// many signatures for one payload.
type ID [sha256.Size]byte

// String returns the first 16 hex digits, for display.
func (id ID) String() string { return hex.EncodeToString(id[:8]) }

// Record is a signed record that has passed [Open]. It must not be modified.
type Record struct {
	ID ID
	// Author is the organisation.
	Author peer.ID
	// Host is the signer: either the author itself or the host named in
	// Delegation.
	Host peer.ID
	// Delegation is nil if the author signed with its own key.
	Delegation *Delegation
	Topic      model.Topic
	// Kind may be one that this version does not know.
	Kind     karasuv1.RecordKind
	Key      string
	Revision uint64
	// Created and NotAfter are in whole seconds, UTC.
	Created, NotAfter time.Time
	// Organisation is the display name that the author claims.
	Organisation string
	Body         []byte
	// Envelope holds the signed bytes as they were received.
	Envelope []byte
}

// Seal signs a record with an organisation's own key. Its version is set here; everything
// else is checked as by [Open], whose errors it returns.
func Seal(priv crypto.PrivKey, r *karasuv1.Record) (*Record, error) { return seal(priv, r, nil) }

func seal(priv crypto.PrivKey, r *karasuv1.Record, delegation []byte) (*Record, error) {
	r = proto.CloneOf(r)
	r.Major, r.Minor, r.Delegation = Major, Minor, delegation
	b, err := sealPayload(priv, Domain, PayloadType, r)
	if err != nil {
		return nil, fmt.Errorf("signing a record: %w", err)
	}
	return Open(b)
}

// Open validates an untrusted envelope: its size, signature, version and every
// field except the body. The error wraps [ErrTooLarge], [ErrMalformed],
// [ErrSignature], [ErrDelegation] or [ErrVersion]. All are the sender's fault,
// except that ErrVersion may come from a newer release. It retains envelope.
func Open(envelope []byte) (*Record, error) {
	if len(envelope) > MaxEnvelope {
		return nil, fmt.Errorf("%w: %d bytes, at most %d", ErrTooLarge, len(envelope), MaxEnvelope)
	}
	env, err := openPayload(envelope, MaxEnvelope, Domain, PayloadType, ErrSignature)
	if err != nil {
		return nil, err
	}
	return assemble(env, envelope, OpenDelegation)
}

// reopen is [Open] for an envelope that was verified before it was stored.
func reopen(envelope []byte) (*Record, error) {
	env, err := record.UnmarshalEnvelope(envelope)
	if err != nil {
		return nil, fmt.Errorf("%w: envelope: %w", ErrMalformed, err)
	}
	return assemble(env, envelope, reopenDelegation)
}

func assemble(env *record.Envelope, envelope []byte, open func([]byte) (*Delegation, error)) (*Record, error) {
	if !bytes.Equal(env.PayloadType, []byte(PayloadType)) {
		return nil, fmt.Errorf("%w: payload type %q, want %q", ErrMalformed, model.Clip(string(env.PayloadType)), PayloadType)
	}
	host, err := peer.IDFromPublicKey(env.PublicKey)
	if err != nil {
		return nil, fmt.Errorf("%w: author: %w", ErrMalformed, err)
	}
	id, err := identify(env.PublicKey, env.RawPayload)
	if err != nil {
		return nil, err
	}
	var w karasuv1.Record
	if err := proto.Unmarshal(env.RawPayload, &w); err != nil {
		return nil, fmt.Errorf("%w: payload: %w", ErrMalformed, err)
	}
	topic, err := check(&w)
	if err != nil {
		return nil, err
	}
	r := &Record{
		ID: id, Author: host, Host: host, Topic: topic, Kind: w.GetKind(), Key: w.GetKey(), Revision: w.GetRevision(),
		Created: time.Unix(w.GetCreated(), 0).UTC(), NotAfter: time.Unix(w.GetNotAfter(), 0).UTC(),
		Organisation: w.GetOrganisation(), Body: w.GetBody(), Envelope: envelope,
	}
	if len(w.GetDelegation()) == 0 {
		return r, nil
	}
	d, err := open(w.GetDelegation())
	if err == nil {
		err = d.covers(&w, host)
	}
	if err != nil {
		return nil, err
	}
	r.Author, r.Delegation = d.Organisation, d
	return r, nil
}

// identify hashes the four fields, each prefixed with its length so that the
// encoding is unambiguous.
func identify(key crypto.PubKey, payload []byte) (ID, error) {
	pub, err := crypto.MarshalPublicKey(key)
	if err != nil {
		return ID{}, fmt.Errorf("%w: author: %w", ErrMalformed, err)
	}
	h := sha256.New()
	for _, f := range [][]byte{[]byte(Domain), pub, []byte(PayloadType), payload} {
		h.Write(binary.AppendUvarint(nil, uint64(len(f))))
		h.Write(f)
	}
	return ID(h.Sum(nil)), nil
}

// maxUnix is the latest valid time in Unix seconds: the end of the year 9999,
// which fits every representation.
const maxUnix = 253402300799

// check validates every field except the body.
func check(w *karasuv1.Record) (model.Topic, error) {
	if w.GetMajor() != Major {
		return model.Topic{}, fmt.Errorf("%w: %d, want %d", ErrVersion, w.GetMajor(), Major)
	}
	topic, err := model.ParseTopic(w.GetTopic())
	if err != nil {
		return model.Topic{}, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	switch {
	case w.GetKind() == karasuv1.RecordKind_RECORD_KIND_UNSPECIFIED:
		err = errors.New("kind is missing")
	case !validKey(w.GetKey()):
		err = fmt.Errorf("key must be 1 to %d of a-z, 0-9, '.', '-' and '/': %q", MaxKey, model.Clip(w.GetKey()))
	case w.GetRevision() < 1:
		err = errors.New("revision must be at least 1")
	case w.GetKind() == karasuv1.RecordKind_RECORD_KIND_RETRACTION && len(w.GetBody()) > 0:
		err = errors.New("a retraction must not have a body")
	case len(w.ProtoReflect().GetUnknown()) > maxUnknown:
		err = fmt.Errorf("unknown fields exceed %d bytes", maxUnknown)
	default:
		err = cmp.Or(checkValidity("created", w.GetCreated(), w.GetNotAfter(), MaxLifetime), ValidateOrganisation(w.GetOrganisation()))
	}
	if err != nil {
		return model.Topic{}, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	return topic, nil
}

func validKey(s string) bool {
	if s == "" || len(s) > MaxKey {
		return false
	}
	for _, c := range []byte(s) {
		if !strings.ContainsRune("abcdefghijklmnopqrstuvwxyz0123456789.-/", rune(c)) {
			return false
		}
	}
	return true
}

// CheckTime checks the record against a clock: [ErrFuture] where it was created
// more than [MaxAhead] after now, [ErrExpired] where its not_after has passed.
func (r *Record) CheckTime(now time.Time) error {
	switch {
	case DatedAhead(r.Created, now):
		return fmt.Errorf("%w: created %s, now %s", ErrFuture, r.Created.Format(time.RFC3339), now.UTC().Format(time.RFC3339))
	case now.After(r.NotAfter):
		return fmt.Errorf("%w: on %s", ErrExpired, r.NotAfter.Format(time.RFC3339))
	}
	return nil
}

// DatedAhead reports whether nodes reject a record of that date because it lies in the future.
func DatedAhead(created, now time.Time) bool { return created.After(now.Add(MaxAhead)) }

// Wire returns the signed payload of the record, without its envelope.
func (r *Record) Wire() *karasuv1.Record {
	w := &karasuv1.Record{
		Major: Major, Minor: Minor,
		Topic: r.Topic.String(), Kind: r.Kind, Key: r.Key, Revision: r.Revision,
		Created: r.Created.Unix(), NotAfter: r.NotAfter.Unix(),
		Organisation: r.Organisation, Body: r.Body,
	}
	if r.Delegation != nil {
		w.Delegation = r.Delegation.Envelope
	}
	return w
}
