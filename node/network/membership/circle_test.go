package membership_test

import (
	"errors"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/network/membership"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

func TestOpenNetworkKeepsNobodyOut(t *testing.T) {
	w := newWorld(t, newParty(t).signer, nil)
	if stranger := newParty(t); !w.in(stranger) || !w.circle.Open() {
		t.Error("an open network keeps a stranger out")
	}
	if err := w.circle.MayChange(); !errors.Is(err, membership.ErrNoCircle) {
		t.Errorf("change of an open network: error %v, want %v", err, membership.ErrNoCircle)
	}
}

func TestNewRefusesHalfACircle(t *testing.T) {
	p := newParty(t)
	for _, o := range []membership.Options{
		{Founding: []peer.ID{p.id}}, {Name: "demo"}, {Name: "a b", Founding: []peer.ID{p.id}}, {Name: "a/b", Founding: []peer.ID{p.id}},
	} {
		if _, err := membership.New(o); !errors.Is(err, membership.ErrOptions) {
			t.Errorf("%+v: error %v, want %v", o, err, membership.ErrOptions)
		}
	}
}

// TestListInForce: the founding admins have the last word, admins of the list speak as
// long as it says so, and nobody else does.
func TestListInForce(t *testing.T) {
	founder, deputy, a, b, stranger := newParty(t), newParty(t), newParty(t), newParty(t), newParty(t)
	w := newWorld(t, founder.signer, []peer.ID{founder.id})
	check := func(what string, revision uint64, in ...party) {
		t.Helper()
		if got := w.revision(); got != revision {
			t.Errorf("%s: list %d is in force, want %d", what, got, revision)
		}
		for _, p := range []party{deputy, a, b, stranger} {
			if want := slices.ContainsFunc(in, func(x party) bool { return x.id == p.id }); w.in(p) != want {
				t.Errorf("%s: member %v, want %v", what, !want, want)
			}
		}
		if !w.in(founder) {
			t.Errorf("%s: the founder is out", what)
		}
	}
	check("at first", 0)
	w.list(stranger, 9, member(stranger, admin))
	check("a stranger's list", 0)
	w.list(founder, 1, member(deputy, admin), member(a, plain))
	check("the founder's list", 1, deputy, a)
	w.list(a, 8, member(a, admin), member(stranger, plain))
	check("a plain member's list", 1, deputy, a)
	w.list(deputy, 2, member(deputy, admin), member(a, plain), member(b, hub))
	check("the deputy's list", 2, deputy, a, b)
	if hubs := w.circle.Hubs(); !slices.Equal(hubs, []peer.ID{b.id}) {
		t.Errorf("hubs %v, want %v", hubs, b.id)
	}
	w.list(founder, 2, member(a, plain))
	check("the founder leaves the deputy out", 2, a)
	w.list(deputy, 9, member(deputy, admin), member(stranger, plain))
	check("the deputy, who is none any more", 2, a)
	w.now = noon.Add(101 * 24 * time.Hour)
	if err := w.circle.Update(t.Context()); err != nil {
		t.Fatal(err)
	}
	check("after the end of the list", 0)
}

// TestHighestRevision: an admin who takes the highest revision there is has no list in
// force, and does not keep the others from changing it.
func TestHighestRevision(t *testing.T) {
	founder, deputy, a := newParty(t), newParty(t), newParty(t)
	w := newWorld(t, founder.signer, []peer.ID{founder.id})
	w.list(founder, 1, member(deputy, admin))
	w.list(deputy, 1+1<<32, member(deputy, admin))
	if got := w.revision(); got != 1+1<<32 {
		t.Errorf("list %d is in force, want the deputy's", got)
	}
	w.list(deputy, math.MaxUint64, member(deputy, admin))
	if got := w.revision(); got != 1 {
		t.Errorf("list %d is in force, want the founder's", got)
	}
	list, err := w.circle.Change(t.Context(), membership.Change{Organisation: a.id})
	if err != nil || list.Revision != 2 || !w.in(a) {
		t.Errorf("the founder's change: list %+v, error %v", list, err)
	}
}

// TestListsOfOtherCircles: a node does not hold on to lists that are none of its own.
func TestListsOfOtherCircles(t *testing.T) {
	founder, stranger := newParty(t), newParty(t)
	for name, founding := range map[string][]peer.ID{"a circle": {founder.id}, "an open network": nil} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, founder.signer, founding)
			body, err := commons.MarshalBody(commons.EncodeMembership(&commons.Membership{Circle: "other", Revision: 1,
				Members: []commons.Member{member(stranger, plain)}}))
			if err != nil {
				t.Fatal(err)
			}
			r, err := stranger.signer.Seal(&karasuv1.Record{
				Topic: commons.ControlTopic().String(), Kind: karasuv1.RecordKind_RECORD_KIND_MEMBERSHIP, Key: commons.MembersKey("other"),
				Revision: 1, Created: noon.Unix(), NotAfter: noon.Add(time.Hour).Unix(), Body: body,
			})
			if err != nil {
				t.Fatal(err)
			}
			w.put(r)
			if n := w.circle.HeldLists(); n != 0 {
				t.Errorf("%d lists are held in memory", n)
			}
		})
	}
}

// TestRemovedMember: nothing new is taken, what was there stays, and goes on request.
func TestRemovedMember(t *testing.T) {
	founder, a := newParty(t), newParty(t)
	w := newWorld(t, founder.signer, []peer.ID{founder.id}, a.id)
	if !w.circle.Permit(a.id) {
		t.Error("a host that the configuration names is kept out before anything is known of it")
	}
	w.list(founder, 1, member(a, plain))
	before, today := w.knowledge(a.signer, "before", noon.Add(-48*time.Hour)), w.knowledge(a.signer, "today", noon)
	// The first has expired by now, but for the test of Admit its time is all that counts.
	w.put(today)
	removed := commons.Member{Organisation: a.id, Role: plain, Removed: noon.Truncate(24 * time.Hour)}
	w.list(founder, 2, removed)
	if w.circle.Permit(a.id) {
		t.Error("a removed member's host is let in, as the configuration names it")
	}
	if err := w.circle.Admit(before); err != nil {
		t.Errorf("what it shared before is refused: %v", err)
	}
	if err := w.circle.Admit(today); !errors.Is(err, membership.ErrNotMember) || w.db.Has(today.ID) {
		t.Errorf("what it shared that day: error %v, held %v", err, w.db.Has(today.ID))
	}
	removed.Drop = true
	w.list(founder, 3, removed)
	if err := w.circle.Admit(before); !errors.Is(err, membership.ErrNotMember) {
		t.Errorf("to be dropped: error %v, want %v", err, membership.ErrNotMember)
	}
	w.list(founder, 4, member(a, plain))
	if !w.in(a) {
		t.Error("taken in again, it is out")
	}
}

// TestHostsOfMembers: a host is let in where a member's key says that it is its own, as
// long as the delegation holds.
func TestHostsOfMembers(t *testing.T) {
	founder, a, stranger := newParty(t), newParty(t), newParty(t)
	hostKey, theirsKey := newKey(t).Private, newKey(t).Private
	host, theirs := idOf(t, hostKey), idOf(t, theirsKey)
	w := newWorld(t, founder.signer, []peer.ID{founder.id})
	w.list(founder, 1, member(a, hub))
	tell := func(k *membership.Key, host crypto.PrivKey, now time.Time) {
		t.Helper()
		g, err := k.Delegate(membership.Terms{Consent: agree(t, host, k, now), Valid: 48 * time.Hour}, "a", now)
		if err != nil {
			t.Fatal(err)
		}
		w.put(g.Record)
	}
	if w.circle.Permit(host) {
		t.Error("a host that nobody knows is let in")
	}
	tell(a.Key, hostKey, noon)
	tell(stranger.Key, theirsKey, noon)
	if !w.circle.Permit(host) || w.circle.OrganisationOf(host) != a.id {
		t.Errorf("permitted %v, of %s; want true, %s", w.circle.Permit(host), w.circle.OrganisationOf(host), a.id)
	}
	if hubs := w.circle.Hubs(); !slices.Contains(hubs, host) || len(hubs) != 2 {
		t.Errorf("hubs %v, want %s and %s", hubs, host, a.id)
	}
	if w.circle.Permit(theirs) {
		t.Error("a stranger's host is let in")
	}
	tell(stranger.Key, hostKey, noon.Add(-time.Second))
	if !w.circle.Permit(host) || w.circle.OrganisationOf(host) != a.id {
		t.Errorf("a host that once agreed to a stranger is permitted: %v, of %s; want true, %s", w.circle.Permit(host), w.circle.OrganisationOf(host), a.id)
	}
	w.now = noon.Add(49 * time.Hour)
	if err := w.circle.Update(t.Context()); err != nil || w.circle.Permit(host) {
		t.Errorf("after the delegation's end the host is let in (%v)", err)
	}
	tell(a.Key, hostKey, w.now)
	if !w.circle.Permit(host) {
		t.Error("with a new delegation the host is kept out")
	}
	rotated, err := a.Rotate(w.now, "a", w.now.Add(time.Second))
	if err != nil {
		t.Fatal(err)
	}
	w.put(rotated)
	if w.circle.Permit(host) {
		t.Error("after a rotation the host is let in")
	}
	tell(a.Key, hostKey, w.now.Add(2*time.Second))
	if !w.circle.Permit(host) {
		t.Error("with a delegation of the new epoch the host is kept out")
	}
}

// TestLateRecords: a removed member's record that was let in before the list came, and is
// stored after it, is dropped as well.
func TestLateRecords(t *testing.T) {
	founder, a := newParty(t), newParty(t)
	w := newWorld(t, founder.signer, []peer.ID{founder.id})
	removed := member(a, plain)
	removed.Removed = noon
	w.list(founder, 1, removed)
	r := w.knowledge(a.signer, "late", noon)
	if _, err := w.db.Put(t.Context(), r, false); err != nil {
		t.Fatal(err)
	}
	if err := w.circle.Update(t.Context()); err != nil {
		t.Fatal(err)
	}
	if w.db.Has(r.ID) {
		t.Error("the record is held")
	}
}
