package web_test

import (
	"net/url"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/node/client"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// testTopic browses what a peer has published about a program, and sizes a new job from it.
func (d *daemon) testTopic(t *testing.T, b *browser, peer *daemon) {
	d.receive(t, peer, badlyScaling("ranks-", "pagerank"))
	b.open(d.LoginURL())
	b.follow("Network", "aws-ec2/spark/pagerank")
	b.see("#contributors", "Peer "+markupOrg)
	b.await("$('#curves [data-tip^=%q]')", "Peer </title><img src=x>")
	b.see("#machine-types tbody tr", "m6i.xlarge", "−1")
	b.see("#failures", "No failure")
	b.await("!$('main img') && document.documentElement.scrollWidth <= innerWidth")

	b.fill("input", "a lot")
	b.follow("Recommend")
	b.see("#new-job [role=alert]", "such as 200 GB")
	b.fill("input", "99999999 TB")
	b.follow("Recommend")
	b.see("#new-job [role=alert]", "between 0 and 16 EiB")
	b.fill("input", "100GB")
	b.fill("deadline", "30m")
	b.follow("Recommend")
	b.see("#new-job .lead", "Start with")
	b.see("#sources", "Peer </title>")
	b.await("!$('main img') && document.documentElement.scrollWidth <= innerWidth")

	b.open(login(t, d.Server).base + "topic?name=kmeans")
	b.see("main", "No summary or support model of */*/kmeans")
}

func TestTwoOrganisationsThatDisagreeAreBothDisputed(t *testing.T) {
	d := newDaemon(t, "acme")
	d.join(t, member{name: "north", topic: "north/mpi/gromacs", nodes: allNodes[:6]}, member{name: "south", topic: "south/mpi/gromacs", nodes: allNodes[:6], wrong: true})
	_, body := login(t, d.Server).fetch(t, "topic?name=gromacs", "")
	if strings.Count(body, ">disputed<") != 2 || strings.Contains(body, "isagrees") || !strings.Contains(body, "cannot show which is right") {
		t.Error(body)
	}
}

func TestUnpublishedJobsThatDisagreeAreNamedAsTheUsersOwn(t *testing.T) {
	d := newDaemon(t, "acme")
	d.join(t, member{name: "north", topic: "north/mpi/gromacs", nodes: allNodes[:6]}, member{name: "south", topic: "south/mpi/gromacs", nodes: allNodes[:6]})
	runs := member{name: "mine", topic: "aws-ec2/mpi/gromacs", nodes: allNodes[:6], wrong: true}.runs(t)
	for i := range runs {
		runs[i].AutoNamed, runs[i].Configuration.MachineType = true, "m5.4xlarge"
	}
	d.store(t, runs)
	_, body := login(t, d.Server).fetch(t, "topic?name=gromacs", "")
	if strings.Count(body, ">agrees<") != 2 || !strings.Contains(body, "Your own jobs do not scale like the others.") {
		t.Error(body)
	}
}

func TestALinkThatNamesATopicStillSizesAJob(t *testing.T) {
	d := newDaemon(t, "acme")
	d.join(t, member{name: "north", topic: "aws-ec2/mpi/gromacs", nodes: allNodes[:6]})
	if _, body := login(t, d.Server).fetch(t, "topic?name=gromacs&program=aws-ec2/mpi/gromacs&input=1GB", ""); !strings.Contains(body, `id="ranking"`) {
		t.Error(body)
	}
}

func TestTopicFormsRejectWhatTheyDoNotOffer(t *testing.T) {
	d := newDaemon(t, "acme")
	d.join(t, member{name: "north", topic: "north/mpi/gromacs", nodes: allNodes[:6]})
	user := login(t, d.Server)
	const ask = "topic?name=gromacs&program=mpi/gromacs&on="
	for _, c := range []struct {
		page, form, origin string
		status             int
		text               string
	}{
		{ask + "north", "", user.origin, 200, "from the lists"},
		{ask + "aws/m5.xlarge", "", user.origin, 200, "from the lists"},
		{"topic?name=gromacs&program=mpi/secret&on=aws", "", user.origin, 200, "from the lists"},
		{ask + "aws&nodes=1.5", "", user.origin, 200, "whole numbers"},
		{ask + "aws&nodes=0", "", user.origin, 200, `role="alert">`},
		{"topic?name=a/b/c/d", "", user.origin, 400, "Give a topic"},
		{"ignore", "do=ignore&organisation=north", "http://127.0.0.1:1", 403, "did not come from"},
		{"ignore?do=ignore&organisation=north", "", user.origin, 404, "no page"},
		{"ignore", "do=delete&organisation=north", user.origin, 400, "Unknown action"},
		{"ignore", "do=ignore&organisation=west&name=" + url.QueryEscape("//other.example"), user.origin, 400, `href="topic?name=%2F%2Fother.example`},
	} {
		if status, body := user.fetch(t, c.page, c.form, "Origin", c.origin); status != c.status || !strings.Contains(body, c.text) {
			t.Errorf("%s %s: status %d, want %d and %q\n%.2000s", c.page, c.form, status, c.status, c.text, body)
		}
	}
	evidence := client.Service(d.conn, karasuv1connect.NewEvidenceServiceClient)
	if ignored := call(t, evidence.ListIgnored, &karasuv1.ListIgnoredRequest{}).GetIgnored(); len(ignored) > 0 {
		t.Errorf("a rejected request ignored %v", ignored)
	}
}

func TestTheFormSizesSparkInExecutorsOnPremises(t *testing.T) {
	d := newDaemon(t, "acme")
	d.join(t, member{name: "north", topic: "on-premises/spark/kmeans", nodes: allNodes[:6]})
	if _, body := login(t, d.Server).fetch(t, "topic?name=kmeans&program=spark/kmeans&on=on-premises&input=80GB", ""); !strings.Contains(body, "executors (4 cores, ") {
		t.Error(body)
	}
}
