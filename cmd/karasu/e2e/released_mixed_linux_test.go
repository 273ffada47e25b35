package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// Members of several releases exchange their studies and a retraction, whichever release the hub runs.
func TestReleasedMixedCommunity(t *testing.T) {
	dir := os.Getenv("KARASU_RELEASED")
	if dir == "" {
		t.Skip("needs the released binaries: run make compat")
	}
	t.Parallel()
	programs := map[string]string{"current": binary}
	for _, r := range releasesSince("0.7.0") {
		programs[r.version] = filepath.Join(dir, r.version, "karasu")
	}
	for version, program := range programs {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			testMixedCommunity(t, program, programs)
		})
	}
}

func testMixedCommunity(t *testing.T, hubProgram string, programs map[string]string) {
	n := buildInternet(t)
	machine, ip := n.publicHost()
	hub := machine.organisation("hub")
	hub.program = hubProgram
	hub.must("init", "--org", "hub", "--hub")
	hub.start()
	members := make(map[string]*organisation)
	for version, program := range programs {
		o := n.hostBehindNAT().organisation("member")
		o.program, members[version] = program, o
		o.must("join", fmt.Sprintf("/ip4/%s/tcp/4747/p2p/%s", ip, hub.status().PeerID), "--org", version, "--yes")
		o.start()
		o.publishStudy("own")
	}
	for _, o := range members {
		o.awaitStudies(len(members) - 1)
	}
	members["current"].must("leave", "--yes")
	for version, o := range members {
		want := len(members) - 2
		if version == "current" {
			want = 0
		}
		o.eventually("the departure takes effect at "+version, func() bool { return o.studiesReceived() == want })
		if peers := o.must("peers") + hub.must("peers"); strings.Contains(peers, "Rejected records") || strings.Contains(peers, "Low score") {
			t.Errorf("a sender is penalised:\n%s", peers)
		}
	}
}

func TestReleasedNeighbour(t *testing.T) {
	withReleases(t, releases[indexOfRelease("0.7.0"):indexOfRelease("0.9.0")], testUpgradedNeighbour)
}

// A home reached a community through a member on its machine. After the upgrade, it is told how to join.
func testUpgradedNeighbour(t *testing.T, _ release, released *organisation) {
	n := buildInternet(t)
	hub, address := n.hub("hub")
	machine := n.hostBehindNAT()
	member, site := machine.organisation("member"), machine.organisation("site")
	member.program, site.program = released.program, released.program
	member.must("init", "--org", "member", "--bootstrap", address)
	site.must("init", "--org", "site")
	member.start()
	site.start()
	site.publishStudy("before")
	hub.awaitStudies(1)
	for _, o := range []*organisation{member, site} {
		o.stop()
		o.program = binary
		o.start()
	}
	advice := regexp.MustCompile(`karasu join '?([^'\s]+)`)
	site.eventually("status names the command", func() bool { return advice.MatchString(site.must("status")) })
	site.publishStudy("after")
	if member.studiesReceived() != 1 || hub.studiesReceived() != 1 {
		t.Error("the upgraded home still publishes to the community")
	}
	site.must("join", advice.FindStringSubmatch(site.must("doctor"))[1], "--yes")
	hub.awaitStudies(2)
}

func TestReleasedLinkedHubs(t *testing.T) { withRelease(t, "0.8.0", testUpgradedHubs) }

// Two hubs know each other only through a member. They stay one community after the upgrade, even without that member.
func testUpgradedHubs(t *testing.T, _ release, released *organisation) {
	n := buildInternet(t)
	var hubs []*organisation
	var addresses []string
	for _, name := range []string{"hub-a", "hub-b"} {
		machine, ip := n.publicHost()
		hub := machine.organisation(name)
		hub.program = released.program
		hub.must("init", "--org", name, "--hub")
		hub.start()
		hubs = append(hubs, hub)
		addresses = append(addresses, fmt.Sprintf("/ip4/%s/tcp/4747/p2p/%s", ip, hub.status().PeerID))
	}
	member := n.hostBehindNAT().organisation("member")
	member.program = released.program
	member.must("init", "--org", "member", "--bootstrap", addresses[0], "--bootstrap", addresses[1])
	member.start()
	second := hubs[1].status().PeerID
	hubs[0].eventually("the hubs meet", func() bool { return strings.Contains(hubs[0].must("peers", "--json"), second) })
	member.stop()

	// Each hub is upgraded in turn, and the first then restarts once more.
	for i, hub := range []*organisation{hubs[0], hubs[1], hubs[0]} {
		hub.stop()
		hub.program = binary
		hub.start()
		hubs[0].publishStudy(fmt.Sprint("study", i))
		hubs[1].awaitStudies(i + 1)
	}
}
