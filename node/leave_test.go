package node_test

import (
	"fmt"
	"testing"

	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/config"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// leavingJobs is enough jobs for their retractions to be sent by reconciliation instead of gossip.
const leavingJobs = 20

// member is a node that can be stopped and started again.
type member struct {
	*node.App
	t      *testing.T
	home   config.Home
	config config.Config
	stop   func()
}

func startMember(t *testing.T, name string) *member {
	t.Helper()
	dir := t.TempDir()
	m := &member{t: t, home: config.Home{ConfigDir: dir, DataDir: dir, RuntimeDir: dir}, config: config.Default(name)}
	if err := m.home.Init(name, config.InitOptions{}); err != nil {
		t.Fatal(err)
	}
	unbatched(&m.home, &m.config)
	m.App, m.stop = startIn(t, m.home, m.config, node.Options{})
	return m
}

func (m *member) restart() {
	m.t.Helper()
	m.stop()
	m.App, m.stop = startIn(m.t, m.home, m.config, node.Options{})
}

func (m *member) connect(other *node.App) {
	m.t.Helper()
	if err := dial(m.t, m.App, other); err != nil {
		m.t.Fatal(err)
	}
}

// startLeaver returns a member whose jobs a connected peer has received.
func startLeaver(t *testing.T, peer *node.App) *member {
	t.Helper()
	m := startMember(t, "leaver")
	for i := range leavingJobs {
		runs := pagerankRuns()
		for j := range runs {
			runs[j].Workload.Job = fmt.Sprint("job-", i)
		}
		if _, _, err := m.Importer().ImportRuns(t.Context(), runs); err != nil {
			t.Fatal(err)
		}
	}
	m.connect(peer)
	eventually(t, "the peer has every job", func() bool { return usableOf(peer, m.Network().ID()) == leavingJobs })
	return m
}

func (m *member) retractAll() *karasuv1.RetractShareResponse {
	m.t.Helper()
	res, err := m.Publication().Retract(m.t.Context(), &karasuv1.RetractShareRequest{Topic: "*/*/*"})
	if err != nil {
		m.t.Fatal(err)
	}
	return res
}

func TestRetractionIsDeliveredWhenItReturns(t *testing.T) {
	t.Parallel()
	hub := startNode(t, "hub", nil, node.Options{})
	leaver := startLeaver(t, hub)
	res := leaver.retractAll()
	if n := usableOf(hub, leaver.Network().ID()); n != 0 {
		t.Errorf("%d records are withdrawn, but the peer still uses %d jobs", res.GetWithdrawn(), n)
	}
	receipts := res.GetReceipts()
	if len(receipts) != 1 || receipts[0].GetPeerId() != hub.Network().ID().String() || receipts[0].GetStored() != res.GetWithdrawn() {
		t.Errorf("receipts for %d records: %v", res.GetWithdrawn(), receipts)
	}
	leaver.restart()
	if n := leaver.pending(); n != 0 {
		t.Errorf("%d confirmed retractions are pending after a restart", n)
	}
}

func (m *member) pending() uint32 {
	m.t.Helper()
	status, err := m.Status(m.t.Context())
	if err != nil {
		m.t.Fatal(err)
	}
	return status.GetUnconfirmedRetractions()
}

func TestRetractionIsPendingUntilAPeerHasIt(t *testing.T) {
	t.Parallel()
	hub := startNode(t, "hub", nil, node.Options{})
	leaver := startLeaver(t, hub)
	leaver.restart() // it remembers no peers
	res := leaver.retractAll()
	if len(res.GetReceipts()) > 0 || res.GetUnconfirmedRetractions() != res.GetWithdrawn() {
		t.Errorf("without a peer: %v", res)
	}
	leaver.restart()
	if n := leaver.pending(); n != res.GetWithdrawn() {
		t.Errorf("%d retractions are pending after a restart, want %d", n, res.GetWithdrawn())
	}
	leaver.connect(hub)
	eventually(t, "nothing is pending", func() bool { return leaver.pending() == 0 })
	if n := usableOf(hub, leaver.Network().ID()); n != 0 {
		t.Errorf("nothing is pending, but the peer still uses %d jobs", n)
	}
}

func TestStoppingDeliversRetractions(t *testing.T) {
	t.Parallel()
	hub := startNode(t, "hub", nil, node.Options{})
	leaver := startLeaver(t, hub)
	for i := range leavingJobs {
		if _, _, err := leaver.Runs().Delete(t.Context(), nil, fmt.Sprint("job-", i)); err != nil {
			t.Fatal(err)
		}
	}
	id := leaver.Network().ID()
	eventually(t, "the retractions are signed", func() bool { return usableOf(leaver.App, id) == 0 })
	leaver.stop()
	if n := usableOf(hub, id); n != 0 {
		t.Errorf("the peer still uses %d jobs", n)
	}
}

func TestRetractionOfUnsentRecordsIsNotPending(t *testing.T) {
	t.Parallel()
	m := startMember(t, "alone")
	if _, _, err := m.Importer().ImportRuns(t.Context(), pagerankRuns()); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the job is published", func() bool { return usableOf(m.App, m.Network().ID()) == 1 })
	if res := m.retractAll(); res.GetWithdrawn() == 0 || res.GetUnconfirmedRetractions() > 0 {
		t.Errorf("without ever having had a peer: %v", res)
	}
	m.restart()
	if n := m.pending(); n > 0 {
		t.Errorf("%d retractions are pending after a restart", n)
	}
}
