package exchange

import (
	"math"
	"testing"
	"time"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

func TestOlderPeersCompareOnlyWhatTheyKeep(t *testing.T) {
	n := startNode(t, nil)
	atOlderPeer := commons.NewIndex(time.Now)
	for i, age := range []int{179, 181, 10, 1000} {
		created := time.Now().AddDate(0, 0, -age)
		r := seal(t, n.key, pagerank, i, func(w *karasuv1.Record) {
			w.Created, w.NotAfter, w.KeepUntil = created.Unix(), created.AddDate(0, 0, 180).Unix(), math.MaxInt64
		})
		if lifetime := r.NotAfter.Sub(r.Created); lifetime != commons.LastingLifetime {
			t.Errorf("a record that asks for eternity lasts %s", lifetime)
		}
		if err := n.ex.Publish(t.Context(), r); err != nil {
			t.Fatal(err)
		}
		if age < 180 {
			atOlderPeer.Insert(commons.Entry{ID: r.ID, Topic: r.Topic, Created: r.Created})
		}
		for keepsLasting, want := range map[bool]*commons.Index{false: atOlderPeer, true: n.db.Index()} {
			w := newWalk(nil, &replica{e: n.ex}, new(Result))
			w.adaptTo(opening{keepsLasting: keepsLasting})
			if w.index.Root(0) != want.Root(0) {
				t.Errorf("after a record of %d days, the fingerprint differs from a peer's (keeps lasting records: %t)", age, keepsLasting)
			}
		}
	}
}
