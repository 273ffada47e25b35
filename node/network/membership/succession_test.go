package membership_test

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/network/membership"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// restart makes the circle again from the store and a file of appointments.
func (w *world) restart(file membership.AppointmentFile) {
	w.t.Helper()
	o := w.circle.Options
	o.AppointmentFile = file
	var err error
	w.circle, err = membership.New(o)
	w.must(err)
}

func (w *world) appoint(p party, role karasuv1.Role) {
	w.t.Helper()
	_, err := w.circle.Change(w.t.Context(), membership.Change{Organisation: p.id, Role: role})
	w.must(err)
}

// meet moves daemons to a day, lets each renew the list, and has them exchange the lists that they accept.
func meet(day int, worlds ...*world) {
	for _, w := range worlds {
		w.now = noon.Add(time.Duration(day) * 24 * time.Hour)
		_, err := w.db.Sweep(w.now)
		w.must(err)
		w.must(w.circle.Update(w.t.Context()))
	}
	for _, from := range worlds {
		from.must(from.circle.Renew(from.t.Context()))
		for range 2 { // one list may make the author of another an admin
			records, err := from.db.All(nil)
			from.must(err)
			for _, to := range worlds {
				for _, r := range records {
					if to != from && to.circle.Admit(r) == nil {
						to.put(r)
					}
				}
			}
		}
	}
}

func TestCircleOutlivesItsFounderAndItsNextAdmin(t *testing.T) {
	founder, deputy, heir, a, late, stranger := newParty(t), newParty(t), newParty(t), newParty(t), newParty(t), newParty(t)
	founding := []peer.ID{founder.id}
	at := map[peer.ID]*world{}
	for _, p := range []party{founder, deputy, heir, a, late, stranger} {
		at[p.id] = newWorld(t, p.signer, founding)
	}
	away := newWorld(t, a.signer, founding)
	file := membership.AppointmentFile(filepath.Join(t.TempDir(), "admins.json"))
	at[a.id].restart(file)
	at[founder.id].appoint(deputy, admin)
	at[founder.id].appoint(a, plain)
	meet(0, at[founder.id], at[deputy.id], at[a.id], away)

	// The founder is never seen again, and its list expires on day 365.
	meet(200, at[deputy.id], at[a.id])
	meet(370, at[deputy.id], at[a.id])
	at[a.id].restart(file)
	at[deputy.id].appoint(heir, admin)
	invite := func(by, guest party) {
		invitation, err := membership.DecodeAppointments(membership.EncodeAppointments(at[by.id].circle.Appointments()))
		at[guest.id].must(err)
		file := membership.AppointmentFile(filepath.Join(t.TempDir(), "admins.json"))
		at[guest.id].must(file.Write("demo", invitation))
		at[guest.id].restart(file)
	}
	invite(deputy, heir)
	meet(400, at[deputy.id], at[heir.id], at[a.id], away)
	for name, w := range map[string]*world{"a member": at[a.id], "a newcomer": at[heir.id], "a member that was away": away} {
		if !w.in(deputy) || !w.in(heir) || !w.in(a) || w.in(stranger) {
			t.Errorf("%s does not follow the deputy's list", name)
		}
	}

	// The deputy is lost too, and its list expires on day 735.
	meet(600, at[heir.id], at[a.id])
	meet(800, at[heir.id], at[a.id])
	at[heir.id].appoint(late, plain)
	invite(heir, late)
	meet(801, at[heir.id], at[a.id], at[late.id])
	if !at[a.id].in(late) || !at[late.id].in(a) {
		t.Error("the second succession failed")
	}
	if at[a.id].circle.MayChange() == nil {
		t.Error("a plain member may change the list")
	}
}

func TestAppointmentsDoNotOverrideAFounder(t *testing.T) {
	founder, a, stranger := newParty(t), newParty(t), newParty(t)
	w := newWorld(t, a.signer, []peer.ID{founder.id})
	w.list(founder, 1, member(a, plain))
	w.list(stranger, 100, member(stranger, admin))
	file := membership.AppointmentFile(filepath.Join(t.TempDir(), "admins.json"))
	w.must(file.Write("demo", []membership.Appointment{{By: founder.id, Revision: 99, Admins: []peer.ID{stranger.id}, NotAfter: noon.AddDate(-1, 0, 0)}}))
	w.restart(file)
	if w.revision() != 1 || w.in(stranger) {
		t.Errorf("list %d is in force, want the founder's", w.revision())
	}
}

func TestAdminStartsAgainAfterAllListsExpired(t *testing.T) {
	founder, deputy, a, b := newParty(t), newParty(t), newParty(t), newParty(t)
	w := newWorld(t, deputy.signer, []peer.ID{founder.id})
	w.list(founder, 7, member(deputy, admin), member(a, plain))
	meet(400, w)
	if w.in(a) {
		t.Error("a member of an expired list is still in")
	}
	w.appoint(b, plain)
	if w.revision() != 8 || !w.in(b) || w.circle.MayChange() != nil {
		t.Errorf("list %d is in force, and the deputy's error is %v", w.revision(), w.circle.MayChange())
	}
}

// Releases up to 0.3.0 need a valid list of a founder.
func TestFounderRenewsItsOwnList(t *testing.T) {
	founder, deputy := newParty(t), newParty(t)
	first, second := newWorld(t, founder.signer, []peer.ID{founder.id}), newWorld(t, deputy.signer, []peer.ID{founder.id})
	first.appoint(deputy, admin)
	meet(0, first, second)
	meet(200, second, first)
	if chain := first.circle.Appointments(); chain[0].NotAfter.Before(first.now.AddDate(0, 11, 0)) {
		t.Errorf("the founder's list expires on %s", chain[0].NotAfter)
	}
}
