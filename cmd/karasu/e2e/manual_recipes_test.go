package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const upgradeGuide = "docs/guides/upgrade.md"

// sectionOf returns the text below a second-level heading of a page.
func sectionOf(t *testing.T, page, heading string) string {
	t.Helper()
	_, rest, found := strings.Cut(readPage(t, page), "\n## "+heading+"\n")
	if !found {
		t.Fatalf("%s has no section %q", page, heading)
	}
	section, _, _ := strings.Cut(rest, "\n## ")
	return section
}

// follow runs the commands that a recipe quotes, in order, and confirms their questions.
func (o *organisation) follow(recipe string, placeholders ...string) {
	o.t.Helper()
	for _, quoted := range regexp.MustCompile("`karasu ([^`]+)`").FindAllStringSubmatch(recipe, -1) {
		command := strings.NewReplacer(placeholders...).Replace(quoted[1])
		if out, errs, code := o.runInput("y\n", strings.Fields(command)...); code != 0 {
			o.t.Fatalf("karasu %s: exit %d\n%s%s", command, code, out, errs)
		}
	}
}

func TestRecipeWithdrawsTheRecordsOfALostDatabase(t *testing.T) {
	if testing.Short() {
		t.Skip("starts daemons")
	}
	t.Parallel()
	hub := newOrganisation(t, "hub", "role = \"hub\"\n")
	hub.start()
	hubHasJob := func() bool { return strings.Contains(hub.must("topics", "show", "kmeans"), "acme") }
	acme := newOrganisation(t, "acme", hub.bootstrap())
	acme.start()
	acme.must("import", "csv", manualRoot+"/scripts/examples/acme-runs.csv")
	hub.eventually("the hub has acme's job", hubHasJob)
	acme.stop()
	if err := os.RemoveAll(filepath.Join(acme.home, "private")); err != nil {
		t.Fatal(err)
	}

	recipe := sectionOf(t, "docs/guides/privacy.md", "After losing the private database")
	acme.configure("acme", hub.bootstrap()+"[share]\n"+regexp.MustCompile(`policy = "\w+"`).FindString(recipe))
	acme.start()
	acme.eventually("a peer is connected", func() bool { return acme.status().Peers > 0 })
	if !hubHasJob() {
		t.Error("the records were withdrawn while sharing was paused")
	}
	acme.follow(recipe)
	hub.eventually("acme's job is withdrawn", func() bool { return !hubHasJob() })
}

func TestReleasedHomeFollowsTheUpgradeGuide(t *testing.T) {
	sinceRelease(t, "0.10.0", testUpgradeRecipe)
}

func testUpgradeRecipe(t *testing.T, _ release, o *organisation) {
	backup, released := filepath.Join(t.TempDir(), "karasu.tar.gz"), o.program
	o.start()
	o.must("import", "csv", manualRoot+"/scripts/examples/acme-runs.csv")
	o.must("share", "publish")
	want := o.status()
	check := func(name string, got status) {
		if got.PeerID != want.PeerID || got.Runs != want.Runs || got.OwnRecords != want.OwnRecords {
			t.Errorf("the %s home has the status %+v, want %+v", name, got, want)
		}
	}

	before, after, found := strings.Cut(sectionOf(t, upgradeGuide, "Steps"), "replace every binary")
	if !found {
		t.Fatal("no step replaces the binary")
	}
	o.follow(before, "FILE", backup)
	o.upgrade()
	o.follow(after)
	check("upgraded", o.status())
	o.stop()

	old := newHome(t, "rolled-back")
	old.program = released
	before, after, _ = strings.Cut(sectionOf(t, upgradeGuide, "Roll back"), "Start the daemon")
	old.follow(before, "FILE", backup, "DIR", old.home)
	old.start()
	old.follow(after)
	check("rolled-back", old.status())
}
