package e2e

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// invitationIn returns the command that karasu invite has printed, without its first word.
func invitationIn(t *testing.T, out string) string {
	t.Helper()
	command := regexp.MustCompile(`karasu (join karasu1_\S+)`).FindStringSubmatch(out)
	if command == nil {
		t.Fatalf("no invitation in:\n%s", out)
	}
	return command[1]
}

func TestTwoPersonalHomesShareAStudy(t *testing.T) {
	t.Parallel()
	office, lab := linkedHosts(t)
	ada, bo := office.person("ada"), lab.person("bo")
	ada.types("search run --job segments --infrastructure aws-ec2 --framework spark --algorithm kmeans --input 20GB"+
		" -- ../../../scripts/examples/kmeans {nodes} {machine_type} 20", "", 0, "Result: ")
	bo.types("import csv -", strings.ReplaceAll(kmeansRuns("own"), "kmeans", "sort"), 0)
	ada.exitSoon()
	runs := ada.status().Runs

	out := ada.types("invite bo --circle lab", "Uni\ny\n", 0, "PUBLIC SIZES", "aws-ec2/spark/kmeans", "keeps running", "/ip4/"+siteHost+"/tcp/4747")
	if questions := strings.Count(out, "[y/N]"); questions != 1 {
		t.Errorf("it asks %d times:\n%s", questions, out)
	}
	time.Sleep(4 * time.Second) // several times idle_exit
	bo.types(invitationIn(t, out), "y\n", 0, "Joined circle lab")
	bo.types(recommendKMeans, "", 0, "kmeans job of Uni")

	ada.eventually("the partner's summary arrives", func() bool { return ada.hasSummaryOf("bo") })
	if status := ada.must("status"); ada.status().Runs != runs || strings.Contains(status, "exits after") {
		t.Errorf("the founder had %d runs:\n%s", runs, status)
	}

	// An invitation outlasts the founder's daemon, which a command starts again.
	later := invitationIn(t, ada.must("invite", "cy"))
	ada.types("daemon --stop", "", 0, "Stopped")
	ada.awaitNoProcess()
	ada.must("status")
	time.Sleep(2 * time.Second)
	cy := lab.person("cy")
	cy.must("init", "--personal")
	cy.types(later+" --yes", "", 0, "It has 2 members", "Joined circle lab")

	ada.must("share", "retract", "--topic", "*/*/*")
	bo.eventually("the founder's retraction arrives", func() bool { return !bo.hasSummaryOf("Uni") })

	// Without its circle, a hub would accept anyone.
	ada.types("leave --keep --yes", "", 0, "Left circle lab")
	ada.awaitNoProcess()
	ada.editConfig(`idle_exit = "1s"`, `idle_exit = "2m"`)
	ada.must("status")
	ada.hasNoSocket("--all")
}

func TestAPersonalFounderSeesWhatIsPublishedAndDeleted(t *testing.T) {
	t.Parallel()
	host := newNamespace(t)
	hub, ada, bo := host.person("hub"), host.person("ada"), host.person("bo")
	hub.must("init", "--org", "acme", "--hub", "--local", "--listen", "/ip4/127.0.0.1/tcp/4747")
	hub.start()
	hub.importAll("job", 1)
	hub.must("share", "publish")
	bo.importAll("job", 1)
	bo.must("records", "export", "--org", "globex", "--yes", bo.home+"/f.karasu")
	ada.types("import csv -", strings.ReplaceAll(kmeansRuns("own"), "kmeans", "sort"), 0)
	ada.must("records", "import", bo.home+"/f.karasu")
	ada.must("join", hub.status().Addresses[0], "--org", "Uni", "--yes")
	ada.eventually("the community's summary arrives", func() bool { return ada.hasSummaryOf("acme") })
	before, _ := os.ReadFile(ada.configFile())

	ada.types("invite cy --circle lab --yes", "", 1, "address already in use", "--listen")
	const found = "invite cy --circle lab --listen /ip4/127.0.0.1/tcp/4748"
	ada.types(found+" --org other --yes", "", 2, "this home belongs to")
	for _, answer := range []string{"", "n\n"} {
		out := ada.types(found, answer, 1, "aws-ec2/spark/sort", "2 other organisations will be deleted", "karasu leave", "no circle was founded")
		if listed := regexp.MustCompile(`(?m)^(acme|globex) +\d+ +12D3`).FindAllString(out, -1); len(listed) != 2 {
			t.Errorf("want both authors:\n%s", out)
		}
	}
	if after, _ := os.ReadFile(ada.configFile()); !slices.Equal(before, after) || !ada.hasSummaryOf("globex") {
		t.Errorf("declining has changed the home:\n%s", after)
	}

	// The daemon of karasu daemon opens the port too.
	ada.start()
	var invitation struct{ Token string }
	ada.query(&invitation, strings.Fields(found+" --yes")...)
	host.person("cy").types("join --yes "+invitation.Token, "", 0, "Joined circle lab")
	ada.eventually("the outsiders' records are gone", func() bool { return !ada.hasSummaryOf("acme") && !ada.hasSummaryOf("globex") })
	if runs := ada.status().Runs; runs != 4 || !ada.hasSummaryOf("Uni") {
		t.Errorf("the founder has %d runs, or lacks its own summary", runs)
	}
}

func TestAFounderIsToldOfAStudyThatAwaitsApproval(t *testing.T) {
	t.Parallel()
	office, lab := linkedHosts(t)
	ada, bo := office.person("ada"), lab.person("bo")
	ada.types("search run --job wings --infrastructure aws-ec2 --framework spark --algorithm falcon --input 20GB"+
		" -- ../../../scripts/examples/kmeans {nodes} {machine_type} 20", "", 0, "Result: ")
	bo.must("init", "--personal")
	out := ada.types("invite bo --circle lab --org Uni --yes", "", 0, "Withheld: wings: not approved yet; see karasu share approve")
	ada.types("share approve --job wings --yes", "", 0)
	bo.types(invitationIn(t, out)+" --yes", "", 0, "Joined circle lab")
	bo.eventually("the study arrives", func() bool { return bo.hasSummaryOf("Uni") })
}
