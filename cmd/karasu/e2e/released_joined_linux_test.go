package e2e

import (
	"path/filepath"
	"testing"
)

// Release 0.10.0 wrote follow_hubs to config.toml, and stored its hubs' exclusions.
func TestReleasedMemberKeepsFollowingItsHub(t *testing.T) {
	sinceRelease(t, "0.10.0", func(t *testing.T, _ release, released *organisation) {
		hub, member := startHome(t, "hub", "--hub"), startHomeOf(t, released.program, "member")
		author := startHome(t, "author", "--bootstrap", hub.address)
		member.joins(hub)
		author.studies("wrf", member)
		hub.line("peers ignore --stop-forwarding " + filepath.Base(author.address))
		member.awaits("wrf", false)
		hub.stop()
		member.upgrade()
		member.types("peers ignore", "", 0, "excludes author. To override")
	})
}
