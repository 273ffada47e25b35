package e2e

import (
	"fmt"
	"os/exec"
	"testing"
)

func TestReleasedCommunity(t *testing.T) { sinceRelease(t, "0.4.0", testReleasedCommunity) }

// A release founds a community. Its hub, a contributor and a reader are then upgraded: one at a time from the
// latest release, and otherwise together.
func testReleasedCommunity(t *testing.T, r release, released *organisation) {
	if _, err := exec.LookPath("dnsmasq"); err != nil {
		withoutNamespaces(t, "needs dnsmasq: %v", err)
	}
	router := newNamespace(t)
	router.sh("echo 1 > /proc/sys/net/ipv4/ip_forward")
	host := func(subnet int, name string) *organisation {
		n := newNamespace(t)
		router.link(n, subnet)
		o := n.resolving(name)
		o.program = released.program
		return o
	}
	hub, member, reader := host(1, "hub"), host(2, "member"), host(3, "reader")
	hub.must("init", "--org", "hub", "--hub", "--share", "off")
	hub.start()
	router.serveDNS(hub.dnsOptions("hub.community.test", "10.80.1.2")...)
	member.must("join", communityName, "--org", "member", "--yes")
	reader.must("join", communityName, "--org", "reader", "--reader", "--yes")
	member.start()
	reader.start()
	reader.importSweep("private", "m5.xlarge", 2000)

	const recordsPerJob = 2
	published := 0
	publish := func(job string) {
		t.Helper()
		member.importSweep(job, "m5.xlarge", 3000+float64(500*published))
		member.must("share", "publish")
		published += recordsPerJob
		reader.eventually("the reader has the job "+job, func() bool { return reader.status().ReceivedRecords == published })
		reader.expectAdviceFrom("member")
	}
	publish("before")
	steps := [][]*organisation{{hub, reader, member}}
	if r.isLatest() {
		steps = [][]*organisation{{hub}, {reader}, {member}}
	}
	for i, homes := range steps {
		upgradeTogether(homes...)
		publish(fmt.Sprint("after", i))
	}
	reader.must("share", "publish")
	if own := reader.status().OwnRecords; own > 0 {
		t.Errorf("the upgraded reader publishes %d records", own)
	}
}
