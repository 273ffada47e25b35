package meter

import (
	"math"
	"os"
	"runtime"
	"sync"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"github.com/karasu-project/karasu/node/base/machine"
)

const (
	// pauseFactor is how many times as long as its own CPU time a sample is followed by a pause. There are two kinds of
	// sample, so together they take under 1% of a core.
	pauseFactor = 250
	// The pauses also grow with the command's age, from firstPause to usualPause.
	firstPause, usualPause, pausesPerAge = 50 * time.Millisecond, time.Second, 10
)

// Meter measures one command. It only looks on, and never changes what becomes of a process.
type Meter struct {
	isOfTrial bool
	// tree is nil if /proc cannot be read.
	tree    *tree
	command int
	start   time.Time
	stop    chan struct{}

	// mu guards the tree and the rest.
	mu sync.Mutex
	// reapedBefore, busyBefore and quotaBefore are the CPU times of this process's children, of its CPUs and under its quota at the start.
	reapedBefore, busyBefore, quotaBefore float64
	peakBytes                             float64
	// hasLostProcess is true once a process has become an orphan that this one has not adopted.
	hasLostProcess bool
	// nextShared is the earliest time for [Meter.sampleShared].
	nextShared time.Time
	// threads has the latest times of each thread that was seen, and sampled the sum of all that they have added.
	threads map[int]procfs.ProcSchedstat
	sampled procfs.ProcSchedstat
}

// OfTrial returns a meter that also gives what [Reading.WasDisturbed] needs. It must precede the start of the command. The
// process must adopt and reap the command's orphans, and start nothing else.
func OfTrial() *Meter {
	m := OfProduction("")
	m.isOfTrial, m.reapedBefore = true, cpuSecondsOf(usageOf(unix.RUSAGE_CHILDREN))
	if m.tree != nil {
		m.busyBefore, m.quotaBefore = busySeconds(m.tree.fs), machine.SecondsUnderQuota()
	}
	return m
}

// OfProduction must precede the start of a command. marker is an entry of its environment, as NAME=value, that no other command has.
func OfProduction(marker string) *Meter {
	return &Meter{tree: newTree(marker), start: time.Now(), stop: make(chan struct{})}
}

// Follow samples a command that has started. Its caller waits for that process.
func (m *Meter) Follow(pid int) {
	if m.tree == nil {
		return
	}
	m.command = pid
	go func() {
		for pause := firstPause; ; {
			select {
			case <-m.stop:
				return
			case <-time.After(pause):
				pause = max(m.sample(), min(time.Since(m.start)/pausesPerAge, usualPause), firstPause)
			}
		}
	}()
}

// sample returns the shortest pause that may follow.
func (m *Meter) sample() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	var processes []process
	pause := pauseAfter(func() {
		processes = m.processes()
		if m.isOfTrial {
			m.sampleThreads(processes)
		}
	})
	resident := 0.0
	for _, p := range processes {
		resident += float64(p.stat.ResidentMemory())
		m.peakBytes = max(m.peakBytes, float64(p.stat.ResidentMemory()))
	}
	// The sum counts shared pages several times. The exact figure takes about 15 ms for each GiB, so short peaks may be missed.
	const clearRise = 1.05
	if resident > clearRise*m.peakBytes && time.Now().After(m.nextShared) {
		m.nextShared = time.Now().Add(pauseAfter(func() { m.sampleShared(processes) }))
	}
	return pause
}

// processes samples the tree, which must exist.
func (m *Meter) processes() []process {
	present := m.tree.processes()
	m.hasLostProcess = m.hasLostProcess || !m.isOfTrial && m.tree.hasOrphan(m.command)
	return present
}

// sampleShared adds up the proportional set sizes, which divide each shared page among its processes.
func (m *Meter) sampleShared(processes []process) {
	sum := 0.0
	for _, p := range processes {
		memory, _ := p.ProcSMapsRollup() // zero if it has ended, or belongs to another user
		sum += float64(memory.Pss)
	}
	m.peakBytes = max(m.peakBytes, sum)
}

func (m *Meter) sampleThreads(processes []process) {
	seen := map[int]procfs.ProcSchedstat{}
	for _, p := range processes {
		threads, _ := m.tree.fs.AllThreads(p.PID) // none if it has ended
		for _, thread := range threads {
			now, err := thread.Schedstat()
			before := m.threads[thread.PID]
			if err != nil || now.RunningNanoseconds < before.RunningNanoseconds || now.WaitingNanoseconds < before.WaitingNanoseconds {
				continue
			}
			seen[thread.PID] = now
			m.sampled.RunningNanoseconds += now.RunningNanoseconds - before.RunningNanoseconds
			m.sampled.WaitingNanoseconds += now.WaitingNanoseconds - before.WaitingNanoseconds
		}
	}
	m.threads = seen
}

// pauseAfter does some work, and returns the pause that its CPU time calls for.
func pauseAfter(work func()) time.Duration {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var before, after unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &before) // every Linux has that clock
	work()
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &after)
	return pauseFactor * time.Duration(after.Nano()-before.Nano())
}

// Stop returns the reading, once the command has ended in a state. That is nil if it is unknown.
func (m *Meter) Stop(state *os.ProcessState) Reading {
	close(m.stop)
	m.mu.Lock()
	defer m.mu.Unlock()
	r := m.kernelsReading(state)
	if m.tree == nil {
		return r
	}
	m.processes()
	// A sample can count a process beside the parent that has just waited for it.
	const noiseSeconds, noiseRatio = 0.05, 1.05
	sampled := m.tree.ledger.seconds()
	r.IsPartial = m.hasLostProcess || sampled > noiseRatio*r.CPUSeconds+noiseSeconds
	r.CPUSeconds, r.HasOtherHosts = max(r.CPUSeconds, sampled), m.tree.hasOtherHosts
	if m.sampled.RunningNanoseconds > 0 {
		// The samples miss most of a short process, so only their ratio is used.
		r.WaitSeconds = r.CPUSeconds * float64(m.sampled.WaitingNanoseconds) / float64(m.sampled.RunningNanoseconds)
		r.OtherSeconds = max(busySeconds(m.tree.fs)-m.busyBefore-r.CPUSeconds, 0)
		r.OtherSecondsUnderQuota = max(machine.SecondsUnderQuota()-m.quotaBefore-r.CPUSeconds, 0)
		r.CPUs, r.Cores = machine.This().CPUs, machine.This().Cores
	}
	return r
}

// kernelsReading has the CPU time that the kernel has added up. In production, this process may have other children, such
// as a personal daemon, so only the command's own figures count.
func (m *Meter) kernelsReading(state *os.ProcessState) Reading {
	r, largestKiB := Reading{PeakBytes: m.peakBytes}, 0.0
	if m.isOfTrial {
		r.CPUSeconds, largestKiB = m.secondsWithOrphans()-m.reapedBefore, float64(usageOf(unix.RUSAGE_CHILDREN).Maxrss)
	} else if state != nil {
		usage, _ := state.SysUsage().(*syscall.Rusage) // Linux has no other type
		r.CPUSeconds, largestKiB = (state.UserTime() + state.SystemTime()).Seconds(), float64(usage.Maxrss)
	}
	// The kernel knows the peak of the largest process, but each inherits that of this one.
	const bytesPerKiB = 1024
	if largestKiB > float64(usageOf(unix.RUSAGE_SELF).Maxrss) {
		r.PeakBytes = max(r.PeakBytes, bytesPerKiB*largestKiB)
	}
	return r
}

// secondsWithOrphans returns the time of the children that this process has waited for, and of the descendants that remain.
// Those may be ending, and a process that is waited for during a count is counted twice or not at all, so two counts must agree.
func (m *Meter) secondsWithOrphans() (seconds float64) {
	const maxCounts, tolerance = 5, 0.01
	for range maxCounts {
		hasChildren := unix.Waitid(unix.P_ALL, 0, new(unix.Siginfo), unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil) == nil
		earlier := seconds
		seconds = cpuSecondsOf(usageOf(unix.RUSAGE_CHILDREN))
		if !hasChildren || m.tree == nil {
			break
		}
		for _, p := range m.processes() {
			seconds += account{sighting: p.sighting()}.seconds()
		}
		if math.Abs(seconds-earlier) <= tolerance*seconds {
			break
		}
	}
	return seconds
}

func usageOf(who int) (u unix.Rusage) {
	_ = unix.Getrusage(who, &u) // it fails only for a wrong argument
	return u
}

func cpuSecondsOf(u unix.Rusage) float64 {
	return time.Duration(u.Utime.Nano() + u.Stime.Nano()).Seconds()
}

// busySeconds returns the time for which the CPUs in this process's affinity mask have worked, or 0.
func busySeconds(fs procfs.FS) (seconds float64) {
	var allowed unix.CPUSet
	stat, err := fs.Stat()
	if err != nil || unix.SchedGetaffinity(0, &allowed) != nil {
		return 0
	}
	for number, cpu := range stat.CPU {
		if allowed.IsSet(int(number)) {
			seconds += cpu.User + cpu.Nice + cpu.System + cpu.IRQ + cpu.SoftIRQ
		}
	}
	return seconds
}
