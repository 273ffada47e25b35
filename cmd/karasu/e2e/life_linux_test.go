package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

const (
	// lifeTopics is how many topics the community starts with.
	lifeTopics = 100
	// publicPrefix begins addresses that libp2p treats as public, which the documentation ranges are not.
	// The namespaces have no route to any other network.
	publicPrefix = "11.0"
)

// internet is a router with a name server, to which a test connects hosts.
type internet struct {
	router  namespace
	subnets int
}

func newInternet(t *testing.T) *internet {
	t.Helper()
	if os.Getenv("KARASU_LIFE") == "" {
		t.Skip("takes a minute or two; run make life")
	}
	if _, err := exec.LookPath("dnsmasq"); err != nil {
		withoutNamespaces(t, "needs dnsmasq: %v", err)
	}
	t.Parallel()
	return buildInternet(t)
}

func buildInternet(t *testing.T) *internet {
	t.Helper()
	router := newNamespace(t)
	router.sh("echo 1 > /proc/sys/net/ipv4/ip_forward; ip addr add %s/32 dev lo", nameServer)
	return &internet{router: router}
}

// publicHost returns a new host and its public IP address.
func (i *internet) publicHost() (namespace, string) {
	i.subnets++
	host := newNamespace(i.router.t)
	i.router.linkIn(publicPrefix, host, i.subnets)
	return host, fmt.Sprintf("%s.%d.2", publicPrefix, i.subnets)
}

// hostBehindNAT returns a new host whose gateway drops unsolicited packets.
func (i *internet) hostBehindNAT() namespace {
	gateway, _ := i.publicHost()
	host := newNamespace(i.router.t)
	gateway.link(host, 100+i.subnets)
	gateway.sh(`echo 1 > /proc/sys/net/ipv4/ip_forward
		nft 'add table nat; add chain nat out { type nat hook postrouting priority 100; }; add rule nat out oifname "up0" masquerade'
		nft 'add chain nat in { type filter hook input priority 0; }; add rule nat in iifname "up0" drop'`)
	return host
}

// community is a set of running daemons that all store every record.
type community struct {
	t     *testing.T
	nodes []*organisation
	// jobs is how many jobs have been published. Each has two records.
	jobs int
}

// add starts a daemon. Its periodic reconciliation is in effect disabled, so a record that the fast paths
// lose fails the test instead of arriving late.
func (c *community) add(host namespace, name string, flags ...string) *organisation {
	c.t.Helper()
	o := host.resolving(name)
	o.must(append([]string{"init", "--org", name, "--bootstrap", communityName}, flags...)...)
	file := filepath.Join(o.home, "config.toml")
	config, err := os.ReadFile(file)
	if err != nil {
		c.t.Fatal(err)
	}
	setting := regexp.MustCompile(`(?m)^[# ]*sync_interval = .*$`)
	if !setting.Match(config) {
		c.t.Fatalf("no sync_interval in:\n%s", config)
	}
	if err := os.WriteFile(file, setting.ReplaceAll(config, []byte(`sync_interval = "1h"`)), 0o600); err != nil {
		c.t.Fatal(err)
	}
	o.start()
	c.nodes = append(c.nodes, o)
	return o
}

// publish imports new jobs, which take turns among the topics.
func (c *community) publish(o *organisation, jobs int) {
	c.t.Helper()
	var table strings.Builder
	table.WriteString("infrastructure,framework,algorithm,job,machine_type,nodes,runtime_s\n")
	for range jobs {
		for _, nodes := range []int{2, 4, 8} {
			fmt.Fprintf(&table, "aws-ec2,spark,program%d,job%d,m5.xlarge,%d,%d\n", c.jobs%lifeTopics, c.jobs, nodes, 60+4000/nodes)
		}
		c.jobs++
	}
	if _, errs, code := o.runInput(table.String(), "import", "csv", "-"); code != 0 {
		c.t.Fatalf("import: %s", errs)
	}
	o.must("share", "publish")
}

// expectDelivery waits until every node has all records, and checks that none distrusts a peer.
func (c *community) expectDelivery(after string) {
	c.t.Helper()
	begin := time.Now()
	for _, o := range c.nodes {
		o.eventually(fmt.Sprintf("all records reach %s after %s", o.home, after), func() bool {
			s := o.status()
			return s.OwnRecords+s.ReceivedRecords == 2*c.jobs
		})
	}
	c.t.Logf("after %s, delivery took %.1f s", after, time.Since(begin).Seconds())
	for _, o := range c.nodes {
		var list struct {
			Peers []struct{ Score float64 }
		}
		o.query(&list, "peers")
		if slices.ContainsFunc(list.Peers, func(p struct{ Score float64 }) bool { return p.Score < 0 }) {
			c.t.Errorf("a negative score at %s after %s:\n%s", o.home, after, o.must("peers"))
		}
	}
}

// expectHealthy waits until doctor has no finding, apart from warnings that contain a tolerated text.
func (o *organisation) expectHealthy(tolerated ...string) {
	o.t.Helper()
	var report string
	finding := regexp.MustCompile(`(?m)^(warning|FAILED) .*$`)
	isTolerated := func(line string) bool {
		return slices.ContainsFunc(tolerated, func(text string) bool { return strings.Contains(line, text) })
	}
	for deadline := time.Now().Add(waitLimit); time.Now().Before(deadline); time.Sleep(time.Second) {
		var code int
		report, _, code = o.run("doctor")
		if code == 0 && len(slices.DeleteFunc(finding.FindAllString(report, -1), isTolerated)) == 0 {
			return
		}
	}
	o.t.Fatalf("doctor at %s:\n%s", o.home, report)
}

// A community of two hubs, a public member and two behind NAT restarts node by node, and survives kills. The
// name server refuses all questions about a partner's zone.
func TestLifeOfACommunity(t *testing.T) {
	const partner = "hubs.partner.example"
	world := newInternet(t)
	stopDNS := world.router.serveDNS()
	c := &community{t: t}
	records := []string{"--txt-record=_dnsaddr." + communityName + ",dnsaddr=/dnsaddr/" + partner}
	for _, name := range []string{"hub-a", "hub-b"} {
		host, ip := world.publicHost()
		records = append(records, c.add(host, name, "--hub", "--share", "off").dnsOptions(name+".community.test", ip)...)
	}
	stopDNS()
	world.router.serveDNS(records...)
	hubs := slices.Clone(c.nodes)
	for _, hub := range hubs {
		hub.must("peers", "reset")
	}
	campus, _ := world.publicHost()
	members := []*organisation{c.add(campus, "university"), c.add(world.hostBehindNAT(), "clinic"), c.add(world.hostBehindNAT(), "agency")}
	c.publish(members[0], lifeTopics/2)
	c.publish(members[1], lifeTopics/2)
	c.expectDelivery("the start")

	for i, o := range c.nodes {
		o.stop()
		o.start()
		c.publish(members[i%len(members)], 1)
		c.expectDelivery("restarting " + filepath.Base(o.home))
	}
	for _, o := range []*organisation{hubs[0], members[1]} {
		o.kill()
		c.publish(members[2], 1)
		o.start()
		c.expectDelivery("killing " + filepath.Base(o.home))
	}
	for _, o := range c.nodes {
		o.expectHealthy(partner)
	}
	c.publish(members[1], 1)
	c.expectDelivery("all have reconnected")
	if report := members[0].must("doctor"); !strings.Contains(report, partner) {
		t.Errorf("doctor does not report the partner's DNS:\n%s", report)
	}

	// The member that has published the most leaves at once.
	if out := members[1].must("share", "retract", "--topic", "*/*/*"); !regexp.MustCompile(`Confirmed by .*hub-a`).MatchString(out) {
		t.Errorf("no receipt from a hub:\n%s", out)
	}
	members[1].kill()
	for _, o := range []*organisation{hubs[0], hubs[1], members[0], members[2]} {
		o.eventually("the retractions reach "+o.home, func() bool { return !strings.Contains(o.must("topics", "show", "*/*/*"), "clinic") })
	}
}

// A hub tests whether a public member is reachable by dialling it under a random key.
func TestLifeOfAPublicCircle(t *testing.T) {
	world := newInternet(t)
	world.router.serveDNS()
	hubHost, hubIP := world.publicHost()
	memberHost, memberIP := world.publicHost()
	hub, member := hubHost.resolving("hub"), memberHost.resolving("acme")
	hub.must("init", "--org", "hub", "--hub")
	hub.start()
	var invitation struct{ Token string }
	hub.query(&invitation, "invite", "acme", "--circle", "demo", "--address", hubIP+":4747")
	member.must("init", "--org", "acme", "--listen", "/ip4/0.0.0.0/tcp/4747")
	member.must("join", invitation.Token, "--yes")
	member.start()
	member.eventually("the hub has tested the member's address", func() bool { return strings.Contains(member.log.String(), "msg=reachability") })
	if report := member.must("doctor") + member.must("peers"); strings.Contains(strings.ToLower(report), "rejected") {
		t.Fatalf("the hub's test is reported as an intruder:\n%s", report)
	}
	member.expectHealthy()
	hub.must("members", "add", "acme", "--role", "admin") // or doctor warns of a sole admin
	hub.expectHealthy()

	// A real stranger is still reported.
	strangerHost, _ := world.publicHost()
	stranger := strangerHost.resolving("stranger")
	stranger.must("init", "--org", "stranger", "--bootstrap", "/ip4/"+memberIP+"/tcp/4747/p2p/"+member.status().PeerID)
	stranger.start()
	id := stranger.status().PeerID
	member.eventually("the stranger is reported", func() bool { return strings.Contains(member.must("peers"), "Rejected "+id) })
}
