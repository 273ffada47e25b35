package meter

import (
	"os"
	"slices"
	"strings"

	"github.com/prometheus/procfs"
)

// tree finds the processes that have descended from this one since a moment, wherever they have gone. It reads any other
// process at most once, because a shared machine may have thousands.
type tree struct {
	fs procfs.FS
	// isOurs has each process of the latest listing.
	isOurs map[int]bool
	ledger ledger
	// marker is an entry of the environment that only the command's processes have, or "". It shows an orphan that no
	// sample has seen with its parent. adopters are this process's ancestors, since only they can adopt one.
	marker   string
	adopters map[int]bool
	// launchers are the MPI launchers whose hosts have been read.
	launchers     map[int]bool
	hasOtherHosts bool
}

type process struct {
	procfs.Proc
	stat procfs.ProcStat
}

func (p process) sighting() sighting {
	waited := procfs.ProcStat{UTime: uint(p.stat.CUTime), STime: uint(p.stat.CSTime)}
	return sighting{pid: p.PID, parent: p.stat.PPID, started: p.stat.Starttime, ownSeconds: p.stat.CPUTime(), waitedSeconds: waited.CPUTime()}
}

// newTree returns nil if /proc is missing, or is that of another namespace.
func newTree(marker string) *tree {
	fs, err := procfs.NewDefaultFS()
	if err != nil {
		return nil
	}
	self, _ := fs.Self() // its PID is then 0
	all, err := fs.AllProcs()
	if err != nil || self.PID != os.Getpid() {
		return nil
	}
	t := &tree{fs: fs, isOurs: map[int]bool{}, marker: marker, adopters: map[int]bool{1: true}, launchers: map[int]bool{}}
	for _, p := range all {
		t.isOurs[p.PID] = false
	}
	for pid := os.Getppid(); pid > 0 && !t.adopters[pid]; pid = parentOf(fs, pid) {
		t.adopters[pid] = true
	}
	return t
}

// parentOf returns 0 if a process has ended, or is hidden.
func parentOf(fs procfs.FS, pid int) int {
	p, err := fs.Proc(pid)
	if err != nil {
		return 0
	}
	stat, _ := p.Stat()
	return stat.PPID
}

// processes returns the tree's present ones, including those that have ended and await their parent. It adds them to the ledger.
func (t *tree) processes() (ours []process) {
	all, _ := t.fs.AllProcs() // newTree has read them
	children, isOurs := map[int][]process{}, make(map[int]bool, len(all))
	for _, listed := range all {
		if wasOurs, isKnown := t.isOurs[listed.PID]; isKnown && !wasOurs {
			isOurs[listed.PID] = false
			continue
		}
		stat, err := listed.Stat()
		if err != nil { // it has ended
			continue
		}
		if p := (process{listed, stat}); t.isOursByItself(p) {
			ours = append(ours, p)
		} else {
			children[stat.PPID] = append(children[stat.PPID], p)
		}
	}
	var sample []sighting
	for i := 0; i < len(ours); i++ {
		p := ours[i]
		isOurs[p.PID], sample = true, append(sample, p.sighting())
		ours = append(ours, children[p.PID]...)
		delete(children, p.PID)
		t.readHosts(p)
	}
	for parent, others := range children {
		// A process whose parent has just ended may be about to become an orphan of the command, so it is read again.
		if _, isListed := isOurs[parent]; isListed {
			for _, p := range others {
				isOurs[p.PID] = false
			}
		}
	}
	t.isOurs = isOurs
	t.ledger.add(sample)
	return ours
}

// isOursByItself reports whether a process belongs to the tree, whether or not its parent does.
func (t *tree) isOursByItself(p process) bool {
	if p.stat.PPID == os.Getpid() || t.ledger.knows(p.sighting()) {
		return true
	}
	if t.marker == "" || !t.adopters[p.stat.PPID] {
		return false
	}
	environment, _ := p.Environ() // none if it has ended, or belongs to another user
	return slices.Contains(environment, t.marker)
}

// hasOrphan reports whether the latest sample had a process other than the command whose parent is not in the tree.
func (t *tree) hasOrphan(command int) bool {
	for pid, a := range t.ledger.live {
		if !t.isOurs[a.parent] && pid != command {
			return true
		}
	}
	return false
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
