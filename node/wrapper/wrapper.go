// Package wrapper runs a job's command on the configuration that the daemon chooses and
// reports the result. A failure of the daemon or of the spool never prevents the command
// from running, and the command is never passed to a shell.
//
// A search runs the same kinds of command as trials: see [Launcher], [Journal] and [Supervise].
package wrapper

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http/httptrace"
	"slices"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform/slurm"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/wire"
)

const (
	// DefaultTimeout is how long a job waits for a connection to the daemon before it starts.
	DefaultTimeout = 1500 * time.Millisecond
	// busyTimeout is how long it then waits for the answer. Hundreds of jobs start at midnight.
	busyTimeout = 20 * time.Second
)

// ErrNoBaseline means that the command has placeholders and no configuration is known.
var ErrNoBaseline = errors.New("no size is known for the command's placeholders; give the current one with --baseline")

// Daemon is the part of the TuneService that the wrapper uses.
type Daemon interface {
	BeginRun(context.Context, *connect.Request[karasuv1.BeginRunRequest]) (*connect.Response[karasuv1.BeginRunResponse], error)
	FinishRun(context.Context, *connect.Request[karasuv1.FinishRunRequest]) (*connect.Response[karasuv1.FinishRunResponse], error)
}

// Job is a command to run under tuning.
type Job struct {
	// Request names the job and its limits. The wrapper adds the run ID and what the command shows.
	Request *karasuv1.BeginRunRequest
	// Command is the program and its arguments.
	Command []string
	// Detached states whether the command returns before the job ends; nil detects it.
	Detached *bool
	// Rerun repeats a run that failed on a tuned configuration, once.
	Rerun bool
	// OwnsProcess is true if the process starts nothing else while the job runs. Only then can a local command be measured.
	OwnsProcess bool
	// FirstAnswer, if set, sizes a job that has never completed. That size remains its baseline.
	FirstAnswer FirstAnswer
	// FindCrash, if set, reads the output of a Slurm job that has succeeded.
	FindCrash CrashFinder
	// Daemon is nil if there is no way to reach one. Timeout bounds the wait for its answer;
	// 0 is [DefaultTimeout], or 20 seconds once it has accepted the connection.
	Daemon  Daemon
	Timeout time.Duration
	// Director, which may be nil, knows the trials of the job's search.
	Director karasuv1connect.TrialServiceClient
	Spool    Spool
	// Site is required for some commands: see [NeedsSite].
	Site Site

	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Getenv         func(string) string
	// Note receives the wrapper's own messages.
	Note func(format string, args ...any)

	// dir is the folder in which the command runs, or "" for the present one.
	dir string
	// inSearch is true if the command runs trials.
	inSearch bool
	// neverCompleted is true if the job runs at its first answer.
	neverCompleted bool
	// baselineFromSearch is as in the daemon's latest answer.
	baselineFromSearch bool
	// unavailable are the machine types that this run cannot get.
	unavailable []string
	// diedOfInterrupt is as in the [ending] of [Job.Run].
	diedOfInterrupt bool
	// simulatedSleep lets a test set the wall clock ahead.
	simulatedSleep time.Duration
}

// attempt is one run of a job, before it starts.
type attempt struct {
	command command
	report  *karasuv1.FinishRunRequest
	answer  *karasuv1.BeginRunResponse
	// online is true if the daemon answered, and connected if it was only too slow.
	online, connected bool
	// failedProbation is true if the job has returned to its own size because of this run.
	failedProbation bool
}

// DryRun returns the environment variables and the command of the next run. It stores nothing.
func (j *Job) DryRun(ctx context.Context) (env, argv []string, err error) {
	j.adoptFirstSize(ctx)
	a, err := j.prepare(ctx, &karasuv1.BeginRunRequest{DryRun: true}, noRetreat)
	if err != nil {
		return nil, nil, err
	}
	return a.environment(), a.command.build(a.report, "").Argv, nil
}

// Run runs the command and returns its exit code, as a shell would. It takes over the
// process's signal handling to forward signals. An error means that nothing was run.
func (j *Job) Run(ctx context.Context) (int, error) {
	j.adoptFirstSize(ctx)
	if err := j.Spool.setFirstSize(j.Request); err != nil {
		j.Note("the first size will be unknown if the daemon is unreachable: %v", err)
	}
	a, err := j.prepare(ctx, &karasuv1.BeginRunRequest{RunId: rand.Text()}, noRetreat)
	if err != nil {
		return 0, err
	}
	signals := catchSignals(ctx)
	ctx = context.WithoutCancel(ctx) // an interrupted job is reported too
	restoreInput := markInput(j.Stdin)
	end := j.execute(ctx, a, signals)
	end = j.repeatIfNeeded(ctx, a, end, signals, restoreInput)
	j.diedOfInterrupt = end.diedOfInterrupt
	return end.code, nil
}

// detaches is as in [command], unless the user has stated it.
func (j *Job) detaches(c command) (detached, certain bool) {
	if j.Detached != nil {
		return *j.Detached, true
	}
	return c.detaches()
}

func (j *Job) trusted() bool { return j.Detached != nil && !*j.Detached }

// prepare completes a request and chooses the configuration.
func (j *Job) prepare(ctx context.Context, r *karasuv1.BeginRunRequest, back retreat) (*attempt, error) {
	proto.Merge(r, j.Request)
	a := &attempt{command: j.parse()}
	given := r.GetBaseline()
	obstacle := a.command.describe(r)
	_, isSlurm := a.command.(*slurmCommand)
	r.SlurmWithoutPlaceholder = new(isSlurm && !hasPlaceholders(j.Command))
	if canChangeType(a.command, r) {
		r.UnavailableMachineTypes = slices.Concat(unreachableTypes(a.command), j.unavailable)
	}
	if given != nil && !proto.Equal(given, r.GetBaseline()) {
		j.Note("--baseline %s is ignored: spark-submit sets executors, and its own settings are the baseline", report.Configuration(given))
	}
	r.OnOwnSize = back == toOwnSize
	question := proto.CloneOf(r)
	question.DryRun = r.GetDryRun() || obstacle != "" // do not begin a trial that cannot be applied
	if c, onSlurm := a.command.(*slurmCommand); onSlurm && obstacle == "" {
		question.Billing = c.billOfRun(ctx, r)
	}
	var err error
	a.answer, err = j.ask(ctx, question)
	if a.online = err == nil; !a.online {
		a.answer, a.connected = j.Spool.lastGood(r), j.Timeout == 0 && connect.CodeOf(err) == connect.CodeDeadlineExceeded
		a.answer.State, a.answer.Reason = "offline", message(err)
		if r.GetOnOwnSize() {
			a.answer.Configuration = ownSizeOffline(r, a.answer)
		}
	}
	proposed := a.answer.GetConfiguration()
	if c, onSlurm := a.command.(*slurmCommand); onSlurm {
		obstacle = c.explainLackOfNodes(a.answer, obstacle)
	}
	if hasNoSize := obstacle == slurm.RunsAsWritten; hasNoSize && a.online && !r.GetDryRun() {
		_, _ = j.ask(ctx, r) // such a job gets no trial, so its run can begin; if this fails, its report enters it
	}
	if obstacle != "" {
		a.answer.Configuration, a.answer.State, a.answer.Memory = a.answer.GetBaseline(), "baseline", nil
		a.answer.Reason = "not tuned, because " + obstacle
	}
	if back == toBaseline && a.answer.GetBaseline() != nil {
		a.answer.Configuration, a.answer.State, a.answer.Reason = a.answer.GetBaseline(), "fallback", "the job did not start on the previous size"
	}
	isTuned := !r.GetOnOwnSize() && a.answer.GetBaseline() != nil && !proto.Equal(a.answer.GetConfiguration(), a.answer.GetBaseline())
	if refusal := refusalOfTuned(a.command, a.answer); refusal != "" && isTuned {
		a.answer.Reason = fmt.Sprintf("%s is not used, because %s", report.Configuration(a.answer.GetConfiguration()), refusal)
		a.answer.Configuration, a.answer.State = a.answer.GetBaseline(), "baseline"
	}
	if j.baselineFromSearch = a.answer.GetBaselineFromSearch(); j.baselineFromSearch && obstacle == "" {
		stated := a.answer.GetBaseline()
		if r.GetOnOwnSize() {
			stated = a.answer.GetConfiguration()
		}
		a.command = j.onBaseline(a.command, stated)
	}
	if s, ok := a.command.(*submit); ok {
		s.adopt(a.answer)
	}
	c := a.answer.GetConfiguration()
	if !proto.Equal(c, proposed) {
		a.answer.Slowdown = nil
	}
	a.report = &karasuv1.FinishRunRequest{Run: r, Configuration: c, OnBaseline: proto.Equal(c, a.answer.GetBaseline())}
	if c == nil && hasPlaceholders(j.Command) {
		if err != nil {
			return nil, fmt.Errorf("the job was not started: %w (%s)", ErrNoBaseline, message(err))
		}
		return nil, ErrNoBaseline
	}
	if err := j.Site.checkRanks(j.Command, c); err != nil {
		return nil, err
	}
	j.Note("%s on %s (%s): %s", r.GetJob(), report.TunedConfiguration(c), a.answer.GetState(), a.answer.GetReason())
	j.noteLimit(a.command, c)
	j.extendLimit(ctx, a)
	j.noteRanksOnGPUs(a.command, c)
	j.noteRanksAsNodes(a.command, c)
	explains := r.GetDryRun() && obstacle == "" // a real run leaves this to karasu tune status
	if e := a.answer.GetPeers(); e != nil && explains {
		j.Note("%s", e.GetText())
	}
	if b := a.answer.GetBacktest(); b != nil && explains {
		j.Note("backtest: %s", b.GetText())
	}
	if r.GetSizeUnconfirmed() && !a.report.GetOnBaseline() {
		prefix := "env KARASU_NODES=" + nodesPlaceholder
		if r.GetVaryMachineType() {
			prefix += " KARASU_MACHINE_TYPE=" + typePlaceholder
		}
		j.Note("savings are not counted until a log confirms the size; if the command applies it, prefix it with: %s", prefix)
	}
	return a, nil
}

// onBaseline returns a command that states a baseline, as if the user had written it. A command with
// placeholders gets every size anyway.
func (j *Job) onBaseline(c command, baseline *karasuv1.Configuration) command {
	s, isSpark := c.(*submit)
	if !isSpark {
		return c
	}
	launcher := Launcher{command: s}
	if shape, sized := s.cluster.Shape(); sized && s.statesShape() {
		launcher.Own.MachineType = shape.MachineType()
	}
	stated := *j
	stated.Command = launcher.Command(baseline)
	return stated.parse()
}

func (j *Job) ask(ctx context.Context, r *karasuv1.BeginRunRequest) (*karasuv1.BeginRunResponse, error) {
	if j.Daemon == nil {
		return nil, errors.New("no connection to the daemon")
	}
	timeout := cmp.Or(j.Timeout, DefaultTimeout)
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(j.Timeout, busyTimeout))
	defer cancel()
	if j.Timeout == 0 {
		var stop func()
		ctx, stop = connectWithin(ctx, timeout)
		defer stop()
	}
	if !r.GetDryRun() {
		early, cancel := context.WithTimeout(ctx, timeout/3)
		defer cancel()
		j.flush(early)
	}
	// Asking begins the run, so first make sure that there will be something to run.
	if r.GetBaseline() == nil && hasPlaceholders(j.Command) && j.Spool.lastGood(r).GetBaseline() == nil {
		probe := proto.CloneOf(r)
		probe.DryRun = true
		if answer, err := j.begin(ctx, probe); answer.GetConfiguration() == nil {
			return answer, err
		}
	}
	return j.begin(ctx, r)
}

// connectWithin cancels a request unless it has a connection within a time. The time is counted
// in ticks, so that little of it passes while a loaded machine does not run the process.
func connectWithin(ctx context.Context, limit time.Duration) (_ context.Context, stop func()) {
	const ticks = 30
	var connected atomic.Bool
	ctx, cancel := context.WithCancel(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GotConn: func(httptrace.GotConnInfo) { connected.Store(true) }, TLSHandshakeStart: func() { connected.Store(true) },
	}))
	go func() {
		for range ticks {
			if time.Sleep(limit / ticks); connected.Load() || ctx.Err() != nil {
				return
			}
		}
		cancel()
	}()
	return ctx, cancel
}

func (j *Job) begin(ctx context.Context, r *karasuv1.BeginRunRequest) (*karasuv1.BeginRunResponse, error) {
	res, err := j.Daemon.BeginRun(ctx, connect.NewRequest(r))
	if err != nil {
		return nil, err
	}
	return res.Msg, checkAnswer(res.Msg)
}

// checkAnswer validates what is about to become part of a command line.
func checkAnswer(a *karasuv1.BeginRunResponse) error {
	for key, value := range a.GetMemory() {
		if !memorySetting.MatchString(key + "=" + value) {
			return fmt.Errorf("the daemon's answer has an unexpected setting %q", model.Clip(key))
		}
	}
	if a.GetConfiguration() == nil && a.GetBaseline() == nil {
		return nil
	}
	_, err := wire.ToConfiguration(a.GetConfiguration())
	if err == nil && a.GetBaseline() != nil {
		_, err = wire.ToConfiguration(a.GetBaseline())
	}
	return err
}

// flush sends earlier runs' reports. Only a rejection is worth a message: the rest is retried.
func (j *Job) flush(ctx context.Context) {
	if _, err := j.Spool.Flush(ctx, j.Daemon); errors.Is(err, errRejected) {
		j.Note("%v", err)
	}
}

func (a *attempt) environment() []string {
	env := []string{"KARASU_JOB=" + a.report.GetRun().GetJob()}
	if c := a.report.GetConfiguration(); c != nil {
		env = append(env, environmentOf(a.command, c)...)
	}
	return env
}

// preRecord stores what gets reported if the wrapper is killed, and returns the command to run.
// The entry can be used even after an error.
func (j *Job) preRecord(a *attempt) (_ *entry, _ invocation, err error) {
	r, start := a.report, time.Now()
	r.Result, r.Note, r.StartUnixMillis = karasuv1.RunResult_RUN_RESULT_UNKNOWN, "karasu run was killed", wire.FromTime(start)
	r.Killed = true
	e, err := j.Spool.create(r)
	r.Killed = false
	if baseline := a.answer.GetBaseline(); err == nil && !r.GetOnBaseline() {
		// If the wrapper is killed while the daemon is down, the next run must not repeat the size.
		if err = j.setLastGood(r.GetRun(), baseline, baseline, 0); err == nil && a.answer.GetState() == "pinned" {
			err = j.Spool.setPin(r.GetRun().GetJob(), baseline, r.GetConfiguration())
		}
	}
	if err != nil && a.usesLastGood() {
		r.Configuration, r.OnBaseline = a.answer.GetBaseline(), true
		j.Note("using your own settings, %s, because a failure on another size could not be recorded", report.TunedConfiguration(r.GetConfiguration()))
	}
	call := a.command.build(r, e.eventDir())
	e.LogDir, e.SearchedUnixMillis = call.LogDir, start.Add(-fileTimeSlack).UnixMilli()
	if err == nil {
		err = e.save()
	}
	return e, call, err
}

// usesLastGood reports whether the run has a tuned size from the spool. A pin is the user's own choice.
func (a *attempt) usesLastGood() bool {
	pinned := proto.Equal(a.answer.GetLastGood(), a.answer.GetBaseline())
	return !a.online && !a.report.GetOnBaseline() && !pinned && !a.report.GetRun().GetOnOwnSize()
}

func (j *Job) execute(ctx context.Context, a *attempt, signals signalQueue) ending {
	e, call, err := j.preRecord(a)
	defer e.release()
	if err != nil {
		j.Note("the result will be lost if the daemon is unreachable: %v", err)
	}
	r, start := a.report, time.Now()
	runtimeEntry := runtimeVariable + "=" + e.runtimePath()
	env := append(a.environment(), runtimeEntry)
	var end ending
	if call.Slurm != nil {
		end = j.launchOnSlurm(ctx, a, call, env, e.runtimePath(), signals)
	} else {
		end = j.launch(ctx, call.Argv, env, signals, j.meterFor(a.command, runtimeEntry))
	}
	r.Result, r.Note = end.result, end.note
	j.recordTime(e, end, j.since(start))
	detached, certain := j.detaches(a.command)
	r.MayBeDetached = !certain
	switch {
	case end.result != karasuv1.RunResult_RUN_RESULT_SUCCEEDED:
	case detached:
		r.Result, r.Note = karasuv1.RunResult_RUN_RESULT_UNKNOWN, "the command does not return the job's result"
	case call.HidesSlurm && r.GetBilledSeconds() == 0 && !j.trusted():
		r.Result, r.Note = karasuv1.RunResult_RUN_RESULT_UNKNOWN, model.Doubt{Reason: model.DoubtQueueInRuntime}.String()
	}
	j.addDigests(a, end)
	j.addUsage(ctx, a, end)
	addUse(r, end)
	j.excuseRefusal(ctx, e, end)
	j.excuseShortage(r, end)
	j.finish(ctx, a, e, signals)
	return end
}

// recordTime adds the runtime to a run's report. A stated one is preferred to the clocks.
func (j *Job) recordTime(e *entry, end ending, took elapsed) {
	r, timing, longestSeconds := e.GetReport(), model.TimingMeasured, 0.0
	if end.onSlurm != nil {
		r.RuntimeSeconds, timing, longestSeconds = end.onSlurm.WallSeconds, end.onSlurm.Timing, end.onSlurm.WallSeconds
		r.ExcludesQueue = true
		r.TimedOut = end.onSlurm.Kind == Stopped
		r.NotStarted = end.wasRefused()
	} else if end.started {
		r.RuntimeSeconds, timing, longestSeconds = took.seconds(), took.timing(), took.longestSeconds()
	}
	var err error
	if r.BilledSeconds, err = e.billedSeconds(longestSeconds); err != nil {
		j.Note("the wall time is priced instead: %v", err)
	}
	if end.onSlurm != nil || timing == model.TimingClockGap { // Slurm counts only whole seconds, and the clock may have stopped
		r.RuntimeSeconds = max(r.GetRuntimeSeconds(), r.GetBilledSeconds())
	}
	if timing == model.TimingClockGap && r.GetBilledSeconds() > 0 {
		timing = model.TimingMeasured
	}
	r.Timing = karasuv1.Timing(timing)
	if why := whyPartial(timing); why != "" {
		j.Note("the run's time does not count as a measurement, because %s", why)
	}
}

// message returns an error's text without its RPC code.
func message(err error) string {
	if remote, ok := err.(*connect.Error); ok { //nolint:errorlint // a wrapping error has its own text
		if remote.Code() == connect.CodeDeadlineExceeded || remote.Code() == connect.CodeCanceled {
			return "the request to the daemon timed out"
		}
		return remote.Message()
	}
	return err.Error()
}
