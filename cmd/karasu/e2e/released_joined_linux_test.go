package e2e

import (
	"path/filepath"
	"testing"
)

// A released command rejects a key of config.toml that it does not know, so joining must write none.
func TestReleasedCommandOnAJoinedHome(t *testing.T) {
	sinceRelease(t, "0.9.0", func(t *testing.T, _ release, released *organisation) {
		hub, joined := startHome(t, "hub", "--hub"), startHome(t, "joined")
		joined.joins(hub)
		for _, member := range []loopbackHome{joined, startHome(t, "initialised", "--bootstrap", hub.address)} {
			member.program = released.program
			member.studies("wrf")
			member.types("recommend --job wrf --efficiency 70% --format env", "", 0, "KARASU_NODES=")
		}
	})
}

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
