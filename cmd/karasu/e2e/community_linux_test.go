package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
)

const (
	communityName = "karasu.community.test"
	nameServer    = "10.80.1.1"
)

// serveDNS runs dnsmasq in a namespace until stop is called. It answers only from its options.
func (n namespace) serveDNS(records ...string) (stop func()) {
	n.t.Helper()
	server := exec.Command("nsenter", slices.Concat([]string{
		"-t", n.pid, "-n", "dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--pid-file=", "--user=root",
		"--no-resolv", "--no-hosts", "--local=/test/", "--log-facility=-",
	}, records)...)
	log := &safeBuffer{}
	server.Stderr, server.SysProcAttr = log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := server.Start(); err != nil {
		n.t.Fatal(err)
	}
	stop = func() { _, _ = server.Process.Kill(), server.Wait() }
	n.t.Cleanup(stop)
	(&organisation{t: n.t, log: log}).eventually("dnsmasq starts", func() bool { return strings.Contains(log.String(), "started") })
	return stop
}

// resolving returns a home whose commands run in the namespace, and see only the test's DNS server.
func (n namespace) resolving(name string) *organisation {
	o := n.organisation(name)
	settings := filepath.Join(n.t.TempDir(), "resolv.conf")
	if err := os.WriteFile(settings, []byte("nameserver "+nameServer+"\n"), 0o600); err != nil {
		n.t.Fatal(err)
	}
	o.inside = append([]string{"unshare", "--mount", "sh", "-ec", `mount --bind "$0" /etc/resolv.conf; exec "$@"`, settings}, o.inside...)
	return o
}

// dnsOptions returns the records that a hub prints, and that of its host, as options of dnsmasq.
func (o *organisation) dnsOptions(host, ip string) []string {
	var records struct {
		Name   string
		Values []string
	}
	o.query(&records, "peers", "dns", communityName, "--address", host+":4747")
	options := []string{"--host-record=" + host + "," + ip}
	for _, value := range records.Values {
		options = append(options, "--txt-record="+strings.TrimSuffix(records.Name, ".")+","+value)
	}
	return options
}

// expectAdviceFrom asks about a new job, whose answer must be based on other organisations.
func (o *organisation) expectAdviceFrom(others ...string) {
	o.t.Helper()
	answer := o.must(strings.Fields("recommend --json --job new --infrastructure aws-ec2 --framework spark --algorithm sort")...)
	for _, other := range others {
		if !strings.Contains(answer, `"`+other+`"`) {
			o.t.Errorf("the answer at %s does not use %s:\n%s", o.home, other, answer)
		}
	}
}

// Three institutions know only the community's name:
//
//	hub-a ─┐          ┌─ university
//	       ├─ router ─┼─ NAT ─ clinic
//	hub-b ─┘  and DNS └─ NAT ─ agency
func TestCommunityByName(t *testing.T) {
	if testing.Short() {
		t.Skip("five daemons in network namespaces")
	}
	if _, err := exec.LookPath("dnsmasq"); err != nil {
		withoutNamespaces(t, "needs dnsmasq: %v", err)
	}
	t.Parallel()
	router := newNamespace(t)
	router.sh("echo 1 > /proc/sys/net/ipv4/ip_forward; unshare --mount mount --bind /etc/resolv.conf /etc/resolv.conf")
	public := func(subnet int) namespace {
		n := newNamespace(t)
		router.link(n, subnet)
		return n
	}
	behindNAT := func(subnet int) namespace {
		nat, n := public(subnet), newNamespace(t)
		nat.link(n, subnet+1)
		nat.sh(`echo 1 > /proc/sys/net/ipv4/ip_forward
			nft 'add table nat; add chain nat out { type nat hook postrouting priority 100; }; add rule nat out oifname "up0" masquerade'`)
		return n
	}
	hubA, hubB := public(1).resolving("hub-a"), public(2).resolving("hub-b")
	names := []string{"university", "clinic", "agency"}
	members := []*organisation{public(3).resolving(names[0]), behindNAT(4).resolving(names[1]), behindNAT(6).resolving(names[2])}

	// The hubs start before their records exist, and find each other by the name too.
	stopDNS := router.serveDNS()
	for _, hub := range []*organisation{hubA, hubB} {
		hub.must("init", "--org", filepath.Base(hub.home), "--hub", "--share", "off", "--bootstrap", communityName)
		hub.start()
	}
	if _, errs, code := members[0].run("join", communityName, "--dry-run"); code != 1 || !strings.Contains(errs, "no TXT record") {
		t.Errorf("a name without records: exit %d, %s", code, errs)
	}
	recordsA, recordsB := hubA.dnsOptions("a.community.test", "10.80.1.2"), hubB.dnsOptions("b.community.test", "10.80.2.2")
	stopDNS()
	stopDNS = router.serveDNS(slices.Concat(recordsA, recordsB)...)
	hubA.must("peers", "reset")
	hubA.eventually("the hubs are connected", func() bool { return hubA.status().Peers == 1 })

	for i, o := range members {
		o.must("init", "--org", names[i])
		o.start()
		o.importSweep("first", "m5.xlarge", 3000+1000*float64(i))
		o.must("share", "publish")
		if i > 0 {
			o.eventually("the preview lists the earlier member", func() bool {
				return strings.Contains(o.must("join", communityName, "--dry-run"), names[i-1])
			})
		}
		o.must("join", communityName, "--yes")
	}
	// The last one asks at once; the others once its records have spread.
	members[2].expectAdviceFrom(names[0], names[1])
	allHave := func(jobs int) {
		t.Helper()
		for _, o := range members {
			o.eventually(fmt.Sprint(jobs, " jobs of each other member at ", o.home), func() bool { return o.status().ReceivedRecords == 2*2*jobs })
		}
	}
	allHave(1)
	members[0].expectAdviceFrom(names[1], names[2])
	members[1].expectAdviceFrom(names[0], names[2])

	// One hub is lost for good. A member behind NAT restarts, and has forgotten all its peers.
	lost := hubA.status().PeerID
	hubA.kill()
	clinic := members[1]
	clinic.stop()
	if err := os.Remove(filepath.Join(clinic.home, "peers.json")); err != nil {
		t.Fatal(err)
	}
	clinic.start()
	for _, o := range members {
		o.importSweep("second", "r5.xlarge", 2000)
	}
	allHave(2)
	if report, _, code := clinic.run("doctor"); code != 0 || !strings.Contains(report, communityName+" has 2 hubs") {
		t.Errorf("doctor with one hub left: exit %d\n%s", code, report)
	}

	// Its records are removed from DNS, which members are told until they accept it.
	stopDNS()
	router.serveDNS(recordsB...)
	clinic.stop()
	clinic.start()
	reportsChange := func() bool {
		report, _, _ := clinic.run("doctor")
		return strings.Contains(report, "changed in DNS: removed "+lost)
	}
	clinic.eventually("doctor reports the change", reportsChange)
	if preview := clinic.must("join", communityName, "--yes"); !strings.Contains(preview, "changed since you joined: removed "+lost) {
		t.Errorf("join does not report the change:\n%s", preview)
	}
	if reportsChange() {
		t.Error("doctor still reports the accepted change")
	}
}
