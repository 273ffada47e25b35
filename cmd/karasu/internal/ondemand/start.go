package ondemand

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/karasu-project/karasu/node/client"
)

const (
	// maxStarts bounds the daemons that one request starts, if they are killed or dismissed at once.
	maxStarts = 5
	// exitWait is how long a daemon that has released the lock without answering is given to exit.
	exitWait = time.Second
	// slowStart is the wait after which the user is told of it.
	slowStart = 5 * time.Second
	// maxLogBytes is the size from which the next start begins a new log. One earlier log is kept.
	maxLogBytes = 1 << 20
)

// Dial connects to the home's daemon, and starts one if necessary. It calls note if that takes long, and
// waiting between its tries. The error is a [client.UnreachableError].
func (h Home) Dial(ctx context.Context, note func(format string, args ...any), waiting func()) (net.Conn, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, patience, fmt.Errorf("it is still starting; see %s", h.logFile()))
	defer cancel()
	slow := time.AfterFunc(slowStart, func() { note("waiting for the daemon to start; its log is %s", h.logFile()) })
	defer slow.Stop()

	s := starter{home: h}
	for {
		if conn := h.connect(ctx); conn != nil {
			return conn, nil
		}
		waiting()
		err := s.startIfFirst(ctx)
		if err == nil {
			err = pause(ctx, pollInterval)
		}
		if err != nil {
			return nil, &client.UnreachableError{Address: h.Served().Socket(), Err: err, StartFailed: true}
		}
	}
}

// connect returns nil unless a daemon accepts connections that is neither outdated nor about to stop.
func (h Home) connect(ctx context.Context) net.Conn {
	if h.outdated() || exists(h.stoppingFile()) {
		return nil
	}
	for _, socket := range []string{h.Served().Socket(), h.Socket()} {
		if conn, err := new(net.Dialer).DialContext(ctx, "unix", socket); err == nil {
			return conn
		}
	}
	return nil
}

// starter starts daemons for one request.
type starter struct {
	home   Home
	starts int
	// exited receives the result of the latest daemon's process.
	exited chan error
}

// startIfFirst starts a daemon, unless one is starting or has just become ready. It returns the failure of
// the one that it started before.
func (s *starter) startIfFirst(ctx context.Context) error {
	lock, err := s.home.tryLock()
	if errors.Is(err, errLocked) {
		return nil
	}
	if err != nil {
		return err
	}
	defer func() { _ = lock.Close() }() // a started daemon keeps the lock until it is ready
	if conn := s.home.connect(ctx); conn != nil {
		return conn.Close()
	}
	if s.lastFailed() {
		return s.home.loggedFailure()
	}
	if s.starts == maxStarts {
		return fmt.Errorf("it was stopped %d times while starting; see %s", maxStarts, s.home.logFile())
	}
	return s.start(lock)
}

// lastFailed reports whether the latest daemon gave up. One that was killed is worth another try.
func (s *starter) lastFailed() bool {
	if s.starts == 0 {
		return false
	}
	select {
	case err := <-s.exited:
		exit, failed := errors.AsType[*exec.ExitError](err)
		return failed && exit.Exited()
	case <-time.After(exitWait):
		return false
	}
}

// start runs this program as the daemon, and passes it the lock as its standard input.
func (s *starter) start(lock *os.File) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	log, err := s.home.openLog()
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }() // the daemon has its own descriptor

	cmd := exec.Command(program, "daemon", "--on-demand") //nolint:gosec,noctx // it is this program, and outlives the command
	// The daemon finds XDG folders through the environment.
	if s.home.ConfigDir == s.home.DataDir {
		cmd.Args = append(cmd.Args, "--home", s.home.ConfigDir)
	}
	if s.home.Yields {
		cmd.Args = append(cmd.Args, "--yields")
	}
	cmd.Stdin, cmd.Stderr = lock, log
	detach(cmd)
	if err := cmd.Start(); err != nil {
		return err
	}
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	s.exited = exited
	s.starts++
	return nil
}

func (h Home) openLog() (*os.File, error) {
	if info, err := os.Stat(h.logFile()); err == nil && info.Size() > maxLogBytes {
		if err := os.Rename(h.logFile(), h.logFile()+".1"); err != nil {
			return nil, err
		}
	}
	return os.OpenFile(h.logFile(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
}

// loggedFailure returns the error with which a daemon ended its log.
func (h Home) loggedFailure() error {
	log, _ := os.ReadFile(h.logFile()) // without it, the user is referred to the file
	text := strings.TrimSpace(string(log))
	lastLine := text[strings.LastIndexByte(text, '\n')+1:]
	if reason, found := strings.CutPrefix(lastLine, "karasu: "); found {
		return errors.New(reason)
	}
	return fmt.Errorf("see %s", h.logFile())
}
