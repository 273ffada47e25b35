package node_test

import (
	"context"
	"log/slog"
	"os"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/p2p"
)

// hook calls a function with every line of a log.
type hook func(string)

func (h hook) Write(line []byte) (int, error) {
	h(string(line))
	return len(line), nil
}

// TestAPIComesLast: who can reach the API finds all addresses of the configuration served.
func TestAPIComesLast(t *testing.T) {
	dir := t.TempDir()
	home := config.Home{ConfigDir: dir, DataDir: dir, RuntimeDir: dir}
	if err := home.Init("acme", config.InitOptions{}); err != nil {
		t.Fatal(err)
	}
	config := config.Default("acme")
	config.Metrics.Listen, config.Elastic.HTTP, config.Elastic.Brain = "127.0.0.1:0", "127.0.0.1:0", "127.0.0.1:0"
	served := 0
	log := slog.New(slog.NewTextHandler(hook(func(line string) {
		if !strings.Contains(line, "address=127.0.0.1:") {
			return
		}
		served++
		if _, err := os.Stat(home.Socket()); err == nil {
			t.Errorf("the API is there before %s", line)
		}
	}), nil))
	loopback := p2p.Loopback()
	app, err := node.New(t.Context(), home, config, node.Options{Network: &loopback, Logger: log})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := app.Stop(context.Background()); err != nil {
			t.Error(err)
		}
	}()
	if err := app.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	if served != 3 {
		t.Errorf("%d addresses are served, want 3", served)
	}
}
