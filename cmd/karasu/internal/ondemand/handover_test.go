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
		h := Home{Home: config.Home{ConfigDir: dir, DataDir: dir, RuntimeDir: dir}}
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

func TestADaemonThatYieldsDismissesNoOther(t *testing.T) {
	dir := t.TempDir()
	h := Home{Home: config.Home{ConfigDir: dir, DataDir: dir, RuntimeDir: dir}, Yields: true}
	if err := errors.Join(os.MkdirAll(h.dir(), 0o700), h.Enter("on another host")); err != nil {
		t.Fatal(err)
	}
	tries := 0
	inUseTwice := func() error {
		if tries++; tries <= 2 {
			return private.ErrInUse
		}
		return nil
	}
	if err := h.TakeOver(t.Context(), inUseTwice); !errors.Is(err, private.ErrInUse) || !exists(h.runningFile()) {
		t.Errorf("beside a running daemon, the start returns %v, and that daemon goes on: %t", err, exists(h.runningFile()))
	}
	h.dismiss() // it has become idle
	if err := h.TakeOver(t.Context(), inUseTwice); err != nil {
		t.Errorf("beside a daemon that is stopping, the start returns %v", err)
	}
}
