package admin

import (
	"bytes"
	"context"
	"os"
	"testing"

	"github.com/karasu-project/karasu/cmd/karasu/internal/clitest"
	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/config"
)

// teller calls a function once a text is written.
type teller struct {
	clitest.Growing
	text string
	tell func()
}

func (w *teller) Write(p []byte) (int, error) {
	if bytes.Contains(p, []byte(w.text)) {
		w.tell()
	}
	return w.Growing.Write(p)
}

// TestDaemonIsStoppedWhileItStarts: that is no failure, at whatever point.
func TestDaemonIsStoppedWhileItStarts(t *testing.T) {
	dir, err := os.MkdirTemp("", "k") // t.TempDir may be too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	home := config.Home{ConfigDir: dir, DataDir: dir, RuntimeDir: dir}
	if err := home.Init("acme", config.InitOptions{}); err != nil {
		t.Fatal(err)
	}
	config := config.Default("acme")
	config.Network.Listen, config.Network.MDNS, config.Network.DHT = []string{"/ip4/127.0.0.1/tcp/0"}, false, false
	for _, moment := range []string{"", "msg=listening", "msg=ready"} {
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		if moment == "" {
			cancel()
		}
		stderr := &teller{text: moment, tell: cancel}
		if err := (DaemonCmd{}).serve(&cmdutil.App{Ctx: ctx, Stderr: stderr}, home, config); err != nil {
			t.Errorf("stopped at %q: %v\n%s", moment, err, stderr)
		}
	}
}
