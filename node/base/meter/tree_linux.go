package meter

import (
	"os"
	"slices"
	"strings"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// tree finds the processes that have descended from this one since a moment. It reads any other process at most once,
// because a shared machine may have thousands.
type tree struct {
	fs procfs.FS
	// command is the child that somebody else waits for.
	command int
	// isOurs has each process of the latest listing.
	isOurs map[int]bool
	// launchers are the MPI launchers whose hosts have been read.
	launchers     map[int]bool
	hasOtherHosts bool
}

type process struct {
	procfs.Proc
	stat procfs.ProcStat
}

// cpuSeconds includes the children that the process has waited for.
func (p process) cpuSeconds() float64 {
	return p.stat.CPUTime() + procfs.ProcStat{UTime: uint(p.stat.CUTime), STime: uint(p.stat.CSTime)}.CPUTime()
}

// newTree returns nil if /proc is missing, or is that of another namespace.
func newTree() *tree {
	fs, err := procfs.NewDefaultFS()
	if err != nil {
		return nil
	}
	self, _ := fs.Self() // its PID is then 0
	all, err := fs.AllProcs()
	if err != nil || self.PID != os.Getpid() {
		return nil
	}
	t := &tree{fs: fs, isOurs: map[int]bool{}, launchers: map[int]bool{}}
	for _, p := range all {
		t.isOurs[p.PID] = false
	}
	return t
}

// processes returns the tree's present ones, including those that have ended and await their parent.
func (t *tree) processes() (ours []process) {
	all, _ := t.fs.AllProcs() // newTree has read them
	children, isOurs := map[int][]process{}, make(map[int]bool, len(all))
	for _, p := range all {
		if wasOurs, isKnown := t.isOurs[p.PID]; isKnown && !wasOurs {
			isOurs[p.PID] = false
		} else if stat, err := p.Stat(); err == nil {
			children[stat.PPID] = append(children[stat.PPID], process{p, stat})
		}
	}
	ours = slices.Clone(children[os.Getpid()])
	for i := 0; i < len(ours) && i < len(all); i++ {
		isOurs[ours[i].PID] = true
		ours = append(ours, children[ours[i].PID]...)
		t.readHosts(ours[i])
	}
	for parent, others := range children {
		// A process whose parent has just ended may be about to become an orphan of this one, so it is read again.
		if parentIsOurs, isListed := isOurs[parent]; isListed && !parentIsOurs && parent != os.Getpid() {
			for _, p := range others {
				isOurs[p.PID] = false
			}
		}
	}
	t.isOurs = isOurs
	return ours
}

func (t *tree) readHosts(p process) {
	if !isMPILauncher(p.stat.Comm) || t.launchers[p.PID] {
		return
	}
	t.launchers[p.PID] = true
	words, _ := p.CmdLine() // each is empty if the launcher has ended
	environment, _ := p.Environ()
	dir, _ := p.Cwd()
	getenv := func(name string) string {
		for _, entry := range environment {
			if value, found := strings.CutPrefix(entry, name+"="); found {
				return value
			}
		}
		return ""
	}
	t.hasOtherHosts = t.hasOtherHosts || HasOtherHosts(words, getenv, dir)
}

// reapOrphans waits for the adopted processes that have ended, which adds their time to that of this process's children.
func (t *tree) reapOrphans(processes []process) {
	for _, p := range processes {
		if p.stat.State == "Z" && p.stat.PPID == os.Getpid() && p.PID != t.command {
			_, _ = unix.Wait4(p.PID, nil, unix.WNOHANG, nil) // nobody needs its status
		}
	}
}
