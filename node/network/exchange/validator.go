package exchange

import (
	"errors"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/commons"
)

// maxSkew is how far in the future a record may be dated before its sender is penalised. A smaller error
// may be an honest mistake, such as a wrong time zone, so it carries no penalty.
const maxSkew = 24 * time.Hour

// Source is the path by which a record arrived.
type Source int

const (
	// Gossip means that the record arrived by gossip. Its author's rate limit applies.
	Gossip Source = iota
	// Sync means that the record was requested in a sync session. The session's limits apply instead of
	// the author's rate limit.
	Sync
)

// Validator decides whether a received record is accepted. Gossip and reconciliation use the same
// Validator. It is safe for concurrent use.
type Validator struct {
	store       Store
	self        func() commons.Writer
	checkMember func(*commons.Record) error
	usage       *usage
	now         func() time.Time
}

// NewValidator returns a validator for a node's store. The checkMember callback must return an error for a
// record whose author is not in the circle; if it is nil, all authors are accepted. The node's own records
// are exempt from that check and from the limits on the whole commons.
func NewValidator(store Store, self func() commons.Writer, checkMember func(*commons.Record) error, quotas Quotas, now func() time.Time) (*Validator, error) {
	quotas, err := quotas.withDefaults()
	if err != nil {
		return nil, err
	}
	if now == nil {
		now = time.Now
	}
	if checkMember == nil {
		checkMember = func(*commons.Record) error { return nil }
	}
	return &Validator{store: store, self: self, checkMember: checkMember, usage: newUsage(quotas, store, self), now: now}, nil
}

// Check decodes and validates a signed envelope that was received in a topic. It returns the record, or
// the reason for refusing it. Cheap checks run first. The record retains the envelope, so the caller must
// not modify it.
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

// open decodes an envelope and verifies its signature and delegation. These checks do not depend on the
// node's state.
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
		switch err := v.checkMember(r); {
		case errors.Is(err, ErrBlocked):
			return ignore(Blocked, err)
		case err != nil:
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

// prepare computes quota usage from the store in advance, so that validating the first received record is
// not delayed.
func (v *Validator) prepare() { v.usage.countNow(v.now()) }

// Stored adds a validated record to its author's quota usage. Call it for each record that is stored.
func (v *Validator) Stored(r *commons.Record) { v.usage.addRecord(r, v.now()) }
