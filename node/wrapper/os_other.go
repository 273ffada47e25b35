//go:build !unix

package wrapper

import (
	"errors"
	"os"
	"syscall"
)

var userSignals []os.Signal

func tryLock(*os.File) error { return errors.ErrUnsupported }

func inForeground() bool { return true }

func awaitLock(*os.File) error { return errors.ErrUnsupported }

func makeFIFO(string) error { return errors.ErrUnsupported }

func inheritedFile(descriptor int, name string) *os.File {
	return os.NewFile(uintptr(descriptor), name)
}

func ownSession() *syscall.SysProcAttr { return nil }

func ownGroup() *syscall.SysProcAttr { return nil }

func kill(int, syscall.Signal) error { return errors.ErrUnsupported }

// stateOfPipe takes every pipe to have data, since it cannot be polled.
func stateOfPipe(*os.File) pipeState { return pipeState{hasData: true} }
