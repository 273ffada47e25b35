package e2e

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// Only members of the latest release have the hub's decisions when it is restored.
func TestReleasedMemberFollowsARestoredHub(t *testing.T) {
	withLatestRelease(t, func(t *testing.T, _ release, released *organisation) {
		hub, member, objector := startHome(t, "hub", "--hub"), startHomeOf(t, released.program, "member"), startHomeOf(t, released.program, "objector")
		excluded, pardoned := startHome(t, "excluded", "--bootstrap", hub.address), startHome(t, "pardoned", "--bootstrap", hub.address)
		member.joins(hub)
		objector.joins(hub)
		excluded.studies("wrf", member, objector)
		pardoned.studies("namd", member, objector)
		excluded.stop()
		pardoned.stop()

		hub.line("peers ignore pardoned --stop-forwarding")
		member.awaits("namd", false)
		backup := filepath.Join(t.TempDir(), "hub.tar.gz")
		hub.must("backup", backup)
		hub.line("peers ignore pardoned --undo")
		hub.line("peers ignore excluded --stop-forwarding")
		member.awaits("namd", true)
		member.awaits("wrf", false)
		objector.awaits("wrf", false)
		objector.line("peers ignore excluded --undo")
		member.eventually("the member has both decisions", func() bool { return strings.Count(member.line("records list --json"), "excluded/") == 2 })

		hub.stop()
		hub.home = newHome(t, "restored").home
		hub.must("restore", backup)
		hub.start()
		hub.eventually("the hub has its decisions back", func() bool {
			list := hub.line("peers ignore")
			return strings.Contains(list, filepath.Base(excluded.address)) && !strings.Contains(list, "pardoned")
		})
		hub.types("share resume --yes", "", 0, "exclusions")
		member.awaits("wrf", false)
		member.awaits("namd", true)
		objector.awaits("wrf", true)
	})
}

// After a rollback, the members return the hub's signed decisions to a release that cannot revise them.
func TestReleasedHubKeepsWhatItLiftedAfterARollback(t *testing.T) {
	withKeptRelease(t, "0.16.0", func(t *testing.T, r release, released *organisation) {
		hub, member, author := unusedHome(t, "hub"), unusedHome(t, "member"), unusedHome(t, "author")
		usedBy(r, func() {
			signing := programOf("0.17.0")
			hub.startWith(released.program, "--hub")
			member.startWith(signing, "--bootstrap", hub.address)
			author.startWith(signing, "--bootstrap", hub.address)
			author.studies("wrf", member)
			hasDecision := func(h loopbackHome) func() bool {
				return func() bool { return strings.Contains(h.line("records list --json"), "excluded/") }
			}
			hub.stop()
			hub.program = signing
			hub.start()
			hub.line("peers ignore author --stop-forwarding")
			member.eventually("the member has the decision", hasDecision(member))

			hub.stop()
			backup := hub.automaticBackup(r)
			hub.home, hub.program = newHome(t, "hub").home, released.program
			hub.must("restore", backup)
			hub.start()
			hub.eventually("the decision returns", hasDecision(hub))
			hub.line("share resume --yes")
			hub.line("peers ignore author --stop-forwarding")
			hub.line("peers ignore author --undo")
			member.awaits("wrf", true)
		}, hub.organisation, member.organisation, author.organisation)

		startCommunity(r, hub, member, author)
		author.studies("namd", hub, member)
		if list := hub.line("peers ignore"); strings.Contains(list, "author") {
			t.Errorf("the upgrade has revived an exclusion:\n%s", list)
		}
	})
}

func TestReleasedExclusionsStillDecideFirstSizes(t *testing.T) {
	sinceRelease(t, firstWithKeptSizes, testExclusionsDecideFirstSizes, andLater(firstWithKeptSizes)...)
}

// testExclusionsDecideFirstSizes has a hub that excludes the only author of a program. One member follows it, and
// another objects, so they start a new job of that program on different sizes.
func testExclusionsDecideFirstSizes(t *testing.T, r release, released *organisation) {
	hub, member, objector := unusedHome(t, "hub"), unusedHome(t, "member"), unusedHome(t, "objector")
	firstSizes := func() map[string]string {
		const newJob = "--infrastructure aws-ec2 --framework mpi --algorithm wrf --machine-types c5.xlarge --objective runtime"
		member.awaits("wrf", false)
		objector.awaits("wrf", true)
		return map[string]string{"member": member.advisedSize(newJob), "objector": objector.advisedSize(newJob)}
	}
	was := used(r, func() map[string]string {
		hub.startWith(released.program, "--hub")
		member.startWith(released.program)
		objector.startWith(released.program)
		member.joins(hub)
		objector.joins(hub)
		excluded := startHomeOf(t, released.program, "excluded", "--bootstrap", hub.address)
		slowsDownAboveFour := func(n float64) float64 { return 3000/n + 200*n }
		excluded.importTable(strings.ReplaceAll(curveTable("wrf", "aws-ec2", "c5.xlarge", slowsDownAboveFour), "gromacs", "wrf"))
		excluded.line("share publish")
		member.awaits("wrf", true)
		objector.awaits("wrf", true)
		excluded.stop()

		hub.line("peers ignore excluded --stop-forwarding")
		objector.awaits("wrf", false)
		objector.line("peers ignore excluded --undo")
		return firstSizes()
	}, hub.organisation, member.organisation, objector.organisation)
	if was["member"] == was["objector"] || was["objector"] == noSize {
		t.Fatalf("the exclusion has not decided the release's sizes: %v", was)
	}

	startCommunity(r, hub, member, objector)
	hub.types("peers ignore", "", 0, "excluded")
	hub.studies("namd", member, objector) // the members have now heard from their upgraded hub
	if diff := cmp.Diff(was, firstSizes()); diff != "" {
		t.Errorf("the upgrade has changed a first size (-released +upgraded):\n%s", diff)
	}
}

// unusedHome returns one that either [loopbackHome.startWith] or an archive fills.
func unusedHome(t *testing.T, name string) loopbackHome {
	return loopbackHome{person: person{organisation: newHome(t, name)}}
}

// startWith initialises an unused home with a program, and starts its daemon.
func (h *loopbackHome) startWith(program string, flags ...string) {
	started := startHomeOf(h.t, program, filepath.Base(h.home), flags...)
	*h.organisation, h.address = *started.organisation, started.address
	started.cmd = nil // only h may end the daemon
}

// startCommunity starts homes that know one another's ports. Kept ones share a namespace, in which those are free.
func startCommunity(r release, homes ...loopbackHome) {
	var inside []string
	if r.isKept {
		inside = newNamespace(homes[0].t).enter()
	}
	for _, h := range homes {
		h.inside = inside
		h.start()
	}
}
