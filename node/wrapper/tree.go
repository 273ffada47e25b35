package wrapper

import (
	"slices"
	"syscall"
)

// tree is the live processes that a command has started, including itself.
type tree struct {
	// group is the ID of the command's process group, or 0 if that has no live process.
	group int
	// others are the processes that have left that group, and servers those that have left its session too. Only Linux lists them.
	others, servers []int
}

// sparing says which children of this process are no orphans, so that package exec waits for them.
type sparing bool

const (
	// sparesOwnGroup is for a command with a process group of its own. This process's helpers stay in the other.
	sparesOwnGroup sparing = true
	sparesNone     sparing = false
)

// groupOnly returns the tree of a command without the processes that have left its group.
func groupOnly(leader int) tree {
	if kill(-leader, 0) != nil {
		return tree{}
	}
	return tree{group: leader}
}

func (t tree) empty() bool { return t.group == 0 && len(t.others)+len(t.servers) == 0 }

func (t tree) withoutServers() tree { return tree{group: t.group, others: t.others} }

// signal ignores failures, which mean that a process has just ended.
func (t tree) signal(s syscall.Signal) {
	if t.group != 0 {
		_ = kill(-t.group, s)
	}
	for _, pid := range slices.Concat(t.others, t.servers) {
		_ = kill(pid, s)
	}
}
