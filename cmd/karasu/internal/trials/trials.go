// Package trials runs the trials of a search. The daemon chooses each size, its time limit, the end and the result.
// This package launches the trials, reads how they ended, and tells the daemon which sizes cannot be started.
//
// Every step can be repeated after a crash. A trial enters the journal before it is claimed, its
// supervisor stores its result there, and it leaves the journal only once the daemon has that result.
package trials

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// progressInterval is the time between two looks at what supervisors have learnt from Slurm.
const progressInterval = 500 * time.Millisecond

// Options configure a [Runner].
type Options struct {
	Daemon  cmdutil.Daemon
	Journal *wrapper.Journal
	Logbook *wrapper.Logbook
	// SharesDaemon is true if commands with other journals may use the daemon. Claims are then renewed while
	// their trials run. A daemon that starts on demand has no such clients, and should be free to exit.
	SharesDaemon bool
	// Launch has the supervisor and the streams. The runner adds the rest.
	Launch wrapper.Launch
	// CountsCoreHours is true if the user has asked for core hours, which otherwise stand in for Slurm's bill.
	CountsCoreHours bool
	// Note receives progress messages. Recorded is called with the index of each step that a trial adds.
	Note     func(format string, args ...any)
	Recorded func(state *karasuv1.SearchState, step int)
	// IsBrief is true if a person has just read the limits, so that no trial repeats them.
	IsBrief bool
	// Starting receives the description of each trial that is about to start.
	Starting func(description string)
	// Confirm asks the user a question until the context ends. It is nil if nobody can answer.
	Confirm func(ctx context.Context, question string) bool
	// Move is called when the first trial of a Slurm job has settled its machine type. It starts the
	// search again if that has another, and returns the launcher to continue with.
	Move func(context.Context, *wrapper.Launcher) (*wrapper.Launcher, error)
	// Relocate is called when a trial has shown where the command works. It starts the search again if its settings
	// assume otherwise. It then returns the search's machine type, or "" if that has several.
	Relocate func(context.Context, *wrapper.Launcher, *karasuv1.SearchSettings) (machineType string, isReplaced bool, _ error)
}

// End says why a runner started no further trial.
type End string

// The ends. With the first, the search itself advises no further run.
const (
	Concluded     End = "concluded"
	RunLimit      End = "max-runs"
	CostLimit     End = "max-cost"
	CoreHourLimit End = "max-core-hours"
	Blocked       End = "blocked"
	Refused       End = "refused"
	Interrupted   End = "interrupted"
	// Futile studies have a [Result.Futility].
	Futile End = "futile"
)

// IsLimit reports whether the end is named after the flag that would allow more trials.
func (e End) IsLimit() bool { return e == RunLimit || e == CostLimit || e == CoreHourLimit }

// noEnd means that the daemon has not refused a further trial.
const noEnd = karasuv1.TrialsEnd_TRIALS_END_UNSPECIFIED

var ends = map[karasuv1.TrialsEnd]End{
	karasuv1.TrialsEnd_TRIALS_END_CONCLUDED:  Concluded,
	karasuv1.TrialsEnd_TRIALS_END_RUN_LIMIT:  RunLimit,
	karasuv1.TrialsEnd_TRIALS_END_COST_LIMIT: CostLimit,
	karasuv1.TrialsEnd_TRIALS_END_BLOCKED:    Blocked,
	karasuv1.TrialsEnd_TRIALS_END_REFUSED:    Refused,
	karasuv1.TrialsEnd_TRIALS_END_FUTILE:     Futile,
}

// Result describes a search after its trials.
type Result struct {
	State *karasuv1.SearchState
	End   End
	// Signal is the one that interrupted the search, if any.
	Signal os.Signal
	// Best is the step of the best configuration that is available, or nil.
	Best *karasuv1.SearchStep
	// Spent covers all of the search's trials, including those of earlier commands.
	Spent Spending
	// Launcher has the machine type that the trials got.
	Launcher *wrapper.Launcher
	// Futility says why the trials of a study do not show how its program scales, or is "".
	Futility string
	// Changed is as in [Runner.Changed].
	Changed *Measured
	// HasPassedCheck is as in [Runner.HasPassedCheck].
	HasPassedCheck bool
	// Unit is that of [Runner.Unit]. Rates has the cost of an hour on each size, and is nil if that is dollars or core hours.
	Unit  report.CostUnit
	Rates map[string]float64
	// NeedsShortTrials is true if the futility is that a batch script reaches its time limit.
	NeedsShortTrials bool
	// SubmittedJobs are the IDs of the Slurm jobs that came from the nodes of the trials.
	SubmittedJobs []string
	// Lacking are the machine types that this command's trials could not get.
	Lacking []string
	// Killed are the sizes of the trials that were [wrapper.Ending.Killed], including those of earlier commands.
	Killed []string
	// HarmlessLines are the hashes of the errors that the trials have shown to be harmless.
	HarmlessLines []string
	// ClosedOn is the size of the closing run that [Runner.Close] has made, or "".
	ClosedOn string
	// IsOutputIncomplete is true if the job's output is still that of a run which did not complete.
	IsOutputIncomplete bool
	// LastRanOn is the size of the run that has written that output, or nil if there is none.
	LastRanOn *karasuv1.Configuration
}

// Runner runs the trials of one search. It is not safe for concurrent use.
type Runner struct {
	Options
	situation
	// claims has the IDs that [Runner.noteClaims] last returned.
	claims  atomic.Pointer[[]string]
	ended   chan *trial
	signals <-chan os.Signal
	// checkNotice is the last that the user has seen.
	checkNotice string
	// failure, once set, prevents further trials.
	failure error
	// hasRepeatedCrash limits [Runner.repeatCrashes] to one round.
	hasRepeatedCrash bool
	// billing has the rates of the latest terms, and may be nil.
	billing *karasuv1.BillingRates
}

// New returns a runner for a search, with the trials that it already has.
func New(ctx context.Context, state *karasuv1.SearchState, terms Terms, o Options) (*Runner, error) {
	r := &Runner{Options: o, situation: newSituation(state, terms), ended: make(chan *trial)}
	if err := r.load(ctx); err != nil {
		return nil, err
	}
	if err := r.readMeasured(); err != nil {
		return nil, err
	}
	if check := state.GetCheck(); len(r.trials) > 0 {
		r.checkNotice = check.GetNotice() // an earlier command has shown it
	}
	if err := r.refresh(ctx); err != nil {
		return nil, err
	}
	return r, nil
}

// State returns the search as the daemon has last described it.
func (r *Runner) State() *karasuv1.SearchState { return r.state }

// Run runs trials until the search or a limit ends them, and takes over the process's signal handling.
// When it returns, no trial is running, except Slurm jobs after a hangup. The claims of the others are
// released unless the daemon is unreachable.
func (r *Runner) Run(ctx context.Context) (Result, error) {
	r.signals = wrapper.Signals(ctx)
	ctx = context.WithoutCancel(ctx) // an interrupted search still records its runs
	if r.SharesDaemon {
		renewing, stop := context.WithCancel(ctx)
		defer stop()
		go r.Logbook.KeepClaims(renewing, func() []string { return *r.claims.Load() })
	}
	r.noteRefusals()
	r.noteExclusions()
	r.noteWholeMachines()
	r.fail(r.awaitOtherCommands(ctx))
	r.fail(r.resumeClosing(ctx))
	r.resume(ctx)
	end := r.fill(ctx)
	r.awaitAll(func(t *trial) {
		r.fail(r.settle(ctx, t))
		r.retryCrowded()
		end = r.repeatCrashes(ctx, r.fill(ctx))
	})
	return r.finish(ctx, end)
}

// awaitAll forwards signals until no trial is running. It passes each that ends to a function, which may start others.
func (r *Runner) awaitAll(ended func(*trial)) {
	progress := time.NewTicker(progressInterval)
	defer progress.Stop()
	for len(r.running) > 0 {
		select {
		case <-progress.C:
			r.showProgress()
		case t := <-r.ended:
			r.awaitLogout(t)
			if !slices.Contains(r.running, t) { // it was left with Slurm
				continue
			}
			r.running, t.SeenEnded = without(r.running, t), time.Now()
			ended(t)
		case s := <-r.signals:
			r.forward(s)
		}
	}
}

// finish tells the daemon that no further trial starts, and returns the result.
func (r *Runner) finish(ctx context.Context, end karasuv1.TrialsEnd) (Result, error) {
	if hasNeverRun := r.Spent().Trials == 0; hasNeverRun && r.signal == nil && r.doubtsCommand() {
		r.fail(r.neverStarted)
	}
	if first := r.firstOfPair(); first != nil && r.signal == nil {
		r.fail(r.errTooFast(first))
	}
	r.removeSnapshot()
	futile := r.decide().futility
	result := Result{
		State: r.state, End: ends[end], Signal: r.signal, Best: r.review.GetBest(), Spent: r.Spent(),
		Launcher: r.Launcher, Futility: futile.reason + futile.pointer, Changed: r.Changed(), SubmittedJobs: r.submittedJobs(),
		NeedsShortTrials: r.review.GetTimedOut() != nil && r.canBeShort(), HarmlessLines: r.harmlessLines(), HasPassedCheck: r.HasPassedCheck(),
	}
	result.Unit, result.Rates = r.Unit(), r.rates()
	result.Lacking, result.Killed = r.lackingTypes(), r.killedSizes()
	r.describeOutput(ctx, &result)
	if result.End == CostLimit {
		result.End = r.costLimit()
	}
	if r.signal != nil {
		result.End, end = Interrupted, noEnd
	}
	if end != noEnd {
		r.noteOtherClaims()
	}
	request := &karasuv1.EndTrialsRequest{
		Job: r.job(), End: end, Futility: strings.ToValidUTF8(futile.reason, "?"), CommandUnproven: r.doubtsCommand(), Failure: r.storedFailure(),
	}
	res, err := r.Logbook.Director.EndTrials(ctx, connect.NewRequest(request))
	if err == nil && result.End.IsLimit() && report.IsRemeasuring(r.state) {
		err = r.refresh(ctx) // the limit may have ended the check
		result.State, result.Best, result.Changed = r.state, r.review.GetBest(), r.Changed()
	}
	if err == nil {
		r.state.StopReason = res.Msg.GetStopReason() + futile.pointer
		r.state.Problem = "" // it is that of an earlier command
	} else if r.signal == nil { // a logout may have ended the daemon too
		r.fail(err)
	}
	return result, r.failure
}

// resume takes over the trials of an earlier command. Those that have ended are settled first,
// because their runs decide the next trial.
func (r *Runner) resume(ctx context.Context) {
	now := time.Now()
	for _, t := range slices.Clone(r.trials) {
		switch {
		case t.Phase == settled:
		case t.Running():
			r.fail(r.reclaim(ctx, t))
			r.Note("waiting for the trial on %s, which is still running", t.Configuration)
			r.await(t)
		default:
			t.ending, t.unreadable = t.wait()
			t.SeenEnded = now
			r.fail(r.takeOver(ctx, t))
		}
	}
}

// takeOver settles a trial that has no supervisor, unless its job may still be in Slurm's queue.
func (r *Runner) takeOver(ctx context.Context, t *trial) error {
	id := t.UnfollowedJob(t.ending)
	if id == "" {
		return r.settle(ctx, t)
	}
	r.Note("reattaching to Slurm job %s, the trial on %s", id, t.Configuration)
	if err := r.reclaim(ctx, t); err != nil {
		return err
	}
	launch := r.Launch
	launch.StopAfterSeconds = r.review.GetStopAfterSeconds()[t.id()]
	if err := t.Reattach(ctx, launch); err != nil {
		return fmt.Errorf("reattach to Slurm job %s: %w", id, err)
	}
	r.await(t)
	return nil
}

func (r *Runner) showProgress() {
	for _, t := range r.running {
		if news := t.Progress(); news != t.progress && news != "" {
			t.progress = news
			r.Note("%s: %s", t.Configuration, news)
		}
	}
}

func (r *Runner) await(t *trial) {
	r.running = append(r.running, t)
	go func() {
		t.ending, t.unreadable = t.Wait()
		r.ended <- t
	}()
}

func (r *Runner) forward(s os.Signal) {
	earlier := r.signal
	switch {
	// Only Ctrl-C counts twice. Terminals and timeout(1) repeat the other signals by themselves.
	case s == os.Interrupt && r.signal != nil:
		s = os.Kill
	case wrapper.Interrupts(s):
		r.signal = s
	}
	for _, t := range slices.Clone(r.running) {
		// A queue outlasts a login session, whose end may bring SIGTERM just before SIGHUP.
		isLogout := s == syscall.SIGHUP && earlier == syscall.SIGTERM && t.IsBatchJob()
		isHangup := s == syscall.SIGHUP && earlier == nil && t.IsSlurmJob
		if !isHangup {
			t.Signal(s)
		}
		if isHangup || isLogout {
			r.Note("the trial on %s stays with Slurm; to cancel it, use scancel, or %s and press Ctrl-C", t.Configuration, r.Repeat)
			r.running = without(r.running, t)
		}
	}
}

// awaitLogout gives this process a moment to get the signals that have ended a trial's supervisor.
func (r *Runner) awaitLogout(t *trial) {
	if t.UnfollowedJob(t.ending) == "" {
		return
	}
	over := time.After(progressInterval)
	for slices.Contains(r.running, t) {
		select {
		case s := <-r.signals:
			r.forward(s)
		case <-over:
			return
		}
	}
}

// interrupted forwards the signals that are waiting, and reports whether the search must end.
func (r *Runner) interrupted() bool {
	for range len(r.signals) {
		r.forward(<-r.signals)
	}
	return r.signal != nil
}

// isIdle reports whether no trial is running, and no error prevents another.
func (r *Runner) isIdle() bool { return len(r.running) == 0 && r.failure == nil }

// begun returns the number of trials that have added a run, are running or await a second one.
func (r *Runner) begun() int {
	n := r.Spent().Trials + len(r.running)
	if r.firstOfPair() != nil {
		n++
	}
	return n
}

// retryCrowded gives the sizes that Slurm rejected beside other trials another attempt, once those have ended.
func (r *Runner) retryCrowded() {
	if len(r.running) > 0 {
		return
	}
	for _, t := range r.trials {
		if t.crowded {
			t.refused, t.crowded = false, false
			r.Limits.Parallel = 1 // so that the next rejection is about the size
		}
	}
}

func (r *Runner) report(ctx context.Context, req *karasuv1.ReportRunRequest) error {
	req.Job = r.job()
	res, err := r.Daemon.ReportRun(ctx, connect.NewRequest(req))
	if err != nil {
		return err
	}
	r.state = res.Msg.GetState()
	return r.followCheck(ctx)
}

func (r *Runner) job() string { return r.state.GetSettings().GetWorkload().GetJob() }

func without(trials []*trial, t *trial) []*trial {
	return slices.DeleteFunc(trials, func(other *trial) bool { return other == t })
}
