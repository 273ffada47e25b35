package config

import (
	"os"
	"testing"
)

func TestAHomeFollowsItsHubsUnlessItSaysOtherwise(t *testing.T) {
	dir := t.TempDir()
	home := Home{ConfigDir: dir, DataDir: dir, RuntimeDir: dir}
	for setting, want := range map[string]bool{"": true, "follow_hubs = false": false} {
		if err := os.WriteFile(home.ConfigFile(), []byte("organisation = 'acme'\n[network]\n"+setting), 0o600); err != nil {
			t.Fatal(err)
		}
		c, err := Load(home)
		if err != nil || c.Network.FollowHubs != want {
			t.Errorf("with %q, the home follows its hubs: %t, %v; want %t", setting, c.Network.FollowHubs, err, want)
		}
	}
}
