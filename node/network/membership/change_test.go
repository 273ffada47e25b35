package membership_test

import (
	"errors"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/sync/errgroup"

	"github.com/karasu-project/karasu/node/network/membership"
	"github.com/karasu-project/karasu/store/commons"
)

func TestChange(t *testing.T) {
	founder, a, b := newParty(t), newParty(t), newParty(t)
	w := newWorld(t, founder.signer, []peer.ID{founder.id})
	change := func(c membership.Change) error {
		_, err := w.circle.Change(t.Context(), c)
		return err
	}
	for _, c := range []struct {
		what string
		membership.Change
		want error
	}{
		{"add", membership.Change{Organisation: a.id, Name: "globex"}, nil},
		{"add with a role", membership.Change{Organisation: b.id, Role: admin}, nil},
		{"rename", membership.Change{Organisation: a.id, Name: "Globex"}, nil},
		{"name that hides", membership.Change{Organisation: a.id, Name: "a\u202eb"}, membership.ErrChange},
		{"drop without removing", membership.Change{Organisation: a.id, Drop: true}, membership.ErrChange},
		{"remove a founder", membership.Change{Organisation: founder.id, Remove: true}, membership.ErrChange},
		{"make a founder less", membership.Change{Organisation: founder.id, Role: plain}, membership.ErrChange},
		{"remove nobody", membership.Change{Organisation: newParty(t).id, Remove: true}, membership.ErrChange},
		{"remove", membership.Change{Organisation: a.id, Remove: true, Drop: true}, nil},
		{"name a founder", membership.Change{Organisation: founder.id, Name: "Acme"}, nil},
	} {
		before := w.revision()
		if err := change(c.Change); !errors.Is(err, c.want) || c.want == nil && err != nil {
			t.Errorf("%s: error %v, want %v", c.what, err, c.want)
		}
		if grown := w.revision() - before; grown != map[bool]uint64{true: 1, false: 0}[c.want == nil] {
			t.Errorf("%s: the list's revision grew by %d", c.what, grown)
		}
	}
	members, _, record := w.circle.Members()
	if len(members) != 3 || members[0].Name != "Acme" || !members[0].Founding || members[1].Organisation != b.id ||
		members[2].Name != "Globex" || !members[2].Drop || record.Author != founder.id {
		t.Errorf("members %+v", members)
	}
	if w.changed == 0 {
		t.Error("nobody was told")
	}
}

// TestChangesAtOnce: none of them is lost, and no two lists have one revision.
func TestChangesAtOnce(t *testing.T) {
	founder := newParty(t)
	w := newWorld(t, founder.signer, []peer.ID{founder.id})
	const n = 8
	var all errgroup.Group
	for range n {
		id := newParty(t).id
		all.Go(func() error {
			_, err := w.circle.Change(t.Context(), membership.Change{Organisation: id})
			return err
		})
	}
	if err := all.Wait(); err != nil {
		t.Fatal(err)
	}
	if members, list, _ := w.circle.Members(); len(members) != 1+n || list.Revision != n {
		t.Errorf("%d organisations after revision %d, want %d after %d", len(members), list.Revision, 1+n, n)
	}
}

// TestWhoMayChange: an admin, with its own key or a delegation for that.
func TestWhoMayChange(t *testing.T) {
	founder, a := newParty(t), newParty(t)
	host := func(admin bool) *commons.Signer {
		key := newKey(t).Private
		g, err := founder.Delegate(membership.Terms{Consent: agree(t, key, founder.Key, noon), Valid: 24 * time.Hour, Admin: admin}, "", noon)
		if err != nil {
			t.Fatal(err)
		}
		s, err := commons.NewSigner(key, g.Delegation)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	for name, c := range map[string]struct {
		self *commons.Signer
		want error
	}{
		"the founder":               {founder.signer, nil},
		"its host that may":         {host(true), nil},
		"its host that may not":     {host(false), membership.ErrNotAdmin},
		"who is not even a member":  {newParty(t).signer, membership.ErrNotAdmin},
		"a host without delegation": {host(true).Own(), membership.ErrNotAdmin},
	} {
		w := newWorld(t, c.self, []peer.ID{founder.id})
		_, err := w.circle.Change(t.Context(), membership.Change{Organisation: a.id})
		if !errors.Is(err, c.want) || c.want == nil && err != nil {
			t.Errorf("%s: error %v, want %v", name, err, c.want)
		}
		if w.in(a) != (c.want == nil) {
			t.Errorf("%s: the new member is in: %v", name, w.in(a))
		}
	}
}

func TestRenew(t *testing.T) {
	founder, a := newParty(t), newParty(t)
	w := newWorld(t, founder.signer, []peer.ID{founder.id})
	if _, err := w.circle.Change(t.Context(), membership.Change{Organisation: a.id}); err != nil {
		t.Fatal(err)
	}
	renew := func(want uint64) {
		t.Helper()
		if err := w.circle.Renew(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := w.circle.Update(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got := w.revision(); got != want {
			t.Errorf("list %d, want %d", got, want)
		}
	}
	renew(1)
	w.now = noon.Add(183 * 24 * time.Hour)
	renew(2)
	renew(2)
	_, _, record := w.circle.Members()
	if want := w.now.Add(364 * 24 * time.Hour); record.NotAfter.Before(want) {
		t.Errorf("the list ends on %s, want after %s", record.NotAfter, want)
	}
	if !w.in(a) {
		t.Error("the renewed list lacks a member")
	}
}
