package listener

import (
	"errors"
	"fmt"
	"path/filepath"
	"syscall"
)

const (
	// maxSocketPath is the limit of a unix socket's path without its NUL: 107 on Linux, 103 on macOS.
	maxSocketPath = len(syscall.RawSockaddrUnix{}.Path) - 1
	// temporary is the longest name, below the socket's folder, at which a
	// socket is made before it is put in its place: ".s", ten digits, "/s".
	temporary = "/.s4294967295/s"
)

// ErrSocket is wrapped by errors about the unix socket.
var ErrSocket = errors.New("API socket")

// CheckSocketPath returns an error that wraps [ErrSocket] if the path is too long for a socket.
func CheckSocketPath(path string) error {
	longest := max(len(path), len(filepath.Dir(path))+len(temporary))
	if longest > maxSocketPath {
		return fmt.Errorf("%w: the path %s is %d bytes too long for the system; choose a shorter KARASU_HOME", ErrSocket, path, longest-maxSocketPath)
	}
	return nil
}
