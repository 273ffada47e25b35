package membership_test

import (
	"errors"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/record"

	"github.com/karasu-project/karasu/node/network/membership"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// TestRemovedMemberClaimsAHost: a removed member that says that another's host is its own
// does not keep it out, not even where only the configuration names the host.
func TestRemovedMemberClaimsAHost(t *testing.T) {
	founder, removed := newParty(t), newParty(t)
	host := idOf(t, newKey(t).Private)
	w := newWorld(t, founder.signer, []peer.ID{founder.id}, host)
	w.list(founder, 1, commons.Member{Organisation: removed.id, Role: plain, Removed: noon.Truncate(24 * time.Hour)})
	for name, consent := range map[string][]byte{"no consent": nil, "its own": agree(t, removed.Private, removed.Key, noon).Envelope} {
		body, err := commons.MarshalBody(&karasuv1.Delegation{
			Host: []byte(host), NotBefore: noon.Unix(), NotAfter: noon.Add(time.Hour).Unix(), Consent: consent,
		})
		if err != nil {
			t.Fatal(err)
		}
		claim, err := record.Seal(&delegationPayload{body}, removed.Private)
		if err != nil {
			t.Fatal(err)
		}
		envelope, err := claim.Marshal()
		if err != nil {
			t.Fatal(err)
		}
		told, err := commons.MarshalBody(&karasuv1.OrganisationKeys{What: &karasuv1.OrganisationKeys_Delegation{Delegation: envelope}})
		if err != nil {
			t.Fatal(err)
		}
		r, err := removed.signer.Seal(&karasuv1.Record{
			Topic: commons.ControlTopic().String(), Kind: karasuv1.RecordKind_RECORD_KIND_DELEGATION, Key: commons.HostKey(host),
			Revision: 1, Created: noon.Add(-48 * time.Hour).Unix(), NotAfter: noon.Add(time.Hour).Unix(), Body: told,
		})
		if err != nil {
			t.Fatal(err)
		}
		if err := commons.ValidateBody(r); !errors.Is(err, commons.ErrDelegation) {
			t.Errorf("%s: error %v, want %v", name, err, commons.ErrDelegation)
		}
		// Not even a store that held it would be misled.
		if _, err := w.db.Put(t.Context(), r, false); err != nil {
			t.Fatal(err)
		}
		if err := w.circle.Update(t.Context()); err != nil {
			t.Fatal(err)
		}
		if !w.circle.Permit(host) || w.circle.OrganisationOf(host) != host {
			t.Errorf("%s: the host is permitted: %v, of %s", name, w.circle.Permit(host), w.circle.OrganisationOf(host))
		}
	}
}

// delegationPayload is what a delegation signs.
type delegationPayload struct{ b []byte }

func (*delegationPayload) Domain() string                   { return commons.DelegationDomain }
func (*delegationPayload) Codec() []byte                    { return []byte(commons.DelegationPayloadType) }
func (p *delegationPayload) MarshalRecord() ([]byte, error) { return p.b, nil }
func (*delegationPayload) UnmarshalRecord([]byte) error     { return nil }

// TestRevokedHost: a host that its organisation revoked is kept out, also where the
// configuration names it, and the organisation's others stay. Nobody else can revoke it.
func TestRevokedHost(t *testing.T) {
	founder, a, rival := newParty(t), newParty(t), newParty(t)
	lost, kept := newKey(t).Private, newKey(t).Private
	w := newWorld(t, founder.signer, []peer.ID{founder.id}, idOf(t, lost))
	w.list(founder, 1, member(a, plain), member(rival, plain))
	tell := func(host crypto.PrivKey, now time.Time) {
		t.Helper()
		g, err := a.Delegate(membership.Terms{Consent: agree(t, host, a.Key, noon), Valid: 48 * time.Hour}, "a", now)
		if err != nil {
			t.Fatal(err)
		}
		w.put(g.Record)
	}
	revoke := func(by party, now time.Time) {
		t.Helper()
		r, err := by.Revoke(idOf(t, lost), now, "a", now)
		if err != nil {
			t.Fatal(err)
		}
		w.put(r)
	}
	tell(lost, noon)
	tell(kept, noon)
	check := func(what string, want bool) {
		t.Helper()
		if got := w.circle.Permit(idOf(t, lost)); got != want || !w.circle.Permit(idOf(t, kept)) {
			t.Errorf("%s: permitted %v and %v, want %v and true", what, got, w.circle.Permit(idOf(t, kept)), want)
		}
	}
	check("at first", true)
	revoke(rival, noon.Add(time.Second))
	check("revoked by another member", true)
	changed := w.changed
	revoke(a, noon.Add(time.Second))
	check("revoked", false)
	if w.changed == changed {
		t.Error("nobody was told")
	}
	tell(lost, noon.Add(2*time.Second))
	check("with a later delegation", true)
}
