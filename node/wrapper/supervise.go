package wrapper

import (
	"context"
	"encoding/json"
	"io"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/meter"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	// exitUnavailable is EX_UNAVAILABLE of sysexits(3), and exitTimedOut is the code of timeout(1).
	exitUnavailable, exitTimedOut = 69, 124
	// The descriptors of the files that [Trial.Start] passes on.
	lockDescriptor, controlDescriptor = 3, 4

	// killDelay is how long a command has to cancel its job and clean up after a stop signal.
	killDelay = 30 * time.Second
	// settleDelay is how long a command's other processes have to end after it has ended.
	settleDelay = 3 * time.Second
	// pollInterval is the time between two looks at those processes.
	pollInterval = 25 * time.Millisecond
)

// interruptCodes are the exit codes with which shells and the JVM report a signal from outside.
// SIGPIPE means that the reader of the command's output has gone.
var interruptCodes = []int{
	exitSignal + int(syscall.SIGHUP), exitSignal + int(syscall.SIGINT), exitSignal + int(syscall.SIGPIPE), exitSignal + int(syscall.SIGTERM),
}

// Supervise runs the trial in a folder with the process's standard streams, and stores its [Ending].
// The process must have been started by [Trial.Start], and must do nothing else.
func Supervise(ctx context.Context, dir string, note func(format string, args ...any)) error {
	t := &Trial{dir}
	var o order
	if err := readJSON(t.path(orderFile), &o); err != nil {
		return err
	}
	lock := inheritedFile(lockDescriptor, lockFile)
	defer func() { _ = lock.Close() }() // nothing is written to it
	s := &supervisor{trial: t, order: o, signals: catchSignals(ctx), instructions: make(chan instruction)}
	go s.listen(inheritedFile(controlDescriptor, controlFile))
	s.orphans = adoptOrphans()

	if reattached := t.slurmJob() != nil; !reattached {
		if err := t.reserveResult(); err != nil {
			return err
		}
	}
	job := &Job{Detached: o.Detached, Stdin: fromBeginning(os.Stdin), Stdout: os.Stdout, Stderr: os.Stderr, Note: note, dir: o.Dir}
	run := s.runHere
	if o.Slurm != nil {
		run = s.runOnSlurm
	}
	end := run(context.WithoutCancel(ctx), job)
	// Slurm takes its nodes back by itself.
	if end.Killed = s.hasKilled && o.Slurm == nil; end.Killed {
		note("warning: the trial's command was killed before it had finished cleaning up, so its machines may still be rented")
	}
	return s.store(end, note)
}

// fromBeginning returns a reader of a whole regular file that other trials do not disturb, or else nil.
func fromBeginning(f *os.File) io.Reader {
	info, err := f.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return nil
	}
	return io.NewSectionReader(f, 0, info.Size())
}

// supervisor runs one trial.
type supervisor struct {
	trial        *Trial
	order        order
	signals      signalQueue
	instructions chan instruction

	// orphans reports that a child has ended, which may be an adopted one.
	orphans     <-chan os.Signal
	stopReaping chan struct{}

	// hasKilled is true once SIGKILL has ended more than the command's servers.
	hasKilled bool

	process *process
	// meter is nil unless the command may work on this machine.
	meter *meter.Meter
	start time.Time
	// since reads the clocks.
	since func(time.Time) elapsed
}

// listen passes on what is written to the trial's FIFO, for as long as the process lives.
func (s *supervisor) listen(control io.Reader) {
	decoder := json.NewDecoder(control)
	for {
		var i instruction
		if decoder.Decode(&i) != nil {
			return
		}
		if i.Signal != 0 {
			s.signals <- i.Signal
		} else {
			s.instructions <- i
		}
	}
}

// runHere runs a command that is no job of Slurm. It measures the command, and keeps the ends of its standard error.
func (s *supervisor) runHere(ctx context.Context, job *Job) (end Ending) {
	if errs, err := newErrorOutput(os.Stderr); err == nil { // otherwise its errors are not read
		if job.Stderr = errs.writer; isOneLog(os.Stdout, os.Stderr) {
			job.Stdout = errs.writer
		}
		defer func() {
			var patience <-chan time.Time
			if end.Kind == Interrupted { // its user wants it to end, even if the reader never returns
				patience = time.After(killDelay)
			}
			_ = os.WriteFile(s.trial.ErrorsFile(), errs.finish(ctx, s.signals, patience), 0o600) // the same on a full disk
		}()
	}
	if !s.order.MayWorkHere {
		return s.run(ctx, job)
	}
	s.meter = meter.OfTrial()
	end = s.run(ctx, job)
	end.Local = new(s.meter.Stop(s.process.state()))
	return end
}

func (s *supervisor) run(ctx context.Context, job *Job) Ending {
	s.start, s.since = time.Now(), job.since
	p, refusal := job.start(ctx, s.order.Argv, s.order.Env, ownGroup())
	if p == nil {
		return Ending{Kind: NotStarted, Note: refusal.note, Start: s.start}
	}
	s.watch(p)
	if s.meter != nil {
		s.meter.Follow(p.cmd.Process.Pid)
	}
	var limit <-chan time.Time
	for {
		select {
		case <-p.done:
			return s.ownEnding()
		case <-limit:
			return s.cutShort(Stopped, syscall.SIGTERM)
		case i := <-s.instructions:
			limit = s.after(i.StopAfterSeconds)
		case signal := <-s.signals:
			number, _ := signal.(syscall.Signal)
			if Interrupts(signal) || signal == os.Kill {
				return s.cutShort(Interrupted, number)
			}
			_ = p.cmd.Process.Signal(signal) // fails only if the command has just ended
		}
	}
}

// watch makes a process the trial's command, and from then on reaps the orphans that it leaves.
func (s *supervisor) watch(p *process) {
	stop := make(chan struct{})
	s.process, s.stopReaping = p, stop
	go func() {
		for {
			select {
			case <-s.orphans:
				reapOrphans(p.cmd.Process.Pid, sparesOwnGroup)
			case <-stop:
				return
			}
		}
	}()
}

// unwatch must precede the start of another command, which would otherwise be reaped as an orphan.
func (s *supervisor) unwatch() {
	if s.stopReaping != nil {
		s.stopReaping <- struct{}{}
		s.stopReaping = nil
	}
}

// after returns a channel that fires once the trial has run for a time. With 0 it never fires.
func (s *supervisor) after(seconds float64) <-chan time.Time {
	if seconds <= 0 || seconds > model.MaxRuntime.Seconds() {
		return nil
	}
	return time.After(time.Until(s.start.Add(time.Duration(seconds * float64(time.Second)))))
}

func (s *supervisor) tree() tree { return treeOf(s.process.cmd.Process.Pid) }

func (s *supervisor) endingNow(kind EndingKind) Ending {
	took := s.since(s.start)
	return Ending{Kind: kind, Start: s.start, WallSeconds: took.seconds(), Timing: took.timing()}
}

// ownEnding describes a command that has ended by itself.
func (s *supervisor) ownEnding() Ending {
	exit := s.process.ending(false)
	end := s.endingNow(kindOf(exit))
	end.Note, end.ExitCode = exit.note, exit.code
	s.addStatedRuntime(&end)
	onlyWallTime := !s.order.Waits && end.StatedSeconds == 0
	switch {
	case end.Kind == Interrupted:
		end.Terminated = exit.code == exitSignal+int(syscall.SIGTERM) && (!s.order.HidesSlurm || !onlyWallTime)
		s.endProcesses(syscall.SIGTERM)
	case end.Kind == Completed && onlyWallTime:
		end.LeftRunning = s.groupOutlastsCommand()
	}
	return end
}

func (s *supervisor) addStatedRuntime(end *Ending) {
	var err error
	if end.StatedSeconds, err = statedSeconds(s.trial.path(runtimeFile)); err != nil {
		end.Kind, end.Note = Unmeasured, err.Error()
	}
	if end.StatedSeconds > 0 && end.Timing != model.TimingRestarted { // a script knows only its own attempt
		end.Timing = model.TimingStated
	}
}

func kindOf(exit ending) EndingKind {
	switch {
	case exit.result == karasuv1.RunResult_RUN_RESULT_SUCCEEDED:
		return Completed
	case exit.result == karasuv1.RunResult_RUN_RESULT_UNKNOWN:
		return Unmeasured
	case exit.result == karasuv1.RunResult_RUN_RESULT_CANCELLED, slices.Contains(interruptCodes, exit.code):
		return Interrupted
	case exit.result == karasuv1.RunResult_RUN_RESULT_EXCUSED:
		return NotStarted
	}
	return kindOfFailure(exit.code)
}

// kindOfFailure returns what a job says with an exit code other than 0.
func kindOfFailure(code int) EndingKind {
	switch code {
	case exitCannotRun, exitNotFound:
		return NotStarted
	case exitUnavailable:
		return Unavailable
	case exitTimedOut:
		return Stopped
	}
	return Failed
}

// groupOutlastsCommand reports whether the command left work in the background. A daemon that it
// started, such as a shared SSH connection, has a process group of its own and does not count.
func (s *supervisor) groupOutlastsCommand() bool {
	for deadline := time.Now().Add(settleDelay); time.Now().Before(deadline); time.Sleep(pollInterval) {
		if s.tree().group == 0 {
			return false
		}
	}
	return true
}

// cutShort ends the command. If it had just completed its job, the result is kept.
func (s *supervisor) cutShort(kind EndingKind, signal syscall.Signal) Ending {
	end := s.endingNow(kind)
	if !s.endProcesses(signal) {
		end.Kind, end.Note = Unmeasured, "some of its processes could not be ended"
		return end
	}
	// An exit code of 0 alone proves nothing, because many commands return it after a signal.
	stated, _ := statedSeconds(s.trial.path(runtimeFile))
	own := Ending{Kind: kindOf(s.process.ending(false))}
	switch {
	case stated > 0 && own.Kind == Completed:
		end.Kind = Completed
		s.addStatedRuntime(&end)
	case kind == Stopped && own.lackedMachines(s.order.SetsType): // it was cleaning up after a refusal
		end.Kind = own.Kind
	}
	return end
}

// endProcesses ends the command and all that it has started, and reports whether it succeeded. They
// get the signal first, SIGTERM if they outlast the command, and SIGKILL in the end.
//
// A launcher may need a server that it has started, such as SkyPilot's, to give its machines back. Servers
// therefore get no signal until all other processes have ended.
func (s *supervisor) endProcesses(signal syscall.Signal) bool {
	s.tree().withoutServers().signal(signal)
	poll := time.NewTicker(pollInterval)
	defer poll.Stop()
	var settled <-chan time.Time
	exited, killing, sparesServers := s.process.done, false, true
	patience, giveUp := time.After(killDelay), time.After(2*killDelay)
	for {
		select {
		case <-exited:
			exited, settled = nil, time.After(settleDelay)
		case <-settled: // a shell's background processes ignore SIGINT
			s.tree().withoutServers().signal(syscall.SIGTERM)
		case <-patience:
			killing = true
		case again := <-s.signals:
			killing = killing || again == os.Kill
		case <-s.instructions: // a limit no longer matters
		case <-giveUp:
			return false
		case <-poll.C:
			left := s.tree()
			if left.empty() && exited == nil {
				return true
			}
			onlyServersRemain := left.withoutServers().empty()
			if killing {
				s.hasKilled = s.hasKilled || !onlyServersRemain
				left.signal(syscall.SIGKILL)
			} else if onlyServersRemain && sparesServers {
				sparesServers = false
				left.signal(syscall.SIGTERM)
			}
		}
	}
}
