package wrapper

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"syscall"
	"time"

	"github.com/karasu-project/karasu/node/platform/slurm"
)

const (
	// The pause between two queries grows from firstPause by pauseGrowth to maxPause. That makes ten
	// queries in a job's first four minutes, and then one a minute. sbatch --wait makes two a minute.
	firstPause, maxPause = 2 * time.Second, time.Minute
	pauseGrowth          = 1.5
	// outagePatience is how long Slurm may fail to answer, as during maintenance.
	outagePatience = 24 * time.Hour
	// cancelPatience is how long a cancelled job is awaited. Slurm kills it after KillWait, by default 30 seconds.
	cancelPatience = time.Minute
	// logoutWindow is the longest time between the SIGTERM and the SIGHUP with which systemd ends a session.
	logoutWindow = 3 * time.Second
)

// slurmJob is a job that is followed to its end. It is stored as JSON.
type slurmJob struct {
	slurm.Job
	// Nodes and Partitions are where the job must run to count for its configuration. Zero is anywhere.
	Nodes      int
	Partitions []string
	// LoweredMemory is zero unless the job is a trial that asks for less memory than its script.
	LoweredMemory slurm.Memory `json:",omitzero"`
	// Retention is as in [Site].
	Retention time.Duration
	// DoneFile is as in [StandIn], or "".
	DoneFile string `json:",omitempty"`
	// WayOut tells the user how a trial can avoid a long wait in the queue.
	WayOut string `json:",omitempty"`
	// Progress is the latest news of the job, for the user.
	Progress string
}

// follower asks Slurm about a job until that has ended, and cancels it if necessary.
type follower struct {
	job *slurmJob
	// keepsWaiting, unless it is nil, reports whether a job that cannot start is left in the queue.
	keepsWaiting func() bool
	// wayOut returns how the user can avoid a long wait there.
	wayOut func() string
	// runtimePath is the value of $KARASU_RUNTIME_FILE.
	runtimePath string
	// changed is called when the job has got its ID or other progress.
	changed func()
	// outlastsSession is true if a batch job stays in the queue when a logout terminates this process.
	outlastsSession bool
	// submission is nil unless the job is submitted from a session of its own.
	submission   *submission
	signals      signalQueue
	instructions <-chan instruction

	// launcher is the process of sbatch, srun or salloc, or nil if it belongs to another process.
	launcher *process
	// receipts has the ID that sbatch has printed.
	receipts chan string

	status slurm.Status
	// record is set once a job that has run has ended.
	record *slurm.Record
	// checkedReason is the latest pending reason that was compared with the job's limits.
	checkedReason string
	// longWait is the text of [follower.describeLongWait] once it has one.
	longWait     string
	limitSeconds float64
	pause        time.Duration
	// began is when following began, answered when Slurm last answered, and hungUp when SIGHUP last arrived.
	began, answered, hungUp time.Time
	// cancellation is nil until the job is to be cancelled.
	cancellation *cancellation
}

// cancellation is the reason for cancelling a job, and how far that has come.
type cancellation struct {
	kind EndingKind
	note string
	// signal is the one that caused it, or 0.
	signal   syscall.Signal
	sent     bool
	deadline time.Time
}

// start starts the job's command. It returns nil and the reason if that fails.
func (f *follower) start(ctx context.Context, j Job, argv, env []string, attributes *syscall.SysProcAttr) (*process, ending) {
	if f.job.Batch() {
		f.receipts = make(chan string, 1)
		j.Stdout = &receiptWriter{next: lenientWriter{j.Stdout}, ids: f.receipts}
	}
	var refusal ending
	f.launcher, refusal = j.start(ctx, argv, env, attributes)
	return f.launcher, refusal
}

// follow returns once the job has ended, or cannot be followed any further. The launcher may still be running.
func (f *follower) follow(ctx context.Context) Ending {
	start := time.Now()
	f.began, f.answered, f.pause = start, start, firstPause
	var exited <-chan struct{}
	next := time.NewTimer(0)
	defer next.Stop()
	if f.launcher != nil {
		exited = f.launcher.done
		next.Reset(firstPause)
	}
	for {
		select {
		case <-next.C:
			if end, ended := f.look(ctx); ended {
				end.Start, end.JobID, end.Slurm = start, f.job.ID, f.record
				return end
			}
			next.Reset(f.nextPause())
		case id := <-f.receipts:
			f.identify(id)
		case <-exited:
			exited = nil
			if hasSubmitted := f.job.Batch() && f.launcher.ending(false).code == 0; !hasSubmitted {
				f.pause = firstPause
				next.Reset(0)
			}
		case i := <-f.instructions:
			isTighter := i.StopAfterSeconds > 0 && (f.limitSeconds == 0 || i.StopAfterSeconds < f.limitSeconds)
			f.limitSeconds = i.StopAfterSeconds
			if isTighter && f.status.State == slurm.Running {
				next.Reset(0)
			}
		case s := <-f.signals:
			if s == syscall.SIGTERM && f.canLeaveJob() && f.comesWithHangup() {
				return Ending{Kind: Lost, Note: "its supervisor was terminated", Start: start, JobID: f.job.ID}
			}
			if f.handle(s) {
				next.Reset(0)
			}
		}
	}
}

// canLeaveJob reports whether another process could reattach to the job.
func (f *follower) canLeaveJob() bool {
	isIdentified := f.job.Batch() && f.job.ID != ""
	return f.outlastsSession && isIdentified && f.cancellation == nil
}

// comesWithHangup reports whether a SIGTERM that has just arrived belongs to a logout.
func (f *follower) comesWithHangup() bool {
	over := time.After(logoutWindow)
	for time.Since(f.hungUp) > logoutWindow {
		select {
		case <-over:
			return false
		case s := <-f.signals:
			if isRepeat := s == syscall.SIGTERM; !isRepeat && f.handle(s) {
				return false
			}
		}
	}
	return true
}

// handle reports whether a signal cancels the job.
func (f *follower) handle(s os.Signal) (cancels bool) {
	if s == syscall.SIGHUP { // a queue outlasts a login session
		f.hungUp = time.Now()
		return false
	}
	if !Interrupts(s) && s != os.Kill {
		if f.isLaunching() && !f.job.Batch() {
			_ = f.launcher.cmd.Process.Signal(s) // fails only if the command has just ended
		}
		return false
	}
	isRepeated := f.cancellation != nil && f.cancellation.signal != 0 && s == os.Interrupt
	f.cancel(Interrupted, "stopped by a signal")
	f.cancellation.signal, _ = s.(syscall.Signal)
	if s == os.Kill || isRepeated {
		f.cancellation.deadline = time.Now()
	}
	return true
}

// cancel decides to cancel the job. The first reason is kept.
func (f *follower) cancel(kind EndingKind, note string) {
	if f.cancellation == nil {
		f.cancellation, f.pause = &cancellation{kind: kind, note: note, deadline: time.Now().Add(cancelPatience)}, firstPause
	}
}

func (f *follower) isLaunching() bool {
	if f.launcher == nil {
		return false
	}
	select {
	case <-f.launcher.done:
		return false
	default:
		return true
	}
}

func (f *follower) identify(id string) {
	f.job.ID = id
	f.changed()
}

func (f *follower) report(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); text != f.job.Progress {
		f.job.Progress = text
		f.changed()
	}
}

// secondsLeft returns the time until a running job reaches its limit, or +Inf.
func (f *follower) secondsLeft() float64 {
	const rounding = 1 // Slurm counts whole seconds
	if f.status.State != slurm.Running || f.limitSeconds == 0 {
		return math.Inf(1)
	}
	return f.limitSeconds + rounding - f.status.ElapsedSeconds
}

// nextPause returns the time until the next query.
func (f *follower) nextPause() time.Duration {
	pause := f.pause
	f.pause = min(time.Duration(pauseGrowth*float64(pause)), maxPause)
	if f.job.Retention > 0 { // without accounting, the result must be read before the controller forgets it
		pause = min(pause, f.job.Retention/2)
	}
	if left := f.secondsLeft(); left > 0 && left < pause.Seconds() {
		pause = time.Duration(left * float64(time.Second))
	}
	return max(pause, time.Second)
}

// look queries the job once, and acts on the answer.
func (f *follower) look(ctx context.Context) (_ Ending, ended bool) {
	launching := f.isLaunching() // before the query, so that a job that is submitted meanwhile is not missed
	if len(f.receipts) > 0 {
		f.identify(<-f.receipts)
	}
	status, err := f.job.Status(ctx)
	switch {
	case errors.Is(err, slurm.ErrNotSubmitted):
		return f.awaitSubmission(ctx, launching)
	case errors.Is(err, slurm.ErrForgotten):
		return Ending{Kind: Unmeasured, Note: fmt.Sprintf("the runtime of Slurm job %s cannot be read: %v", f.job.ID, err)}, true
	case err != nil:
		return f.awaitAnswer(err)
	}
	f.status, f.answered = status, time.Now()
	f.review(ctx, launching)
	if status.Ended() {
		if status.GotNodes {
			f.record = new(f.job.Record(ctx, status))
		}
		return f.result(), true
	}
	if f.cancellation != nil {
		return f.awaitCancellation(ctx)
	}
	if status.State == slurm.Pending && status.Reason != "" {
		f.report("Slurm job %s is pending: %s%s", f.job.ID, status.Reason, f.describeLongWait(ctx))
	} else if status.State == slurm.Running {
		f.report("Slurm job %s is running", f.job.ID)
	}
	return Ending{}, false
}

// review cancels a job that cannot give a useful result.
func (f *follower) review(ctx context.Context, launching bool) {
	s := f.status
	needsLauncher := !f.job.Batch() && (s.State == slurm.Pending || s.State == slurm.Running)
	givesUp := s.State == slurm.Pending && (f.keepsWaiting == nil || !f.keepsWaiting())
	switch {
	case s.Ended():
	case givesUp && s.CannotStart():
		f.cancel(NotStarted, "Slurm's reason is "+s.Reason)
	case givesUp && f.exceedsLimit(ctx):
		f.cancel(NotStarted, "it alone exceeds the limit behind Slurm's reason, "+s.Reason)
	case needsLauncher && !launching: // it would hold its nodes until its time limit
		f.cancel(Interrupted, "the command ended before its job")
	case f.secondsLeft() <= 0:
		f.cancel(Stopped, "")
	}
}

// exceedsLimit reads a job's limits once for each pending reason.
func (f *follower) exceedsLimit(ctx context.Context) bool {
	if f.status.Reason == f.checkedReason {
		return false
	}
	f.checkedReason = f.status.Reason
	return f.job.ExceedsLimit(ctx, f.status)
}

func (f *follower) isOverdue() bool {
	return f.cancellation != nil && !time.Now().Before(f.cancellation.deadline)
}

// awaitSubmission handles a job that is not in the queue.
func (f *follower) awaitSubmission(ctx context.Context, launching bool) (_ Ending, ended bool) {
	f.answered = time.Now()
	if launching && !f.isOverdue() {
		// sbatch is left to finish, because only its output identifies a job that it has just submitted.
		if f.cancellation != nil && !f.job.Batch() {
			_ = f.launcher.cmd.Process.Signal(syscall.SIGTERM) // fails only if the command has just ended
		}
		return Ending{}, false
	}
	if !f.isOverdue() && f.seekUnconfirmed(ctx) {
		return Ending{}, false
	}
	if f.cancellation != nil {
		return Ending{Kind: Interrupted, Note: f.cancellation.note}, true
	}
	exit := f.launcher.ending(false)
	if exit.code == 0 {
		return Ending{Kind: Unmeasured, Note: "the command succeeded, but the ID of its Slurm job was not found"}, true
	}
	return Ending{Kind: NotStarted, Note: "Slurm rejected it with the message above"}, true
}

// awaitAnswer handles a query that has failed.
func (f *follower) awaitAnswer(err error) (_ Ending, ended bool) {
	if f.isOverdue() || time.Since(f.answered) > outagePatience {
		return Ending{Kind: Lost, Note: err.Error()}, true
	}
	f.report("cannot read the job's state, and will try again: %v", err)
	return Ending{}, false
}

// awaitCancellation cancels a job that has not ended, unless that has been done.
func (f *follower) awaitCancellation(ctx context.Context) (_ Ending, ended bool) {
	c := f.cancellation
	if !c.sent {
		var err error
		if c.sent, err = f.job.Cancel(ctx, f.status); err != nil {
			return f.awaitAnswer(err)
		}
	}
	if f.isOverdue() {
		return f.cancelled(), true
	}
	return Ending{}, false
}
