//go:build !unix || aix || solaris

package ondemand

import (
	"errors"
	"os"
	"os/exec"
)

func flock(*os.File) error { return errors.ErrUnsupported }
func funlock(*os.File)     {}
func detach(*exec.Cmd)     {}

// CloseInherited does nothing on this system, where no daemon starts on demand.
func CloseInherited() error { return nil }
