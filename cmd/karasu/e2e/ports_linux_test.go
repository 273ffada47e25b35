package e2e

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
)

// ports lists the TCP ports on which anything in a namespace listens, and the UDP ports of the daemon and of multicast DNS.
func (n namespace) ports() (open []string) {
	n.t.Helper()
	for table, pattern := range map[string]string{"tcp": `:(\w{4}) 0+:0000 0A`, "udp": `:(128B|14E9) 0+:0000`} {
		for _, version := range []string{"", "6"} {
			text, _ := os.ReadFile("/proc/" + n.pid + "/net/" + table + version) // a kernel may lack IPv6
			for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1) {
				open = append(open, table+version+":"+match[1])
			}
		}
	}
	return open
}

func (n namespace) expectPort(want bool, when string) {
	n.t.Helper()
	if open := n.ports(); len(open) > 0 != want {
		n.t.Errorf("%s, the open ports are %v", when, open)
	}
}

func TestOnlyAHomeThatOthersNeedToReachOpensAPort(t *testing.T) {
	t.Parallel()
	office, campus := newNamespace(t), newNamespace(t)
	office.link(campus, 1)
	acme, uni, ada := office.started("acme"), campus.started("uni"), campus.person("ada")
	office.expectPort(false, "after init")
	if report := acme.must("doctor"); !strings.Contains(report, "opens no port") {
		t.Errorf("doctor reports:\n%s", report)
	}

	uni.must("join", acme.invitation("uni"), "--yes")
	office.expectPort(true, "after founding a circle")
	ada.must("init", "--personal")
	ada.must("join", acme.invitation("ada"), "--yes")
	uni.publishStudy("own")
	ada.awaitStudies(1)
	campus.expectPort(false, "in a circle")

	acme.must("members", "add", "uni", "--role", "admin")
	var invitation string
	uni.eventually("the new admin invites", func() bool { invitation, _, _ = uni.run("invite", "lab"); return invitation != "" })
	uni.stop()
	uni.start()
	office.organisation("lab").must("join", regexp.MustCompile(`karasu1_\S+`).FindString(invitation), "--yes")
}

func TestDefaultPortTaken(t *testing.T) {
	t.Parallel()
	host := newNamespace(t)
	first, second := host.person("first"), host.person("second")
	first.types("init --org first --hub", "", 0, "anyone who can reach it may join, read and publish")
	second.types("init --org second", "", 0, "opens no port")
	first.start()
	second.start()
	first.types("status", "", 0, "/tcp/4747/", "/udp/4747/")
	second.types("invite globex --circle demo", "", 1, "set network.listen")
	second.stop()

	// A home starts without a port that its owner has not asked for.
	allow := fmt.Sprintf("allow = [%q]", first.status().PeerID)
	second.editConfig("[network]\n", "[network]\n"+allow)
	second.start()
	second.types("status", "", 0, "the port is taken")
	second.stop()
	second.editConfig(allow, "")

	for _, setting := range []string{`listen = ["/ip4/0.0.0.0/tcp/4747", "/ip4/0.0.0.0/udp/4747/quic-v1"]`, `role = "hub"`, `announce = ["/ip4/127.0.0.1/tcp/4747"]`} {
		second.editConfig("[network]\n", "[network]\n"+setting)
		second.types("daemon", "", 1, "address already in use")
		second.editConfig(setting, "")
	}
}
