package node_test

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/exchange"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestARestoreNeitherEndsNorRevivesAnExclusion(t *testing.T) {
	t.Parallel()
	hub, members := newCommunity(t, "member", "pardoned", "excluded", "latest")
	member, pardoned, excluded, latest := members[0], members[1], members[2], members[3]
	member.exchangesUntil("it has all studies", func() bool { return member.uses("pardoned-0") && member.uses("excluded-0") })
	for _, author := range members[1:] {
		author.sleep()
	}
	hub.excludes(pardoned)
	backup, _ := takeBackup(t, hub.App)
	hub.lifts(pardoned)
	hub.excludes(excluded)
	member.awaitsDecisions(hub)
	member.sleep()

	// The operator resumes and decides before any member has returned.
	hub.returnsTo(backup)
	hub.resume()
	hub.excludes(latest)
	member.wake()
	member.exchangesUntil("all three decisions hold", func() bool {
		if member.uses("excluded-0") || !member.uses("pardoned-0") {
			t.Fatal("the member has followed the restored list")
		}
		return !hub.uses("excluded-0") && hub.ignores(excluded) && hub.uses("pardoned-0") && member.ignores(latest)
	})
	if n := len(hub.Evidence().Announced()); n != 2 {
		t.Errorf("the hub's greeting has %d exclusions, want 2", n)
	}
}

func TestDecisionsOutlastTheirRecordsAndAnOldBackup(t *testing.T) {
	t.Parallel()
	hub, members := newCommunity(t, "member", "pardoned", "excluded")
	member, pardoned, excluded := members[0], members[1], members[2]
	pardoned.sleep()
	excluded.sleep()
	hub.excludes(pardoned)
	backup, _ := takeBackup(t, hub.App)
	hub.lifts(pardoned)
	hub.excludes(excluded)
	for range 3 {
		hub.w.elapsed.Add(int64(250 * simulatedDay))
		hub.w.must(hub.Evidence().Update(t.Context()))
		member.awaitsDecisions(hub)
	}
	member.sleep()
	hub.returnsTo(backup) // it signs the outdated exclusion again
	hub.resume()
	member.wake()
	member.exchangesUntil("the hub has its decisions back", func() bool { return hub.ignores(excluded) && !hub.ignores(pardoned) })
}

func TestAnExclusionCostsNoIdleTraffic(t *testing.T) {
	t.Parallel()
	hub, members := newCommunity(t, "author", "follower", "sceptic")
	author := members[0]
	for range 10 {
		author.publishStudy()
	}
	members[2].configure(config.Setting{Table: "network", Key: "follow_hubs", Value: false})
	var sent atomic.Int64
	hub.tap = func(channel string, data []byte) {
		if channel == string(exchange.RangeProtocol) {
			sent.Add(int64(len(data)))
		}
	}
	author.exchangesUntil("the hub has its studies", func() bool { return usableOf(hub.App, author.id) == 11 })
	author.sleep()
	hub.restart()
	// leastSession returns the bytes that the hub sends in a session with one member, once nothing else happens.
	leastSession := func(m *owner, isReady func() bool) int64 {
		m.wake()
		m.exchangesUntil("it is up to date", isReady)
		var sessions []int64
		m.exchangesUntil("it has had some sessions", func() bool {
			sessions = append(sessions, sent.Swap(0))
			return len(sessions) == 6
		})
		m.sleep()
		return slices.Min(sessions[1:])
	}
	members[1].sleep()
	members[2].sleep()
	var without []int64
	for _, m := range members[1:] {
		without = append(without, leastSession(m, func() bool { return usableOf(m.App, author.id) == 11 }))
	}
	hub.excludes(author)
	for i, m := range members[1:] {
		with := leastSession(m, func() bool { return len(m.decisions(hub)) == 1 })
		if float64(with) > 1.3*float64(without[i]) {
			t.Errorf("a session with the %s takes %d bytes with an exclusion, and %d without", m.name, with, without[i])
		}
	}
}

func TestFormerNeighboursAreIgnoredUntilTheyShareANetwork(t *testing.T) {
	t.Parallel()
	w := &world{t: t}
	home, partner, disliked, stranger := w.newOwner("home", false), w.newOwner("partner", false), w.newOwner("disliked", false), w.newOwner("stranger", false)
	neighbours := []*owner{partner, disliked, stranger}
	for _, n := range neighbours {
		home.meets(n, n.publishStudy())
		n.sleep()
	}
	home.configure(config.Setting{Table: "network", Key: "role", Value: "hub"}) // it would forward everything else
	home.upgrade(neighbours...)
	for _, n := range neighbours {
		if !home.stores(n) || !home.ignores(n) || home.uses(n.name+"-0") {
			t.Errorf("the records of %s should be stored and ignored", n.name)
		}
	}
	home.ignore(disliked, &karasuv1.IgnoreRequest{})
	checks, err := home.Diagnose(t.Context())
	w.must(err)
	if !slices.ContainsFunc(checks, func(c *karasuv1.Check) bool { return strings.Contains(c.String(), "stranger") }) {
		t.Errorf("doctor does not name a former neighbour: %v", checks)
	}

	newcomer := w.newOwner("newcomer", false)
	newcomer.joins(home)
	partner.addBootstrap(home.resident)
	disliked.addBootstrap(home.resident)
	partner.wake()
	disliked.wake()
	newcomer.exchangesUntil("the records of those who have joined arrive", func() bool { return newcomer.uses("partner-0") && newcomer.uses("disliked-0") })
	eventually(t, "the partner's records count again", func() bool { return home.uses("partner-0") })
	if home.uses("disliked-0") || home.uses("stranger-0") || newcomer.stores(stranger) {
		t.Error("joining has ended the user's own entry, or that of another neighbour")
	}
	home.lifts(stranger)
	if !home.uses("stranger-0") {
		t.Error("the entry cannot be undone")
	}
}

func TestAnUndeliveredRetractionKeepsADaemonForADay(t *testing.T) {
	t.Parallel()
	hub, members := newCommunity(t, "member")
	member := members[0]
	if !member.WouldExitAfter(time.Hour) {
		t.Error("a daemon without a retraction stays")
	}
	hub.sleep()
	member.retract("member-0")
	if member.WouldExitAfter(23*time.Hour) || !member.WouldExitAfter(25*time.Hour) {
		t.Error("the daemon should stay for one day")
	}
	hub.wake()
	member.exchangesUntil("the daemon may exit", func() bool { return member.WouldExitAfter(time.Hour) })
	if hub.uses("member-0") {
		t.Error("the hub still has the summary")
	}
}

func TestARetractionKeepsADaemonForEachOfItsNetworks(t *testing.T) {
	t.Parallel()
	first, members := newCommunity(t, "member")
	member, second := members[0], first.w.newOwner("second", true)
	member.joins(second)
	member.exchangesUntil("both hubs have its study", func() bool { return second.uses("member-0") && len(member.Network().Hubs()) == 2 })
	second.sleep()
	member.retract("member-0")
	if first.uses("member-0") || member.WouldExitAfter(time.Hour) {
		t.Error("one hub should have the retraction, and the daemon wait for the other")
	}
	second.wake()
	member.Network().Redial()
	eventually(t, "the daemon may exit", func() bool { return member.WouldExitAfter(time.Hour) })
	member.sleep()
	if second.uses("member-0") {
		t.Error("the second hub still has the summary")
	}
}

func TestNoDaemonStaysWithoutANetwork(t *testing.T) {
	t.Parallel()
	w := &world{t: t}
	home, reader := w.newOwner("home", false), w.newOwner("reader", false)
	reader.meets(home, home.publishStudy())
	reader.sleep()
	home.retract("home-0")
	if pending := len(home.Publication().PendingRetractions()); pending == 0 || !home.WouldExitAfter(time.Hour) {
		t.Errorf("with %d pending retractions, a daemon that has joined nothing should exit", pending)
	}
}
