package wrapper

import (
	"context"
	"io"
	"os"
	"sync/atomic"
	"time"

	"github.com/karasu-project/karasu/node/platform/slurm"
)

const (
	// submitPatience is how long a trial waits for a place in the queue.
	submitPatience = 7 * 24 * time.Hour
	// maxOutages is the number of submissions that may fail to reach the controller. Their pauses add up to five minutes.
	maxOutages = 10
	// slowSubmission is the time after which sbatch may have given up on a controller that still accepts the job.
	slowSubmission = 3 * time.Second
	// slowLooks is the number of answers of that controller that must lack the job, and maxLooks the number of queries.
	slowLooks, maxLooks = 3, 12
)

// submission is one attempt to submit a job.
type submission struct {
	// session is that of sbatch, which submits no other job.
	session int
	begun   time.Time
	// looks counts the queries for a job that sbatch has not confirmed, and answers those that lacked it.
	looks, answers int
}

// seekUnconfirmed looks for a job whose ID sbatch has not printed, and reports whether there may be one.
func (f *follower) seekUnconfirmed(ctx context.Context) bool {
	s := f.submission
	if s == nil || !f.job.Batch() {
		return false
	}
	wasSlow := time.Since(s.begun) >= slowSubmission
	id, err := f.job.SubmittedBy(ctx, s.session, s.begun)
	if id != "" {
		f.identify(id)
		return true
	}
	s.looks++
	if err == nil {
		s.answers++
	}
	return wasSlow && s.answers < slowLooks && s.looks < maxLooks
}

// submitAndFollow submits a trial's job, again and again while the user has too many in the queue or the controller
// does not answer. Neither says anything about the job's size.
func (s *supervisor) submitAndFollow(ctx context.Context, job Job, f *follower) Ending {
	job.Stdout = lenientWriter{job.Stdout}
	stderr, unsubmitted := lenientWriter{job.Stderr}, *f.job
	began, hadJobs, outages := time.Now(), true, 0
	for pause := firstPause; ; pause = min(2*pause, maxPause) {
		rejection := &rejectionWriter{next: stderr, hidesLimit: true}
		job.Stderr, job.Stdin = rejection, fromBeginning(os.Stdin)
		s.unwatch()
		f.submission = &submission{session: os.Getpid(), begun: time.Now()} // a supervisor leads its session
		p, refusal := f.start(ctx, job, s.order.Argv, s.order.Env, ownGroup())
		if p == nil {
			return Ending{Kind: NotStarted, Note: refusal.note, Start: time.Now()}
		}
		s.watch(p)
		end := f.follow(ctx)
		var awaited string
		switch {
		case end.Kind != NotStarted:
			return end
		case rejection.atLimit.Load():
			// The user's last job may have ended since the rejection, so that takes one more attempt.
			hasJobs := f.job.Client.HasJobs(ctx)
			if nothingCanEnd := !hasJobs && !hadJobs; nothingCanEnd || time.Since(began) > submitPatience {
				return Ending{Kind: Unmeasured, Note: "Slurm's limit on submitted jobs is reached; repeat the command later", Start: time.Now()}
			}
			hadJobs, awaited = hasJobs, "a place in the queue, because Slurm limits the number of submitted jobs"
		case rejection.lostController.Load() && end.JobID == "":
			if outages++; outages == maxOutages {
				return Ending{Kind: Unmeasured, Note: "Slurm's controller does not answer; repeat the command later", Start: time.Now()}
			}
			awaited = "Slurm's controller, to submit the job again"
		default:
			return rejection.explain(end)
		}
		*f.job = unsubmitted
		f.report("waiting for %s", awaited)
		if !f.sleep(pause) {
			return Ending{Kind: Interrupted, Note: "stopped by a signal", Start: end.Start}
		}
	}
}

// sleep reports false if a signal ends the wait.
func (f *follower) sleep(pause time.Duration) bool {
	for over := time.After(pause); ; {
		select {
		case <-over:
			return true
		case i := <-f.instructions:
			f.limitSeconds = i.StopAfterSeconds
		case s := <-f.signals:
			if f.handle(s) {
				return false
			}
		}
	}
}

// rejectionWriter passes on the error output of a submission, and notes why Slurm rejects it.
type rejectionWriter struct {
	next io.Writer
	// hidesLimit omits the message about a limit on submitted jobs, for a caller that waits and tries again.
	hidesLimit                               bool
	refused, closed, atLimit, lostController atomic.Bool
	written                                  int
}

// explain adds Slurm's reason to the ending of a job that did not start. A limit on submitted jobs is no refusal of its resources.
func (w *rejectionWriter) explain(end Ending) Ending {
	if end.Kind == NotStarted && !w.atLimit.Load() {
		end.Refused, end.Closed = w.refused.Load(), w.closed.Load()
	}
	return end
}

// concernsAllJobs reports whether the message is one that a job of any size could get.
func (w *rejectionWriter) concernsAllJobs() bool { return w.atLimit.Load() || w.lostController.Load() }

func (w *rejectionWriter) Write(p []byte) (int, error) {
	const maxRejectionBytes = 4096 // later output is that of a job of srun
	if w.written >= maxRejectionBytes {
		return w.next.Write(p)
	}
	w.written += len(p)
	if slurm.RefusedRequest(string(p)) {
		w.refused.Store(true)
	}
	if slurm.ClosedPartition(string(p)) {
		w.closed.Store(true)
	}
	if slurm.AtSubmissionLimit(string(p)) {
		w.atLimit.Store(true)
	}
	if slurm.LostController(string(p)) {
		w.lostController.Store(true)
	}
	if w.hidesLimit && w.atLimit.Load() && w.written < maxRejectionBytes {
		return len(p), nil
	}
	return w.next.Write(p)
}
