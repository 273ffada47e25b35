package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// Members of the latest release and of today exchange their studies and a retraction, whichever of the two the hub runs.
func TestReleasedMixedCommunity(t *testing.T) {
	withLatestRelease(t, func(t *testing.T, r release, released *organisation) {
		programs := map[string]string{"current": binary, r.version: released.program}
		for version, program := range programs {
			t.Run("hub-"+version, func(t *testing.T) {
				t.Parallel()
				testMixedCommunity(t, program, programs)
			})
		}
	})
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

	// A hub remembers the peers that it has when it stops, so each stops once while the other runs.
	hubs[0].stop()
	hubs[0].start()
	hubs[1].eventually("the hubs meet again", func() bool { return hubs[0].status().Peers == 1 && hubs[1].status().Peers == 1 })
	upgradeTogether(hubs[1], hubs[0])
	hubs[0].publishStudy("upgraded")
	hubs[1].awaitStudies(1)

	hubs[0].stop()
	hubs[0].start()
	hubs[0].publishStudy("restarted")
	hubs[1].awaitStudies(2)
}
