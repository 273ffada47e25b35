package membership_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/network/membership"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

var noon = time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC)

func newKey(t testing.TB) *membership.Key {
	t.Helper()
	k, err := membership.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	return k
}

func idOf(t testing.TB, key crypto.PrivKey) peer.ID {
	t.Helper()
	id, err := peer.IDFromPrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	return id
}

// agree is a host's consent to be an organisation's.
func agree(t testing.TB, host crypto.PrivKey, organisation *membership.Key, now time.Time) *commons.Consent {
	t.Helper()
	r, err := membership.NewRequest(host, idOf(t, organisation.Private), "", now)
	if err != nil {
		t.Fatal(err)
	}
	return r.Consent
}

// party is an organisation whose host has its key.
type party struct {
	*membership.Key
	id     peer.ID
	signer *commons.Signer
}

func newParty(t testing.TB) party {
	t.Helper()
	k := newKey(t)
	s, err := commons.NewSigner(k.Private, nil)
	if err != nil {
		t.Fatal(err)
	}
	return party{k, idOf(t, k.Private), s}
}

// world is a commons and the circle that a party sees in it.
type world struct {
	t      *testing.T
	now    time.Time
	db     *commons.DB
	circle *membership.Circle
	// changed counts calls of Changed.
	changed int
}

func newWorld(t *testing.T, self *commons.Signer, founding []peer.ID, named ...peer.ID) *world {
	t.Helper()
	w := &world{t: t, now: noon}
	clock := func() time.Time { return w.now }
	var err error
	if w.db, err = commons.OpenDB(t.TempDir(), commons.Options{Now: clock}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := w.db.Close(); err != nil {
			t.Error(err)
		}
	})
	name := "demo"
	if founding == nil {
		name = ""
	}
	w.circle, err = membership.New(membership.Options{
		Name: name, Founding: founding, Named: named, Signer: self, Organisation: "self", Store: w.db, Now: clock,
		Publish: func(ctx context.Context, records []*commons.Record) error {
			_, err := w.db.PutAll(ctx, records, true)
			return err
		},
		Changed: func(context.Context) { w.changed++ },
	})
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// list stores a membership list that a party signed.
func (w *world) list(by party, revision uint64, members ...commons.Member) *commons.Record {
	w.t.Helper()
	slices.SortFunc(members, func(a, b commons.Member) int {
		if a.Organisation < b.Organisation {
			return -1
		}
		return 1
	})
	body, err := commons.MarshalBody(commons.EncodeMembership(&commons.Membership{Circle: "demo", Revision: revision, Members: members}))
	if err != nil {
		w.t.Fatal(err)
	}
	r, err := by.signer.Seal(&karasuv1.Record{
		Topic: commons.ControlTopic().String(), Kind: karasuv1.RecordKind_RECORD_KIND_MEMBERSHIP, Key: commons.MembersKey("demo"),
		Revision: revision, Created: noon.Unix(), NotAfter: noon.Add(100 * 24 * time.Hour).Unix(), Body: body,
	})
	if err != nil {
		w.t.Fatal(err)
	}
	w.put(r)
	return r
}

func (w *world) put(r *commons.Record) {
	w.t.Helper()
	if err := commons.ValidateBody(r); err != nil {
		w.t.Fatal(err)
	}
	if _, err := w.db.Put(w.t.Context(), r, false); err != nil {
		w.t.Fatal(err)
	}
	if err := w.circle.Update(w.t.Context()); err != nil {
		w.t.Fatal(err)
	}
}

// knowledge is a record of a party under a key.
func (w *world) knowledge(by *commons.Signer, key string, created time.Time) *commons.Record {
	w.t.Helper()
	r, err := by.Seal(&karasuv1.Record{
		Topic: "/karasu/1/aws/spark/sort", Kind: 90, Key: key, Revision: 1, Created: created.Unix(), NotAfter: created.Add(24 * time.Hour).Unix(),
	})
	if err != nil {
		w.t.Fatal(err)
	}
	return r
}

func (w *world) revision() uint64 {
	_, list, _ := w.circle.Members()
	if list == nil {
		return 0
	}
	return list.Revision
}

func (w *world) in(p party) bool {
	return w.circle.Admit(w.knowledge(p.signer, "k", noon)) == nil && w.circle.Permit(p.id)
}

func member(p party, r karasuv1.Role) commons.Member {
	return commons.Member{Organisation: p.id, Role: r}
}

const (
	plain = karasuv1.Role_ROLE_MEMBER
	hub   = karasuv1.Role_ROLE_HUB
	admin = karasuv1.Role_ROLE_ADMIN
)
