package ondemand

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/store/private"
)

func TestADaemonIsDismissedOnlyByAProgramThatCanOpenItsStore(t *testing.T) {
	for format, isReadable := range map[string]bool{"private/2": true, "private/999": false} {
		dir := t.TempDir()
		h := Home{config.Home{ConfigDir: dir, DataDir: dir, RuntimeDir: dir}}
		err := errors.Join(
			h.Init("", config.InitOptions{Personal: true}), os.MkdirAll(h.dir(), 0o700), h.Enter("another program"),
			os.MkdirAll(h.PrivateDir(), 0o700), os.WriteFile(filepath.Join(h.PrivateDir(), "FORMAT"), []byte(format+"\n"), 0o600),
		)
		if err != nil {
			t.Fatal(err)
		}
		if h.outdated() != isReadable {
			t.Errorf("with %s, a command would replace the daemon: %t", format, h.outdated())
		}
		if err := h.TakeOver(t.Context(), func() error { return private.ErrFormat }); !errors.Is(err, private.ErrFormat) {
			t.Errorf("with %s, taking over returns %v", format, err)
		}
		if isDismissed := !exists(h.runningFile()); isDismissed != isReadable {
			t.Errorf("with %s, karasu daemon has dismissed the running one: %t", format, isDismissed)
		}
	}
}
