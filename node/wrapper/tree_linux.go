package wrapper

import (
	"bytes"
	"fmt"
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// adoptOrphans keeps processes whose parent has ended among this process's descendants. If a
// sandbox refuses that, they are still found while they stay in the command's group.
func adoptOrphans() { _ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) }

// treeOf returns the tree of this process's only command.
func treeOf(leader int) (t tree) {
	entries, err := os.ReadDir("/proc")
	self, _ := os.Readlink("/proc/self")
	if ofOtherNamespace := self != strconv.Itoa(os.Getpid()); err != nil || ofOtherNamespace {
		return groupOnly(leader)
	}
	children := map[int][]processStatus{}
	for _, entry := range entries {
		p, ok := readStatus(entry.Name())
		if !ok || p.state == "Z" {
			continue
		}
		children[p.parent] = append(children[p.parent], p)
		if p.group == leader {
			t.group = leader
		}
	}
	queue := children[os.Getpid()]
	for i := 0; i < len(queue) && i < len(entries); i++ {
		p := queue[i]
		queue = append(queue, children[p.pid]...)
		if p.group != leader {
			t.others = append(t.others, p.pid)
		}
	}
	return t
}

// processStatus is the beginning of /proc/PID/stat, as proc_pid_stat(5) describes it.
type processStatus struct {
	pid, parent, group int
	state              string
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
	_, err = fmt.Sscan(string(afterName), &p.state, &p.parent, &p.group)
	return p, err == nil
}
