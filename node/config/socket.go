package config

import (
	"fmt"
	"os"

	"github.com/karasu-project/karasu/node/base/listener"
)

// shortTempDir replaces a TMPDIR that is too long for a socket. It exists on Linux and macOS.
const shortTempDir = "/tmp"

// TemporaryHome returns the home of a short-lived node in dir. If that path is too long for a socket,
// the socket gets a private folder in /tmp, which release removes. The error wraps [listener.ErrSocket].
func TemporaryHome(dir string) (home Home, release func() error, err error) {
	home = Home{ConfigDir: dir, DataDir: dir, RuntimeDir: dir}
	if home.CheckSocket() == nil {
		return home, func() error { return nil }, nil
	}
	sockets, err := os.MkdirTemp(shortTempDir, "karasu-socket-")
	if err != nil {
		return Home{}, nil, fmt.Errorf("%w: %w; set TMPDIR to a folder with a shorter path", listener.ErrSocket, err)
	}
	home.RuntimeDir = sockets
	return home, func() error { return os.RemoveAll(sockets) }, nil
}
