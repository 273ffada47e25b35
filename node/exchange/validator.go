package exchange

import (
	"errors"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/commons"
)

// maxSkew is how far in the future a record may be dated before its sender is
// penalised. Smaller offsets, as from a wrong time zone, only cause the record
// to be ignored.
const maxSkew = 24 * time.Hour

// Source is the path by which a record arrived.
type Source int

const (
	// Gossip records are subject to their author's rate limit.
	Gossip Source = iota
	// Sync records were requested, so the session's limits already apply.
	Sync
)

// Validator decides whether a received record is accepted. Gossip and
// reconciliation share one. It is safe for concurrent use.
type Validator struct {
	store Store
	self  func() commons.Writer
	admit func(*commons.Record) error
	usage *usage
	now   func() time.Time
}

// NewValidator returns a validator for a node's store. admit decides which
// authors a circle accepts; nil accepts all. The node's own records are exempt
// from admit and from the quotas on the commons as a whole.
func NewValidator(store Store, self func() commons.Writer, admit func(*commons.Record) error, quotas Quotas, now func() time.Time) (*Validator, error) {
	quotas, err := quotas.withDefaults()
	if err != nil {
		return nil, err
	}
	if now == nil {
		now = time.Now
	}
	if admit == nil {
		admit = func(*commons.Record) error { return nil }
	}
	return &Validator{store: store, self: self, admit: admit, usage: newUsage(quotas, store, self), now: now}, nil
}

// Check opens an envelope that was received in a topic, and returns its record
// or the refusal. It retains the envelope. Cheap checks come first.
func (v *Validator) Check(topic model.Topic, envelope []byte, from Source) (*commons.Record, *RefusalError) {
	r, refusal := v.open(envelope)
	if refusal == nil {
		refusal = v.judge(r, topic, from)
	}
	if refusal != nil {
		return nil, refusal
	}
	return r, nil
}

// open runs the checks that need only the envelope.
func (v *Validator) open(envelope []byte) (*commons.Record, *RefusalError) {
	r, err := commons.Open(envelope)
	switch {
	case errors.Is(err, commons.ErrTooLarge):
		return nil, reject(Oversize, err)
	case errors.Is(err, commons.ErrSignature):
		return nil, reject(Forged, err)
	case errors.Is(err, commons.ErrDelegation):
		return nil, reject(Undelegated, err)
	case errors.Is(err, commons.ErrVersion):
		return nil, ignore(Version, err)
	case err != nil:
		return nil, reject(Malformed, err)
	}
	return r, nil
}

// judge validates a record whose signature has been verified.
func (v *Validator) judge(r *commons.Record, topic model.Topic, from Source) *RefusalError {
	if r.Topic != topic {
		return reject(WrongTopic, nil)
	}
	now := v.now()
	switch err := r.CheckTime(now); {
	case errors.Is(err, commons.ErrFuture) && r.Created.After(now.Add(maxSkew)):
		return reject(FarFuture, err)
	case errors.Is(err, commons.ErrFuture):
		return ignore(Future, err)
	case err != nil:
		return ignore(Expired, err)
	}
	if r.By() != v.self() {
		if err := v.admit(r); err != nil {
			return ignore(NotMember, err)
		}
	}
	switch err := commons.ValidateBody(r); {
	case errors.Is(err, commons.ErrDelegation):
		return reject(Undelegated, err)
	case err != nil && commons.RelayedUnchecked(r):
		return ignore(BadBody, err)
	case err != nil:
		return reject(BadBody, err)
	}
	if v.store.Ended(r) {
		return ignore(Ended, nil)
	}
	if v.store.Has(r.ID) {
		return ignore(Duplicate, nil)
	}
	if r.Revision < v.store.NextRevision(r.By(), r.Topic, r.Key)-1 {
		return ignore(Stale, nil)
	}
	return v.usage.check(r, from == Gossip, now)
}

// prepare counts the stored records in advance, so that the first received
// record need not wait for that.
func (v *Validator) prepare() { v.usage.prepare(v.now()) }

// Stored charges a validated record to the quotas once it is stored.
func (v *Validator) Stored(r *commons.Record) { v.usage.stored(r) }
