package wrapper

import "syscall"

// tree is the live processes that a command has started, including itself.
type tree struct {
	// group is the ID of the command's process group, or 0 if that has no live process.
	group int
	// others are the processes that have left that group. Only Linux lists them.
	others []int
}

// groupOnly returns the tree of a command without the processes that have left its group.
func groupOnly(leader int) tree {
	if kill(-leader, 0) != nil {
		return tree{}
	}
	return tree{group: leader}
}

func (t tree) empty() bool { return t.group == 0 && len(t.others) == 0 }

// signal ignores failures, which mean that a process has just ended.
func (t tree) signal(s syscall.Signal) {
	if t.group != 0 {
		_ = kill(-t.group, s)
	}
	for _, pid := range t.others {
		_ = kill(pid, s)
	}
}
