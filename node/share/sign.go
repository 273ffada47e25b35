package share

import (
	"bytes"
	"fmt"
	"math"
	"time"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// renewAfter is the fraction of a record's lifetime after which the record is signed again, even if it has
// not changed. Renewing this early keeps records alive even if the daemon runs only occasionally.
const renewAfter = 0.5

// retractionLead is the number of revisions that a retraction skips. A snapshot or a clone of the home does not know the
// retraction, and may sign further revisions while it is offline. Peers of every release refuse those as stale, and
// return the retraction instead. The lead covers eleven years of daily batches.
const retractionLead = 1 << 12

// Adopt waits for any running update to finish, and then switches the signer to the delegation d. It
// returns the error from [commons.Signer.Adopt].
func (p *Publisher) Adopt(d *commons.Delegation) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.Signer.Adopt(d)
}

// outdated reports whether r must be signed again without waiting for a batch. Peers may reject a record that is dated in
// the future, because the clock was ahead when it was signed. The same goes for one that was signed under an earlier
// delegation, which the organisation could have revoked without this host knowing. Peers also credit each record to the
// name in it, which the organisation may have changed.
func (p *Publisher) outdated(r *commons.Record) bool {
	if commons.DatedAhead(r.Created, p.Now()) || r.Organisation != p.Organisation {
		return true
	}
	d := p.Signer.Delegation()
	return d != nil && r.Delegation != nil && (r.Delegation.Epoch < d.Epoch || r.Delegation.NotBefore.Before(d.NotBefore))
}

// retractionsDatedAhead returns the slots in which this node has a retraction that is dated in the future.
// Peers reject such a retraction, and so keep using the record that it should have withdrawn. Only the
// keys of the returned map matter; its values are nil.
func (p *Publisher) retractionsDatedAhead() map[slot]*commons.Record {
	slots := make(map[slot]*commons.Record)
	if p.Held == nil {
		return slots
	}
	now, organisation := p.Now(), p.Signer.Writer().Organisation
	for _, h := range p.Held(nil) {
		ownRetraction := h.Own && h.Author == organisation && h.State == commons.Withdraws
		if ownRetraction && commons.DatedAhead(h.Created, now) {
			slots[slot{h.Topic, h.Key}] = nil
		}
	}
	return slots
}

// dueForRenewal reports whether more than half of r's lifetime has passed and signing r again would extend
// it by at least a day. The second condition matters because a record cannot be extended beyond the expiry
// of the signer's delegation. A lasting record is renewed just as often, so that older peers keep it.
func (p *Publisher) dueForRenewal(r *commons.Record) bool {
	life := r.ShortExpiry().Sub(r.Created)
	next := p.Signer.Until(p.today().Add(p.Policy.ValidFor))
	return p.Now().After(r.Created.Add(time.Duration(renewAfter*float64(life)))) && next.Sub(r.ShortExpiry()) >= 24*time.Hour
}

// today returns the creation time for new records, which is the start of the current UTC day. Rounding
// down hides the time at which a job ran, and never gives a time in the future.
func (p *Publisher) today() time.Time { return p.Now().UTC().Truncate(24 * time.Hour) }

// shouldLast reports that the published record r of a draft must be signed again, because the home has since
// chosen lasting records.
func (p *Publisher) shouldLast(r *commons.Record, d Draft, policy Policy) bool {
	return d.lasts(policy) && !r.Lasting() && p.Signer.Delegation() == nil
}

// lasts reports whether a policy makes the draft a lasting record. A draft with an expiry of its own keeps that.
func (d *Draft) lasts(policy Policy) bool { return policy.Lasting && d.expires.IsZero() }

// keepUntil returns the time until which a draft's record must last, or the zero time.
func (p *Publisher) keepUntil(signer *commons.Signer, policy Policy, d Draft) time.Time {
	var replaced time.Time
	if p.LastsUntil != nil {
		replaced = p.LastsUntil(signer.Writer(), d.Topic, d.Key)
	}
	longest := p.today().Add(commons.LastingLifetime)
	isRetraction := d.Kind == karasuv1.RecordKind_RECORD_KIND_RETRACTION
	switch {
	case isRetraction && (policy.Lasting || !replaced.IsZero()):
		return longest // a restored home may not know its latest renewal
	case signer.Delegation() != nil:
		return time.Time{}
	case d.lasts(policy):
		return longest
	}
	// If a revision expired before the lasting record that it replaces, an old backup could bring that back.
	return replaced
}

// SignRetraction returns a retraction of one of the node's records. It neither stores nor sends it.
func (p *Publisher) SignRetraction(r *commons.Record) (*commons.Record, error) {
	return p.sign(p.Signer, p.Policy, Draft{Topic: r.Topic, Key: r.Key, Kind: karasuv1.RecordKind_RECORD_KIND_RETRACTION}, nil)
}

// sign signs a draft. previous is the published record that it replaces, and may be nil.
func (p *Publisher) sign(signer *commons.Signer, policy Policy, d Draft, previous *commons.Record) (*commons.Record, error) {
	created := p.today()
	if g := signer.Delegation(); g != nil && p.Now().After(g.NotAfter) {
		return nil, fmt.Errorf("%w: the delegation of this host expired on %s; renew it with: karasu org request",
			commons.ErrDelegation, g.NotAfter.Format(time.DateOnly))
	}
	until := signer.Until(created.Add(policy.ValidFor))
	if !d.expires.IsZero() && d.expires.Before(until) {
		until = d.expires
	}
	revision := p.Commons.SigningRevision(p.Commons.NextRevision(signer.Writer(), d.Topic, d.Key))
	if d.Kind == karasuv1.RecordKind_RECORD_KIND_RETRACTION {
		revision += min(retractionLead, math.MaxUint64-revision)
		// A retraction must outlive the record that it withdraws. Otherwise a peer that missed the
		// retraction could spread the record again.
		until = created.Add(maxValidFor)
	}
	w := &karasuv1.Record{
		Topic: d.Topic.String(), Kind: d.Kind, Key: d.Key,
		Revision: revision,
		Created:  created.Unix(), NotAfter: until.Unix(),
		Organisation: p.Organisation, Body: d.Body,
	}
	if keep := p.keepUntil(signer, policy, d); keep.After(until) {
		w.KeepUntil = keep.Unix()
	}
	renewed := previous != nil && bytes.Equal(previous.Body, d.Body) && previous.Published().Before(created)
	if renewed && w.GetKeepUntil() != 0 {
		w.UnchangedSince = previous.Published().Unix()
	}
	return signer.Seal(w)
}
