//go:build unix

package wrapper

import (
	"errors"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

var userSignals = []os.Signal{unix.SIGUSR1, unix.SIGUSR2}

// tryLock locks a file until it is closed or the process ends.
func tryLock(f *os.File) error {
	return unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
}

// inForeground reports whether the process receives the signals typed at its terminal.
func inForeground() bool {
	tty, err := unix.Open("/dev/tty", unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer func() { _ = unix.Close(tty) }()
	group, err := unix.IoctlGetInt(tty, unix.TIOCGPGRP)
	return err == nil && group == unix.Getpgrp()
}

// awaitLock waits until nobody else has locked a file.
func awaitLock(f *os.File) error {
	for {
		if err := unix.Flock(int(f.Fd()), unix.LOCK_SH); !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}

func makeFIFO(path string) error { return unix.Mkfifo(path, 0o600) }

// inheritedFile returns an inherited descriptor, which child processes will not inherit in turn.
func inheritedFile(descriptor int, name string) *os.File {
	unix.CloseOnExec(descriptor)
	return os.NewFile(uintptr(descriptor), name)
}

func ownSession() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }

func ownGroup() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

// kill signals a process, or the process group -pid.
func kill(pid int, s syscall.Signal) error { return unix.Kill(pid, s) }

// stateOfPipe takes a pipe that cannot be polled to have data.
func stateOfPipe(f *os.File) pipeState {
	conn, err := f.SyscallConn() // Fd would make the file blocking
	if err != nil {
		return pipeState{hasData: true}
	}
	polled := []unix.PollFd{{Events: unix.POLLIN}}
	if uncontrolled := conn.Control(func(fd uintptr) {
		polled[0].Fd = int32(fd)
		_, err = unix.Poll(polled, 0)
	}); uncontrolled != nil || err != nil {
		return pipeState{hasData: true}
	}
	return pipeState{hasData: polled[0].Revents&unix.POLLIN != 0, hasEnded: polled[0].Revents&unix.POLLHUP != 0}
}
