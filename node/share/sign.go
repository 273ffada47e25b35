package share

import (
	"fmt"
	"time"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// renewAfter is the fraction of its lifetime after which an unchanged record is
// signed again. Even a daemon that runs only occasionally thus keeps its
// records alive.
const renewAfter = 0.5

// Adopt switches to another delegation, after waiting for any running update.
// The error is that of [commons.Signer.Adopt].
func (p *Publisher) Adopt(d *commons.Delegation) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.Signer.Adopt(d)
}

// outdated reports whether a record must be signed again. That is the case if
// it was signed under an earlier delegation, which may have been rotated or
// revoked without this host's knowledge, or while the clock was ahead.
func (p *Publisher) outdated(r *commons.Record) bool {
	if commons.DatedAhead(r.Created, p.Now()) {
		return true
	}
	d := p.Signer.Delegation()
	return d != nil && r.Delegation != nil && (r.Delegation.Epoch < d.Epoch || r.Delegation.NotBefore.Before(d.NotBefore))
}

// retractionsDatedAhead returns the slots of the retractions that were signed while the clock was
// ahead. Peers reject those, and so keep using the records.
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

// old reports whether a record is past half its lifetime and renewal would
// extend it. The delegation's expiry may prevent an extension.
func (p *Publisher) old(r *commons.Record) bool {
	life := r.NotAfter.Sub(r.Created)
	next := p.Signer.Until(p.today().Add(p.Policy.ValidFor))
	return p.Now().After(r.Created.Add(time.Duration(renewAfter*float64(life)))) && next.Sub(r.NotAfter) >= 24*time.Hour
}

// today returns the creation time of new records. It is rounded down to the
// day, so that it does not reveal when a job ran and is never in the future.
func (p *Publisher) today() time.Time { return p.Now().UTC().Truncate(24 * time.Hour) }

func (p *Publisher) sign(d Draft) (*commons.Record, error) { return p.signAs(p.Signer, d) }

func (p *Publisher) signAs(signer *commons.Signer, d Draft) (*commons.Record, error) {
	created := p.today()
	if g := signer.Delegation(); g != nil && p.Now().After(g.NotAfter) {
		return nil, fmt.Errorf("%w: the delegation of this host expired on %s; renew it with: karasu org request",
			commons.ErrDelegation, g.NotAfter.Format(time.DateOnly))
	}
	until := signer.Until(created.Add(p.Policy.ValidFor))
	if !d.expires.IsZero() && d.expires.Before(until) {
		until = d.expires
	}
	if d.Kind == karasuv1.RecordKind_RECORD_KIND_RETRACTION {
		// A retraction must outlive the record that it withdraws; otherwise a peer
		// that missed it could bring the record back.
		until = created.Add(maxValidFor)
	}
	return signer.Seal(&karasuv1.Record{
		Topic: d.Topic.String(), Kind: d.Kind, Key: d.Key,
		Revision: p.Commons.SigningRevision(p.Commons.NextRevision(signer.Writer(), d.Topic, d.Key)),
		Created:  created.Unix(), NotAfter: until.Unix(),
		Organisation: p.Organisation, Body: d.Body,
	})
}
