// Package trials runs the trials of a search. The daemon chooses each configuration and decides when
// to stop; this package launches the trials, enforces the user's limits and records the results.
//
// Every step can be repeated after a crash. A trial enters the journal before it is claimed, its
// supervisor stores its result there, and it is marked as settled only once the daemon has the run.
package trials

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/short"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// maxRevisions bounds the attempts to claim a suggestion while others change the search.
const maxRevisions = 10

// progressInterval is the time between two looks at what supervisors have learnt from Slurm.
const progressInterval = 500 * time.Millisecond

// Options configure a [Runner].
type Options struct {
	Daemon  cmdutil.Daemon
	Journal *wrapper.Journal
	// Launch has the launcher, the supervisor and the streams. The runner adds the rest.
	Launch wrapper.Launch
	Limits Limits
	// Short is nil unless the trials are short ones.
	Short *short.Study
	// Excluded are machine types on which no trial is started.
	Excluded []string
	// Note receives progress messages. Recorded is called with the index of each step that a trial adds.
	Note     func(format string, args ...any)
	Recorded func(state *karasuv1.SearchState, step int)
	// Move is called when the first trial of a Slurm job has settled its machine type. It starts the
	// search again if that has another, and returns the launcher to continue with.
	Move func(context.Context, *wrapper.Launcher) (*wrapper.Launcher, error)
}

// End says why a runner started no further trial.
type End string

// The ends. With the first, the search itself advises no further run.
const (
	Concluded   End = "concluded"
	RunLimit    End = "max-runs"
	CostLimit   End = "max-cost"
	Blocked     End = "blocked"
	Refused     End = "refused"
	Interrupted End = "interrupted"
	// Futile studies have a [Result.Futility].
	Futile End = "futile"
)

// Result describes a search after its trials.
type Result struct {
	State *karasuv1.SearchState
	End   End
	// Signal is the one that interrupted the search, if any.
	Signal os.Signal
	// Best is the step of the best configuration that is available, or nil.
	Best *karasuv1.SearchStep
	// Spent covers all trials in the journal, including those of earlier commands.
	Spent Spending
	// Launcher has the machine type that the trials got.
	Launcher *wrapper.Launcher
	// Futility says why the trials of a study do not show how its program scales, or is "".
	Futility string
	// Changed is as in [Runner.Changed].
	Changed *Measured
	// NeedsShortTrials is true if the futility is that a batch script reaches its time limit.
	NeedsShortTrials bool
	// SubmittedJobs are the IDs of the Slurm jobs that came from the nodes of the trials.
	SubmittedJobs []string
}

// Runner runs the trials of one search. It is not safe for concurrent use.
type Runner struct {
	Options
	state *karasuv1.SearchState
	// trials are all that the journal has, and running those whose endings are awaited.
	trials, running []*trial
	ended           chan *trial
	signals         <-chan os.Signal

	// measured is nil until the search has a trial's run.
	measured *Measured

	// signal and failure, once set, prevent further trials.
	signal  os.Signal
	failure error
	// neverStarted is the first trial that did not start before the command had worked, or nil.
	neverStarted error
	// refusals counts the latest trials that did not start.
	refusals int
	// hasRepeatedCrash limits [Runner.repeatCrashes] to one round.
	hasRepeatedCrash bool
	// disruptions counts the latest trials that were [wrapper.Disrupted].
	disruptions int
	// revisions counts the latest claims that returned another configuration than the search had suggested.
	revisions int
}

// New returns a runner for a search, with the trials that its journal already has.
func New(state *karasuv1.SearchState, o Options) (*Runner, error) {
	r := &Runner{Options: o, state: state, ended: make(chan *trial)}
	stored, err := o.Journal.Trials()
	if err != nil {
		return nil, err
	}
	for _, s := range stored {
		t := &trial{Trial: s, inherited: true}
		if err := s.ReadNotes(&t.notes); err != nil {
			return nil, err
		}
		if t.Phase == settled {
			t.ending, _ = s.Wait() // it is only compared with later ones
			r.applySpeed(t)
		}
		r.trials = append(r.trials, t)
	}
	return r, r.readMeasured()
}

// Run runs trials until the search or a limit ends them, and takes over the process's signal handling.
// When it returns, no trial is running, except Slurm jobs after a hangup. The claims of the others are
// released unless the daemon is unreachable.
func (r *Runner) Run(ctx context.Context) (Result, error) {
	r.signals = wrapper.Signals(ctx)
	ctx = context.WithoutCancel(ctx) // an interrupted search still records its runs
	r.resume(ctx)
	end := r.fill(ctx)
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
			r.running = without(r.running, t)
			r.fail(r.settle(ctx, t))
			r.fail(r.reconsiderSkipped(ctx))
			r.fail(r.reconsiderSlow(ctx, t))
			r.fail(r.retryCrowded(ctx))
			r.fail(r.tryOwnSize(ctx))
			r.renewLimits()
			end = r.repeatCrashes(ctx, r.fill(ctx))
		case s := <-r.signals:
			r.forward(s)
		}
	}
	if r.neverStarted != nil && r.signal == nil {
		r.fail(r.neverStarted)
	}
	if safe := r.state.GetSafe(); safe != nil && !r.available(configuration(safe.GetConfiguration())) {
		r.state.Safe = nil
	}
	result := Result{State: r.state, End: end, Signal: r.signal, Best: r.best(), Spent: r.Spent()}
	result.Launcher, result.Futility, result.Changed = r.Launch.Launcher, r.futility(), r.Changed()
	result.NeedsShortTrials, result.SubmittedJobs = r.timeLimitPattern() != "" && r.canBeShort(), r.submittedJobs()
	if r.signal != nil {
		result.End = Interrupted
	}
	atLimit, unavailable := result.Futility != "" || r.endedAtLimit(result.End), r.unavailable()
	r.noteNeverSuggested(unavailable)
	r.fail(r.releaseSkipped(ctx))
	r.removeSnapshot()
	if atLimit {
		r.fail(r.reportLimit(ctx, unavailable))
	}
	return result, r.failure
}

// resume takes over the trials of an earlier command. Those that have ended are settled first,
// because their runs decide the next trial.
func (r *Runner) resume(ctx context.Context) {
	for _, t := range slices.Clone(r.trials) {
		switch {
		case t.Phase == settled:
		case t.Running():
			r.Note("waiting for the trial on %s, which is still running", t.Configuration)
			r.await(t)
		default:
			t.ending, t.unreadable = t.Wait()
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
	launch := r.Launch
	launch.StopAfterSeconds = r.stopAfter(t)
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

// fail keeps the first error. Running trials may finish, because they are paid for.
func (r *Runner) fail(err error) {
	if err != nil && r.failure == nil && len(r.running) > 0 {
		r.Note("after an error, no further trial starts; waiting for those that are running")
	}
	r.failure = cmp.Or(r.failure, err)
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
		isHangup := s == syscall.SIGHUP && earlier == nil && t.OnSlurm()
		if !isHangup {
			t.Signal(s)
		}
		if isHangup || isLogout {
			r.Note("the trial on %s stays with Slurm; to cancel it, use scancel, or repeat the command and press Ctrl-C", t.Configuration)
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

// fill starts trials until all slots are taken, or else returns why it starts no more.
func (r *Runner) fill(ctx context.Context) End {
	// Each pass claims another candidate or counts a revision, so the loop ends.
	for len(r.running) < r.Limits.Parallel && r.failure == nil {
		if end := r.obstacle(); end != "" {
			return end
		}
		r.fail(r.startNext(ctx))
	}
	return ""
}

// obstacle returns why the search's suggestion must not be taken now, or "".
func (r *Runner) obstacle() End {
	next := r.state.GetNext()
	switch {
	case r.interrupted():
		return Interrupted
	case r.concluded(next):
		return Concluded
	case r.begun() >= r.Limits.MinRuns && r.futility() != "":
		return Futile
	case next.GetExhausted():
		return Blocked
	case r.refusals >= maxRefusals:
		return Refused
	case r.begun() >= r.Limits.Runs:
		return RunLimit
	case r.isWorthATrial(suggested(next)) && !r.affordable(r.estimate(next)):
		return CostLimit
	}
	return ""
}

// concluded reports whether a suggestion ends the search.
func (r *Runner) concluded(next *karasuv1.Suggestion) bool {
	return next.GetStop() && (next.GetExhausted() || r.begun() >= r.Limits.MinRuns)
}

// isIdle reports whether no trial is running, and no error prevents another.
func (r *Runner) isIdle() bool { return len(r.running) == 0 && r.failure == nil }

// begun returns the number of trials that have added a run, or are running.
func (r *Runner) begun() int { return r.Spent().Trials + len(r.running) }

// startNext claims the suggestion and starts its trial. An unavailable configuration stays claimed
// without one, which makes the search suggest another.
func (r *Runner) startNext(ctx context.Context) error {
	expected := r.state.GetNext()
	t, err := r.claim(ctx)
	if err != nil || t == nil {
		return err
	}
	r.noteRefusal(t.Configuration)
	if !r.isWorthATrial(t.Configuration) || r.interrupted() {
		return nil
	}
	launch := r.Launch
	launch.Workload, launch.Configuration = r.state.GetSettings().GetWorkload(), wire.FromConfiguration(t.Configuration)
	launch.StopAfterSeconds = r.stopAfter(t)
	if expected.GetRepeat() {
		r.Note("%s", expected.GetReason())
	}
	r.announce(t, launch.StopAfterSeconds)
	if launch.StandIn, err = r.prepareCopy(t); err != nil || r.interrupted() {
		return err
	}
	if err := t.Start(ctx, launch); err != nil {
		return fmt.Errorf("start a trial: %w", err)
	}
	t.launched = true
	r.await(t)
	return nil
}

// claim returns a trial for the suggestion, or nil if the search has changed its mind meanwhile.
func (r *Runner) claim(ctx context.Context) (*trial, error) {
	expected := r.state.GetNext()
	t := &trial{notes: notes{Phase: claimed, Command: r.Launch.Launcher.Words, Configuration: suggested(expected), Estimate: r.estimate(expected)}}
	t.EarlierRuns, t.Fingerprint = len(stepsOn(r.state, t.Configuration)), r.Launch.Launcher.Fingerprint()
	var err error
	if t.Trial, err = r.Journal.Add(t.notes); err != nil {
		return nil, fmt.Errorf("save a trial: %w", err)
	}
	r.trials = append(r.trials, t)
	res, err := r.Daemon.NextConfiguration(ctx, connect.NewRequest(&karasuv1.NextConfigurationRequest{Job: r.job(), Claim: true}))
	if err != nil {
		return nil, err
	}
	got := res.Msg.GetSuggestion()
	if got.GetPrediction() != nil && suggested(got) == t.Configuration && !r.concluded(got) {
		r.revisions = 0
		return t, r.refresh(ctx)
	}
	// A run or a peer's record has arrived. The limits were checked for another trial.
	if got.GetPrediction() != nil {
		err = r.abandon(ctx, suggested(got))
	}
	r.revisions++
	if r.revisions >= maxRevisions && err == nil {
		err = errors.New("the search's suggestion keeps changing; repeat the command when nobody else is reporting to it")
	}
	return nil, cmp.Or(err, r.forget(t), r.refresh(ctx))
}

// reconsiderSkipped releases the sizes that were skipped only because the command had never worked, once it has.
func (r *Runner) reconsiderSkipped(ctx context.Context) error {
	if r.neverStarted == nil || r.Spent().Trials == 0 {
		return nil
	}
	r.neverStarted = nil
	return r.releaseSkipped(ctx)
}

// retryCrowded gives the sizes that Slurm rejected beside other trials another attempt, once those have ended.
func (r *Runner) retryCrowded(ctx context.Context) error {
	isCrowded := func(t *trial) bool { return t.crowded }
	if len(r.running) > 0 || !slices.ContainsFunc(r.trials, isCrowded) {
		return nil
	}
	for _, t := range r.trials {
		if t.crowded {
			t.refused, t.crowded = false, false
		}
	}
	r.Limits.Parallel = 1 // so that the next rejection is about the size
	return r.releaseSkipped(ctx)
}

// releaseSkipped releases the claims for which no trial was started.
func (r *Runner) releaseSkipped(ctx context.Context) error {
	for _, t := range slices.Clone(r.trials) {
		if t.inherited || t.launched {
			continue
		}
		if err := r.refreshAfterFailure(ctx); err != nil {
			return err
		}
		if err := r.release(ctx, t); err != nil {
			return err
		}
		if err := r.forget(t); err != nil {
			return err
		}
	}
	return nil
}

// refreshAfterFailure finds out whether a request that failed has still claimed something.
func (r *Runner) refreshAfterFailure(ctx context.Context) error {
	if r.failure == nil {
		return nil
	}
	return r.refresh(ctx)
}

// release gives up a trial's claim, if the search still has it.
func (r *Runner) release(ctx context.Context, t *trial) error {
	isOwn := func(c *karasuv1.Configuration) bool { return configuration(c) == t.Configuration }
	if !slices.ContainsFunc(r.state.GetClaims(), isOwn) {
		return nil
	}
	return r.abandon(ctx, t.Configuration)
}

func (r *Runner) abandon(ctx context.Context, c model.Configuration) error {
	return r.report(ctx, &karasuv1.ReportRunRequest{Configuration: wire.FromConfiguration(c), Abandon: true})
}

func (r *Runner) report(ctx context.Context, req *karasuv1.ReportRunRequest) error {
	req.Job = r.job()
	res, err := r.Daemon.ReportRun(ctx, connect.NewRequest(req))
	if err != nil {
		return err
	}
	r.state = res.Msg.GetState()
	return nil
}

func (r *Runner) refresh(ctx context.Context) error {
	res, err := r.Daemon.GetSearch(ctx, connect.NewRequest(&karasuv1.GetSearchRequest{Job: r.job()}))
	if err != nil {
		return err
	}
	r.state = res.Msg.GetState()
	return nil
}

func (r *Runner) forget(t *trial) error {
	r.trials = without(r.trials, t)
	return Discard(t.Trial)
}

func (r *Runner) job() string { return r.state.GetSettings().GetWorkload().GetJob() }

func without(trials []*trial, t *trial) []*trial {
	return slices.DeleteFunc(trials, func(other *trial) bool { return other == t })
}
