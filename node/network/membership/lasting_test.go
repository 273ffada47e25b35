package membership_test

import (
	"testing"

	"github.com/libp2p/go-libp2p/core/peer"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestRemovedMembersRecordsDoNotLast(t *testing.T) {
	founder, former := newParty(t), newParty(t)
	w := newWorld(t, founder.signer, []peer.ID{founder.id})
	study, err := former.signer.Seal(&karasuv1.Record{
		Topic: "/karasu/1/aws/spark/sort", Kind: 90, Key: "k", Revision: 1,
		Created: noon.AddDate(0, 0, -170).Unix(), NotAfter: noon.AddDate(0, 0, 10).Unix(), KeepUntil: noon.AddDate(4, 0, 0).Unix(),
	})
	if err != nil {
		t.Fatal(err)
	}
	w.put(study)
	removed := member(former, plain)
	removed.Removed = noon
	for revision, day := range []int{9, 11} {
		w.now = noon.AddDate(0, 0, day)
		w.list(founder, uint64(revision+1), removed)
		stored, accepted := w.db.Has(study.ID), w.circle.Admit(study) == nil
		if want := day < 10; stored != want || accepted != want {
			t.Errorf("%d days after the removal: stored %t, accepted %t", day, stored, accepted)
		}
	}
}
