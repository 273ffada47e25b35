package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestJoinUpdatesTheAddressOfAHub(t *testing.T) {
	t.Parallel()
	for _, network := range []string{"circle", "community"} {
		hub, member := startHome(t, "hub", "--hub"), startHome(t, "member")
		target := hub.address
		if network == "circle" {
			target = hub.invitation("member")
		}
		member.must("join", target, "--yes")
		member.studies("wrf", hub)
		hub.stop()
		former, _, _ := strings.Cut(hub.address, "/p2p/")
		moved := "/ip4/" + strings.Replace(freeAddress(t), ":", "/tcp/", 1)
		address := strings.Replace(hub.address, former, moved, 1)
		member.types("join "+address, "", 1, "keeps its present addresses")
		hub.organisation.editConfig(former, moved)
		hub.start()
		member.types("join "+address, "", 0, "Updated the address")
		hub.studies("amber", member)
		settings, err := os.ReadFile(filepath.Join(member.home, "config.toml"))
		if err != nil || strings.Contains(string(settings), former+"/") || !hub.uses("wrf") {
			t.Errorf("the %s has lost the member's study, or the member has the settings:\n%s", network, settings)
		}
	}
}
