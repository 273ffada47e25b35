package wrapper

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/meter"
	"github.com/karasu-project/karasu/node/platform/slurm"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Trial is one run of a search. A supervisor process runs and times it, so its result survives the
// process that started it, and a later one can take over. Its methods are safe for concurrent use.
type Trial struct{ dir string }

// Launch describes how a trial starts.
type Launch struct {
	Launcher      *Launcher
	Workload      *karasuv1.Workload
	Configuration *karasuv1.Configuration
	// StopAfterSeconds is as in [Trial.StopAfter].
	StopAfterSeconds float64
	// Supervisor is a command that calls [Supervise] with one more argument.
	Supervisor []string
	// Stdin is nil, or a regular file that each trial reads from its beginning.
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	// StandIn is nil unless the trial submits one. The launcher must then have a [Launcher.BatchScript].
	StandIn *StandIn
}

// order is what a supervisor runs.
type order struct {
	invocation
	Env      []string
	Detached *bool
	// Waits is as in [Launcher].
	Waits bool
	// SetsType is true if the command has a placeholder for the machine type.
	SetsType bool `json:",omitempty"`
	// MayWorkHere is true if the command is measured.
	MayWorkHere bool `json:",omitempty"`
	// Dir is the folder in which the command runs, or "" for that of the supervisor.
	Dir string `json:",omitempty"`
}

// instruction is a message to a running supervisor. It has a signal, or else a time limit.
type instruction struct {
	Signal           syscall.Signal
	StopAfterSeconds float64
}

func (t *Trial) path(name string) string { return filepath.Join(t.dir, name) }

// ID returns the name that the trial has in its journal, and in $KARASU_TRIAL.
func (t *Trial) ID() string { return filepath.Base(t.dir) }

// SaveNotes replaces the trial's notes atomically.
func (t *Trial) SaveNotes(notes any) error {
	err := writeJSON(t.path(notesFile), notes)
	if isDiskFull(err) {
		return fmt.Errorf("%w; free some space and repeat the command, which keeps the trials that have ended", err)
	}
	return err
}

// ReadNotes decodes the trial's notes.
func (t *Trial) ReadNotes(notes any) error { return readJSON(t.path(notesFile), notes) }

// Start starts the trial's supervisor. It must be called at most once.
func (t *Trial) Start(ctx context.Context, l Launch) error {
	if err := l.Launcher.job.Site.checkRanks(l.Launcher.Words, l.Configuration); err != nil {
		return err
	}
	l.Launcher.readLimitOfMemory(ctx)
	if err := writeJSON(t.path(orderFile), t.order(l)); err != nil {
		return err
	}
	return t.startSupervisor(ctx, l)
}

// Reattach starts another supervisor for a trial that has an [Trial.UnfollowedJob]. It uses only the
// supervisor, the limit and the streams of l.
func (t *Trial) Reattach(ctx context.Context, l Launch) error {
	if err := os.RemoveAll(t.path(controlFile)); err != nil {
		return err
	}
	return t.startSupervisor(ctx, l)
}

func (t *Trial) startSupervisor(ctx context.Context, l Launch) error {
	// The supervisor inherits the lock and the FIFO, so both work from this moment.
	lock, err := openLock(t.dir)
	if err != nil {
		return err
	}
	defer func() { _ = lock.Close() }() // nothing is written to it
	if err := errors.Join(tryLock(lock), makeFIFO(t.path(controlFile))); err != nil {
		return err
	}
	control, err := os.OpenFile(t.path(controlFile), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer func() { _ = control.Close() }() // nothing is written to it
	t.StopAfter(l.StopAfterSeconds)

	arguments := slices.Concat(l.Supervisor[1:], []string{t.dir})
	cmd := exec.CommandContext(context.WithoutCancel(ctx), l.Supervisor[0], arguments...) //nolint:gosec // it is this program
	cmd.Stdin, cmd.Stdout, cmd.Stderr = l.Stdin, l.Stdout, l.Stderr
	cmd.ExtraFiles, cmd.SysProcAttr = []*os.File{lock, control}, ownSession()
	if err := cmd.Start(); err != nil {
		return err
	}
	go func() { _ = cmd.Wait() }() // the result is in the trial's folder
	return nil
}

func (t *Trial) order(l Launch) order {
	w := l.Workload
	run := &karasuv1.BeginRunRequest{Job: w.GetJob(), RunId: t.ID(), Infrastructure: w.GetInfrastructure(), Algorithm: w.GetAlgorithm()}
	o := order{Detached: l.Launcher.job.Detached, Waits: l.Launcher.Waits, SetsType: template(l.Launcher.Words).hasType()}
	o.MayWorkHere = l.Launcher.job.mayWorkHere(l.Launcher.command)
	o.invocation = l.Launcher.build(&karasuv1.FinishRunRequest{Run: run, Configuration: l.Configuration}, t.path(eventsDir))
	o.Env = append(environmentOf(l.Launcher.command, l.Configuration), "KARASU_JOB="+w.GetJob(), "KARASU_TRIAL="+t.ID(),
		runtimeVariable+"="+t.path(runtimeFile), abortVariable+"="+t.path(abortFile))
	if l.StandIn != nil {
		o.submitting(l.StandIn, l.Launcher.job.Getenv)
	}
	return o
}

// StopAfter ends the trial once it has run for so many seconds in all, not counting a wait in Slurm's
// queue; 0 is never. It replaces any earlier limit.
func (t *Trial) StopAfter(seconds float64) { t.instruct(instruction{StopAfterSeconds: seconds}) }

// Signal passes a signal to the trial's processes. Those that outlast a signal that [Interrupts] are
// killed after a delay, which [os.Kill] cuts short.
func (t *Trial) Signal(s os.Signal) {
	if number, ok := s.(syscall.Signal); ok {
		t.instruct(instruction{Signal: number})
	}
}

// Interrupts reports whether a signal ends a trial.
func Interrupts(s os.Signal) bool { return slices.Contains(stopSignals, s) }

// instruct ignores failures, which mean that the supervisor has ended.
func (t *Trial) instruct(i instruction) {
	control, err := os.OpenFile(t.path(controlFile), os.O_WRONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return
	}
	_ = json.NewEncoder(control).Encode(i)
	_ = control.Close()
}

// Running reports whether the trial has a supervisor.
func (t *Trial) Running() bool {
	control, err := os.OpenFile(t.path(controlFile), os.O_WRONLY|syscall.O_NONBLOCK, 0) // this needs a reader
	if err != nil {
		return false
	}
	_ = control.Close() // nothing was written to it
	return true
}

// Wait returns the trial's ending once it has no supervisor.
func (t *Trial) Wait() (Ending, error) {
	end := Ending{Kind: NeverLaunched}
	lock, err := openLock(t.dir)
	if err != nil {
		return end, err
	}
	defer func() { _ = lock.Close() }() // nothing is written to it
	if err := awaitLock(lock); err != nil {
		return end, err
	}
	if err := readJSON(t.path(endingFile), &end); !errors.Is(err, fs.ErrNotExist) {
		return end, err
	}
	return end, nil
}

// Logs returns the event logs of the trial's Spark contexts, the latest first. expected is false
// if the trial writes none, or none that can be read here.
func (t *Trial) Logs(ctx context.Context, end Ending) (logs []*karasuv1.Execution, expected bool) {
	var o order
	if readJSON(t.path(orderFile), &o) != nil || o.LogDir == "" {
		return nil, false
	}
	report := &karasuv1.FinishRunRequest{Run: &karasuv1.BeginRunRequest{RunId: t.ID()}}
	if end.Kind != Completed {
		report.Result = karasuv1.RunResult_RUN_RESULT_FAILED
	}
	since := end.Start.Add(-fileTimeSlack)
	return findLogs(ctx, &karasuv1.PendingRun{Report: report, LogDir: o.LogDir, SearchedUnixMillis: since.UnixMilli()}), true
}

// Remove deletes the trial from its journal.
func (t *Trial) Remove() error {
	// Without notes, a folder that is only partly deleted is not taken for a trial.
	if err := os.RemoveAll(t.path(notesFile)); err != nil {
		return err
	}
	return os.RemoveAll(t.dir)
}

// EndingKind says how a trial ended.
type EndingKind string

// The kinds of ending. Only the first three say anything about the trial's configuration.
const (
	Completed EndingKind = "completed"
	Failed    EndingKind = "failed"
	// Stopped trials reached a time limit: that of [Trial.StopAfter], or the command's own.
	Stopped EndingKind = "stopped"
	// Interrupted trials were ended by a signal, or cancelled in Slurm.
	Interrupted EndingKind = "interrupted"
	// Disrupted means that the scheduler preempted the job, or lost one of its nodes.
	Disrupted EndingKind = "disrupted"
	// NotStarted means that the command could not be run, or could not run its job.
	NotStarted EndingKind = "not started"
	// Unavailable means that the command reported that its machine type cannot be had.
	Unavailable EndingKind = "unavailable"
	// Unmeasured means that the command ended without its job's result.
	Unmeasured EndingKind = "unmeasured"
	// Lost means that the supervisor was killed while the command ran, or could not reach Slurm.
	Lost EndingKind = "lost"
	// NeverLaunched means that no supervisor has tried to run the command.
	NeverLaunched EndingKind = "never launched"
)

func (k EndingKind) isRun() bool { return k == Completed || k == Failed || k == Stopped }

// Ending is the result of a trial's command.
type Ending struct {
	Kind EndingKind
	// Note gives a detail, such as "exit code 3".
	Note  string
	Start time.Time
	// ExitCode is that of a job which has ended by itself, and otherwise 0.
	ExitCode int `json:",omitempty"`
	// WallSeconds is how long the command ran. For a Slurm job, it is the elapsed time if the job added
	// a run, and else 0. StatedSeconds is the runtime that was written to $KARASU_RUNTIME_FILE, or 0.
	WallSeconds, StatedSeconds float64
	// Timing says whether the runtime covers the whole run.
	Timing model.Timing `json:",omitempty"`
	// LeftRunning is true if the command succeeded, but processes of its group went on running.
	LeftRunning bool
	// Terminated is true if the command was interrupted by SIGTERM, and Karasu did not send that. The
	// cause may be a time limit.
	Terminated bool
	// JobID is that of the trial's Slurm job, or "". Confirmed is true if Slurm gave the cause of the
	// ending, so that it is not the job's own exit code.
	JobID     string
	Confirmed bool
	// Refused is true if sbatch said that the job may not have its resources, and Closed if it may not use its partition.
	// MissedStart is true if its --deadline passed in the queue.
	Refused, Closed, MissedStart bool `json:",omitempty"`
	// Killed is true if Karasu had to kill the command, which may then not have given its machines back.
	Killed bool `json:",omitempty"`
	// LackedMemory is true if the confirmed cause is a lack of memory.
	LackedMemory bool `json:",omitempty"`
	// HadLessMemory is true if such a trial had less than its script asks for, because its cores may have no more.
	HadLessMemory bool `json:",omitempty"`
	// FailedStep is true if the script of a Slurm job succeeded, but one of its steps did not.
	FailedStep bool
	// Slurm is the record of a Slurm job that has run, or nil. It is for the methods of [Launcher].
	Slurm *slurm.Record `json:",omitempty"`
	// Local is what the command has consumed on this machine. It is nil if the command is known to work elsewhere.
	Local *meter.Reading `json:",omitempty"`
}

// HeldSeconds returns the time for which a Slurm job held its allocation, even if it added no run.
func (e Ending) HeldSeconds() float64 {
	if e.Slurm == nil {
		return 0
	}
	return cmp.Or(e.Slurm.ElapsedSeconds, e.WallSeconds) // earlier releases stored only the second
}

// OutputFile returns the path of a Slurm job's output, or "".
func (e Ending) OutputFile() string {
	if e.Slurm == nil {
		return ""
	}
	return e.Slurm.OutputFile
}

// OutputFiles returns the paths of a Slurm job's standard output and standard error. Either may be "".
func (e Ending) OutputFiles() []string {
	if e.Slurm == nil {
		return nil
	}
	return []string{e.Slurm.OutputFile, e.Slurm.ErrorFile}
}
