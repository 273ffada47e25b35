package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// hub starts a hub with default settings, and returns it with its full address.
func (n *internet) hub(name string, flags ...string) (*organisation, string) {
	host, ip := n.publicHost()
	o := host.started(name, append(flags, "--hub")...)
	return o, fmt.Sprintf("/ip4/%s/tcp/4747/p2p/%s", ip, o.status().PeerID)
}

// started creates a home in the namespace and starts its daemon.
func (n namespace) started(name string, flags ...string) *organisation {
	o := n.organisation(name)
	o.must(append([]string{"init", "--org", name}, flags...)...)
	o.start()
	return o
}

func (o *organisation) publishStudy(job string) {
	o.importSweep(job, "m5.xlarge", 3000)
	o.must("share", "publish")
}

// studiesReceived asks a question, which fetches the peers' records, and counts their studies.
func (o *organisation) studiesReceived() int {
	o.expectAdviceFrom()
	const recordsPerStudy = 2
	return o.status().ReceivedRecords / recordsPerStudy
}

func (o *organisation) awaitStudies(n int) {
	o.t.Helper()
	o.eventually(fmt.Sprint(n, " studies at ", o.home), func() bool { return o.studiesReceived() >= n })
}

func (o *organisation) editConfig(pattern, replacement string) {
	path := filepath.Join(o.home, "config.toml")
	text, err := os.ReadFile(path)
	if err == nil {
		err = os.WriteFile(path, regexp.MustCompile(pattern).ReplaceAll(text, []byte(replacement)), 0o600)
	}
	if err != nil {
		o.t.Fatal(err)
	}
}

func TestCommunitySituations(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]func(*testing.T, *internet){
		"neighbour": testNeighbour, "removed": testRemovedBootstrap, "merge": testTwoCommunities,
		"founder": testFounderRetires, "key": testFounderLosesKey, "ipv6": testIPv6, "crowd": testNoRelayedMesh,
		"unconfirmed": testLeavingNeedsAHub,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, buildInternet(t))
		})
	}
}

func testNeighbour(t *testing.T, n *internet) {
	hub, address := n.hub("hub")
	machine := n.hostBehindNAT()
	listen := []string{"--listen", "/ip4/0.0.0.0/tcp/0"}
	member := machine.started("member", append(listen, "--bootstrap", address)...)
	site, other := machine.started("site", listen...), machine.started("other", listen...)
	site.publishStudy("private")
	member.publishStudy("public")
	hub.awaitStudies(1)
	if site.studiesReceived()+other.studiesReceived()+member.studiesReceived() > 0 || hub.studiesReceived() > 1 {
		t.Error("a study has reached a neighbour")
	}
}

func testRemovedBootstrap(t *testing.T, n *internet) {
	hub, address := n.hub("hub")
	firm := n.hostBehindNAT().started("firm", "--bootstrap", address)
	firm.publishStudy("before")
	hub.awaitStudies(1)
	firm.stop()
	firm.editConfig(`(?m)^bootstrap = .*`, "")
	firm.start()
	firm.publishStudy("after")
	if hub.studiesReceived() != 1 {
		t.Error("a home still publishes to a hub that it no longer names")
	}
}

func testLeavingNeedsAHub(t *testing.T, n *internet) {
	hub, address := n.hub("hub")
	machine, _ := n.publicHost()
	firm := machine.started("firm", "--bootstrap", address)
	firm.publishStudy("own")
	hub.awaitStudies(1)
	hub.stop()
	if _, errs, code := firm.run("leave", "--yes"); code != 1 || !strings.Contains(errs, "no hub has confirmed") {
		t.Fatalf("leaving without a hub: exit %d, %s", code, errs)
	}
	if rules := firm.must("share", "retract"); strings.Contains(rules, "*/*/*") {
		t.Errorf("the failed attempt has stopped all publishing:\n%s", rules)
	}
	hub.start()
	firm.must("leave", "--yes")
	for _, o := range []*organisation{firm, hub} {
		o.stop()
		o.start()
	}
	if hub.studiesReceived() > 0 {
		t.Error("the hub has a study of a member that has left")
	}
}

func testTwoCommunities(t *testing.T, n *internet) {
	north, northAddress := n.hub("north")
	south, southAddress := n.hub("south")
	both := n.hostBehindNAT().started("both", "--bootstrap", northAddress)
	north.publishStudy("before")
	both.awaitStudies(1)
	both.must("join", southAddress, "--yes")
	north.publishStudy("after")
	both.awaitStudies(2)
	both.publishStudy("own")
	south.awaitStudies(1)
	if got := south.studiesReceived(); got != 1 {
		t.Errorf("the second community has %d studies, want only its member's", got)
	}
}

func (o *organisation) invitation(name string) string {
	return regexp.MustCompile(`karasu1_\S+`).FindString(o.must("invite", name, "--circle", "research"))
}

func testFounderRetires(t *testing.T, n *internet) {
	founder, _ := n.hub("founder")
	second, _ := n.hub("second")
	member := n.hostBehindNAT().started("member", "--local")
	second.must("join", founder.invitation("second"), "--yes")
	second.publishStudy("before")
	founder.awaitStudies(1)
	member.must("join", founder.invitation("member"), "--yes")
	member.awaitStudies(1)
	if report := founder.must("doctor"); !strings.Contains(report, "you are the only admin") {
		t.Errorf("the sole admin is not warned:\n%s", report)
	}
	member.stop()
	founder.stop()
	member.must("peers", "reset") // as if its remembered peers had expired
	second.publishStudy("after")
	member.start()
	member.awaitStudies(2)
	member.must("doctor")
	second.must("doctor")

	member.publishStudy("own")
	second.awaitStudies(1)
	member.must("leave", "--yes")
	if second.studiesReceived()+member.studiesReceived() > 0 {
		t.Error("studies remain after leaving the circle")
	}
}

func testFounderLosesKey(t *testing.T, n *internet) {
	machine, _ := n.publicHost()
	founder, member := machine.started("founder"), n.hostBehindNAT().started("member")
	member.must("join", founder.invitation("member"), "--yes")
	founder.stop()
	again := machine.started("founder")
	invitation := again.invitation("member")
	_, refusal, _ := member.run("join", invitation, "--yes")
	remedy := regexp.MustCompile(`admins = \[.*?\]`).FindString(refusal)
	if remedy == "" {
		t.Fatalf("no remedy in: %s", refusal)
	}
	member.editConfig(`(?m)^admins = .*`, remedy)
	member.must("join", invitation, "--yes")
	member.publishStudy("after")
	again.awaitStudies(1)
}

func testIPv6(_ *testing.T, n *internet) {
	machine, _ := n.publicHost()
	machine.sh("ip addr add 2001:db8::2/64 dev up0 nodad")
	hub := machine.started("hub", "--hub")
	machine.organisation("six").must("join", "/ip6/2001:db8::2/tcp/4747/p2p/"+hub.status().PeerID, "--dry-run")
}

func testNoRelayedMesh(t *testing.T, n *internet) {
	_, address := n.hub("hub")
	var members []*organisation
	for i := range 3 {
		members = append(members, n.hostBehindNAT().started(fmt.Sprint("member", i), "--bootstrap", address))
		members[i].publishStudy("own")
	}
	time.Sleep(10 * time.Second) // two rounds of looking for a topic's peers
	for _, o := range members {
		o.awaitStudies(2)
		if peers := o.status().Peers; peers != 1 {
			t.Errorf("a member has %d peers, want only the hub", peers)
		}
	}
}
