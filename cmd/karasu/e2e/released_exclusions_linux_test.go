package e2e

import (
	"path/filepath"
	"strings"
	"testing"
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
	withRelease(t, "0.16.0", func(t *testing.T, _ release, released *organisation) {
		hub := startHomeOf(t, released.program, "hub", "--hub")
		member, author := startHome(t, "member", "--bootstrap", hub.address), startHome(t, "author", "--bootstrap", hub.address)
		author.studies("wrf", member)
		hasDecision := func(h loopbackHome) func() bool {
			return func() bool { return strings.Contains(h.line("records list --json"), "excluded/") }
		}
		hub.upgrade()
		hub.line("peers ignore author --stop-forwarding")
		member.eventually("the member has the decision", hasDecision(member))

		hub.stop()
		backup := filepath.Join(hub.home, "before-migration.tar.gz")
		hub.home, hub.program = newHome(t, "rolled-back").home, released.program
		hub.must("restore", backup)
		hub.start()
		hub.eventually("the decision returns", hasDecision(hub))
		hub.line("share resume --yes")
		hub.line("peers ignore author --stop-forwarding")
		hub.line("peers ignore author --undo")
		member.awaits("wrf", true)

		hub.upgrade()
		author.studies("namd", hub, member)
		if list := hub.line("peers ignore"); strings.Contains(list, "author") {
			t.Errorf("the upgrade has revived an exclusion:\n%s", list)
		}
	})
}
