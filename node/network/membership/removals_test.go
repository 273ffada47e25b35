package membership_test

import (
	"testing"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/network/membership"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// apply makes changes and returns the resulting list's record.
func (w *world) apply(changes ...membership.Change) *commons.Record {
	w.t.Helper()
	for _, c := range changes {
		if _, err := w.circle.Change(w.t.Context(), c); err != nil {
			w.t.Fatal(err)
		}
	}
	_, _, record := w.circle.Members()
	return record
}

func TestAnotherAdminsStaleListKeepsARemoval(t *testing.T) {
	first, second, x, y := newParty(t), newParty(t), newParty(t), newParty(t)
	founding := []peer.ID{first.id, second.id}
	a, b := newWorld(t, first.signer, founding), newWorld(t, second.signer, founding)
	b.put(a.apply(membership.Change{Organisation: x.id}))
	removal := a.apply(membership.Change{Organisation: x.id, Remove: true})
	stale := b.apply(membership.Change{Organisation: y.id}, membership.Change{Organisation: x.id, Name: "renamed"})
	a.put(stale)
	b.put(removal)
	if a.in(x) || b.in(x) || !a.in(y) || !b.in(y) {
		t.Fatal("the lists were not merged")
	}
	if a.put(b.apply(membership.Change{Organisation: x.id})); !a.in(x) {
		t.Fatal("a deliberate readmission has no effect")
	}

	a.apply(membership.Change{Organisation: x.id, Remove: true})
	a.list(second, 50, member(x, karasuv1.Role_ROLE_MEMBER))
	if !a.in(x) {
		t.Fatal("a readmission without admission counts has no effect")
	}
	b.put(a.apply(membership.Change{Organisation: y.id}))
	if !b.in(x) {
		t.Error("the next list loses that readmission")
	}
}

func TestARestoredAdminsStaleListKeepsARemoval(t *testing.T) {
	admin, x, y := newParty(t), newParty(t), newParty(t)
	founding := []peer.ID{admin.id}
	lost, restored, other := newWorld(t, admin.signer, founding), newWorld(t, admin.signer, founding), newWorld(t, y.signer, founding)
	restored.put(lost.apply(membership.Change{Organisation: x.id}))
	removal := lost.apply(membership.Change{Organisation: x.id, Remove: true})
	other.put(removal)
	stale := restored.apply(membership.Change{Organisation: y.id}, membership.Change{Organisation: y.id, Name: "y"})
	if other.circle.Admit(stale) == nil {
		t.Error("the stale list is accepted")
	}
	restored.circle.Recall(removal)
	restored.put(removal)
	if err := restored.circle.Renew(t.Context()); err != nil {
		t.Fatal(err)
	}
	corrected := restored.apply()
	if err := other.circle.Admit(corrected); err != nil {
		t.Fatal(err)
	}
	if other.put(corrected); restored.in(x) || other.in(x) || !restored.in(y) {
		t.Error("the corrected list lacks a change")
	}
}
