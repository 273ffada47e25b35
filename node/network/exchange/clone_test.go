package exchange

import (
	"testing"
	"time"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// revisionOf signs a revision of n's first workload. The signer could be n or a copy of its home.
func revisionOf(n *node, revision uint64, created time.Time) *commons.Record {
	return seal(n.t, n.key, pagerank, 0, func(r *karasuv1.Record) { r.Revision, r.Created = revision, created.Unix() })
}

// returnTo has the hub hand a record to n.
func returnTo(n, hub *node, r *commons.Record) {
	n.t.Helper()
	if _, err := hub.db.PutAll(n.t.Context(), []*commons.Record{r}, false); err != nil {
		n.t.Fatal(err)
	}
	n.connect(hub)
	eventually(n.t, "the record arrives", func() bool {
		_ = n.ex.SyncNow(n.t.Context()) // fails if another session is running
		return n.holds(r)
	})
}

func TestCloneIsToldFromRecovery(t *testing.T) {
	n, hub := startNode(t, nil), startNode(t, nil)
	beforeStart := time.Now().Add(-time.Hour)
	publish := func(revision uint64) {
		if err := n.ex.Publish(t.Context(), []*commons.Record{revisionOf(n, revision, beforeStart)}); err != nil {
			t.Fatal(err)
		}
	}
	// A node that has lost its commons starts again at revision 1, and gets later revisions back.
	publish(1)
	returnTo(n, hub, revisionOf(n, 3, beforeStart))
	returnTo(n, hub, revisionOf(n, 4, beforeStart))
	publish(5)
	syncNow(t, hub)
	if warning := n.ex.CloneWarning(); warning != "" {
		t.Fatalf("recovery is reported as: %s", warning)
	}
	returnTo(n, hub, revisionOf(n, 6, beforeStart))
	eventually(t, "the clone is reported", func() bool { return n.ex.CloneWarning() != "" })
	if warning := hub.ex.CloneWarning(); warning != "" {
		t.Errorf("the hub reports: %s", warning)
	}
}

func TestCloneIsReportedOnceAndThenForgotten(t *testing.T) {
	started := time.Now()
	d, later := newCloneDetector(started), started.Add(time.Hour)
	r := &commons.Record{Topic: commons.ControlTopic(), Kind: karasuv1.RecordKind_RECORD_KIND_ANNOUNCEMENT, Created: later}
	if !d.received(r, later) || d.received(r, later) {
		t.Error("want exactly the first record that is dated after the start to be reported")
	}
	if !d.detected(later.Add(24*time.Hour)) || d.detected(later.Add(cloneMemory)) {
		t.Error("want the clone to be known after one day, and forgotten after two")
	}
}

func TestReturnedRecordsCauseFewProbesAndNoWarning(t *testing.T) {
	now := time.Now()
	d, probes := newCloneDetector(now), 0
	returned := &commons.Record{Topic: pagerank, Created: now.Add(-time.Hour)}
	for range 20 {
		d.received(returned, now)
		now = now.Add(announceDelay)
		if d.takeProbe(now) {
			probes++
		}
	}
	if probes != maxCloneProbes || d.detected(now) {
		t.Errorf("got %d probes, and detected is %t", probes, d.detected(now))
	}
}
