package node_test

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/config/lease"
	"github.com/karasu-project/karasu/node/network/p2p"
)

func TestASecondHostOpensNoDatabase(t *testing.T) {
	dir := t.TempDir()
	home := config.Home{ConfigDir: dir, DataDir: dir, RuntimeDir: dir}
	if err := home.Init("acme", config.InitOptions{}); err != nil {
		t.Fatal(err)
	}
	// The other host renews its lease whenever this one logs that it is waiting.
	renewals := 0
	renew := func(string) {
		renewals++
		lease := fmt.Appendf(nil, `{"Host": "login1", "Renewals": %d}`, renewals)
		if err := os.WriteFile(filepath.Join(dir, "daemon.lease"), lease, 0o600); err != nil {
			t.Error(err)
		}
	}
	renew("")
	o := node.Options{Network: new(p2p.Loopback()), Logger: slog.New(slog.NewTextHandler(hook(renew), nil))}
	app, err := node.New(t.Context(), home, config.Default("acme"), o)
	if err == nil {
		t.Fatal("the second host has opened the home", app.Stop(t.Context()))
	}
	if held, ok := errors.AsType[*lease.HeldError](err); !ok || held.Host != "login1" {
		t.Errorf("error %v, want one that names login1", err)
	}
	if _, err := os.Stat(home.CommonsDir()); err == nil {
		t.Error("a database was created")
	}
}
