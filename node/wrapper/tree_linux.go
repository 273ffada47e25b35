package wrapper

import (
	"bytes"
	"fmt"
	"os"
	"os/signal"
	"strconv"

	"golang.org/x/sys/unix"
)

// adoptOrphans keeps processes whose parent has ended among this process's descendants, and returns a channel
// that reports when a child has ended. If a sandbox refuses that, they are still found while they stay
// in the command's group.
func adoptOrphans() <-chan os.Signal {
	ended := make(chan os.Signal, 1)
	if _, listed := processes(); listed { // or else they could not be reaped
		signal.Notify(ended, unix.SIGCHLD)
		_ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
	}
	return ended
}

// reapOrphans collects the children that have ended, except for the command and any that are spared.
func reapOrphans(command int, spares sparing) {
	all, _ := processes()
	for _, p := range all {
		isHelper := spares == sparesOwnGroup && p.group == unix.Getpgrp()
		isEndedChild := p.parent == os.Getpid() && p.state == zombie
		if isEndedChild && p.pid != command && !isHelper {
			_, _ = unix.Wait4(p.pid, nil, unix.WNOHANG, nil) // nobody needs its status
		}
	}
}

// reapAsInit collects a command's orphans until it has ended, if this process is the first of its namespace, as in a
// container. The kernel then gives it all orphans, and nobody else could collect them.
func reapAsInit(p *process) {
	if os.Getpid() != 1 {
		return
	}
	ended := make(chan os.Signal, 1)
	signal.Notify(ended, unix.SIGCHLD)
	defer signal.Stop(ended)
	for {
		reapOrphans(p.cmd.Process.Pid, sparesNone)
		select {
		case <-ended:
		case <-p.done:
			return
		}
	}
}

// zombie is the state of a process that has ended and has not been reaped.
const zombie = "Z"

// processes returns all processes. listed is false if /proc is missing, or is that of another namespace.
func processes() (all []processStatus, listed bool) {
	entries, err := os.ReadDir("/proc")
	self, _ := os.Readlink("/proc/self")
	if err != nil || self != strconv.Itoa(os.Getpid()) {
		return nil, false
	}
	for _, entry := range entries {
		if p, ok := readStatus(entry.Name()); ok {
			all = append(all, p)
		}
	}
	return all, true
}

// treeOf returns the tree of this process's only command.
func treeOf(leader int) (t tree) {
	all, listed := processes()
	if !listed {
		return groupOnly(leader)
	}
	children := map[int][]processStatus{}
	for _, p := range all {
		if p.state == zombie {
			continue
		}
		children[p.parent] = append(children[p.parent], p)
		if p.group == leader {
			t.group = leader
		}
	}
	session, _ := unix.Getsid(0) // it cannot fail for this process
	queue := children[os.Getpid()]
	for i := 0; i < len(queue) && i < len(all); i++ {
		p := queue[i]
		queue = append(queue, children[p.pid]...)
		if p.session != session {
			t.servers = append(t.servers, p.pid)
		} else if p.group != leader {
			t.others = append(t.others, p.pid)
		}
	}
	return t
}

// processStatus is the beginning of /proc/PID/stat, as proc_pid_stat(5) describes it.
type processStatus struct {
	pid, parent, group, session int
	state                       string
}

// readStatus returns false if an entry of /proc is not a process, or is one no longer.
func readStatus(entry string) (p processStatus, ok bool) {
	pid, err := strconv.Atoi(entry)
	if err != nil {
		return p, false
	}
	text, err := os.ReadFile("/proc/" + entry + "/stat")
	if err != nil {
		return p, false
	}
	p.pid = pid
	afterName := text[bytes.LastIndexByte(text, ')')+1:] // a name may contain spaces and parentheses
	_, err = fmt.Sscan(string(afterName), &p.state, &p.parent, &p.group, &p.session)
	return p, err == nil
}
