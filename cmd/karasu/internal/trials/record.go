package trials

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

var outcomes = map[wrapper.EndingKind]model.Outcome{wrapper.Completed: model.OK, wrapper.Failed: model.Failed, wrapper.Stopped: model.Timeout}

// record adds a trial's run to the search, once, however often it is called.
func (r *Runner) record(ctx context.Context, t *trial, logs []*karasuv1.Execution) error {
	if err := cmp.Or(r.noteMeasured(ctx, t), r.countEarlierRuns(t)); err != nil {
		return err
	}
	index, err := r.importLog(ctx, t, logs)
	if err == nil && index < 0 {
		index, err = r.reportRun(ctx, t, logs)
	}
	if err != nil {
		return err
	}
	state := r.state
	step := state.GetSteps()[index]
	run, ranOn := step.GetRun(), configuration(step.GetRun().GetConfiguration())
	r.noteRun()
	t.adoptRun(run)
	t.Cost = r.charge(t, step)
	if t.Outcome == model.OK {
		t.OverheadSeconds = max(t.ending.WallSeconds-run.GetRuntimeSeconds(), 0)
	}
	gotFewer := ranOn.MachineType == t.Configuration.MachineType && ranOn.ScaleOut < t.Configuration.ScaleOut
	if gotFewer {
		t.Granted = ranOn.ScaleOut
	}
	asked := t.Configuration
	if err := r.close(ctx, t); err != nil {
		return err
	}
	r.Recorded(state, index)
	if t.Outcome == model.Timeout {
		if err := r.refresh(ctx); err != nil {
			return err
		}
	}
	switch {
	case t.Outcome == model.Failed && t.IsSlurmJob:
		r.Note("%s%s", t.ending.Note, seeOutput(t))
	case t.Outcome == model.Failed && ranOn == asked && r.hintAtExitCode() != "":
		r.Note("the trial on %s counts as a failure of the job%s", asked, r.hintAtExitCode())
	case t.Outcome == model.Timeout && asked.ScaleOut < int(r.review.GetPostponedBelow()):
		r.Note("sizes below %d may reach the time limit too, so they are skipped for now", r.review.GetPostponedBelow())
	case gotFewer:
		r.Note("the job asked for %s but used only %s, so larger sizes are skipped", asked, ranOn)
	case ranOn != asked:
		return fmt.Errorf("the job was started on %s but ran on %s; remove the settings of its size from the program, or search with --machine-types %s",
			asked, ranOn, ranOn.MachineType)
	}
	return nil
}

// adoptRun notes the run that the daemon has stored for the trial.
func (t *trial) adoptRun(run *karasuv1.Run) {
	t.Outcome = wire.ToOutcome(run.GetOutcome())
	if t.Errors != nil && len(t.Errors.Final) > 0 {
		t.Errors.RunID = run.GetId()
	}
}

// importLog imports the log of a trial with one Spark context, and returns the index of its step or
// -1. Several contexts would each become a run of their own.
func (r *Runner) importLog(ctx context.Context, t *trial, logs []*karasuv1.Execution) (int, error) {
	if len(logs) != 1 {
		return -1, nil
	}
	log, err := wire.ToExecution(logs[0])
	if err != nil {
		return -1, err
	}
	if t.ending.Kind == wrapper.Stopped {
		markStopped(&log, t.ending)
	}
	shape, sized := log.Cluster.Shape()
	// A trial that ended early may not have had all its executors yet, which says nothing about the cluster.
	endedWhileGrowing := log.Outcome != model.OK && log.Cluster.MaxExecutors < t.Configuration.ScaleOut
	if !sized || endedWhileGrowing {
		return -1, nil
	}
	execution, _ := wire.FromExecution(log)
	// The search counts executors, even if the log names the machines that they ran on.
	hints := &karasuv1.ExecutionHints{MachineType: shape.MachineType()}
	res, err := r.Daemon.ImportExecutions(ctx, connect.NewRequest(&karasuv1.ImportExecutionsRequest{Executions: []*karasuv1.Execution{execution}, Hints: hints}))
	if connect.CodeOf(err) == connect.CodeInvalidArgument || connect.CodeOf(err) == connect.CodeResourceExhausted {
		r.Note("the trial's event log was rejected, so only its runtime is recorded: %v", err)
		return -1, nil
	}
	if err != nil {
		return -1, err
	}
	if err := r.refresh(ctx); err != nil {
		return -1, err
	}
	isImported := func(step *karasuv1.SearchStep) bool {
		return slices.ContainsFunc(res.Msg.GetExecutions(), func(x *karasuv1.ImportedExecution) bool { return x.GetOrigin() == step.GetRun().GetOrigin() })
	}
	return slices.IndexFunc(r.state.GetSteps(), isImported), nil
}

// markStopped makes the runtime in the log of a stopped trial a lower bound.
func markStopped(log *model.Execution, end wrapper.Ending) {
	log.Outcome = model.Timeout
	log.InputBytes = 0                                                                                         // it has read only a part, and its time must not be scaled up to the whole
	stopped := end.Start.Add(time.Duration(end.WallSeconds * float64(time.Second))).Truncate(time.Millisecond) // as in logs
	if !stopped.After(log.Start) || !stopped.Before(log.End) {
		return
	}
	log.End = stopped // the rest is Spark's shutdown
	for i := range log.Executors {
		x := &log.Executors[i]
		x.AddedSeconds, x.RemovedSeconds = min(x.AddedSeconds, log.RuntimeSeconds()), min(x.RemovedSeconds, log.RuntimeSeconds())
	}
}

// reportRun reports a trial unless the search has it already, and returns the index of its step.
func (r *Runner) reportRun(ctx context.Context, t *trial, logs []*karasuv1.Execution) (int, error) {
	if len(stepsOn(r.state, t.Configuration)) <= t.EarlierRuns {
		req := &karasuv1.ReportRunRequest{
			Configuration: wire.FromConfiguration(t.Configuration), Outcome: wire.FromOutcome(outcomes[t.ending.Kind]),
			RuntimeSeconds: r.runtimeSeconds(t, logs), Repeat: true, Doubts: wire.FromDoubts(r.doubtsAbout(t)), Timing: karasuv1.Timing(timingOf(t, logs)),
			LackedMemory: t.ending.LackedMemory, Use: wire.FromUse(t.ending.Use(t.Configuration)),
		}
		if err := r.report(ctx, req); err != nil {
			return -1, err
		}
	}
	steps := stepsOn(r.state, t.Configuration)
	if len(steps) == 0 {
		return -1, fmt.Errorf("the search does not list the run on %s that was just reported; see karasu search status", t.Configuration)
	}
	return steps[len(steps)-1], nil
}

// runtimeSeconds returns the runtime of a trial's job, from the best source that it has.
func (r *Runner) runtimeSeconds(t *trial, logs []*karasuv1.Execution) float64 {
	seconds := t.ending.WallSeconds
	switch {
	case t.ending.StatedSeconds > 0:
		seconds = t.ending.StatedSeconds
	case t.ending.Kind == wrapper.Stopped && r.overheadSeconds() < seconds: // it must remain a lower bound
		seconds -= r.overheadSeconds()
	case t.ending.Kind != wrapper.Stopped:
		seconds = cmp.Or(loggedSeconds(logs), seconds)
	}
	return max(seconds, model.MinRuntime.Seconds())
}

// overheadSeconds is the longest time that a command has needed beside its job, such as to start a JVM.
func (r *Runner) overheadSeconds() (longest float64) {
	for _, t := range r.trials {
		longest = max(longest, t.OverheadSeconds)
	}
	return longest
}

// timingOf describes [Runner.runtimeSeconds]. Event logs have a clock of their own.
func timingOf(t *trial, logs []*karasuv1.Execution) model.Timing {
	if t.ending.Timing == model.TimingClockGap && loggedSeconds(logs) > 0 {
		return model.TimingUnstated
	}
	return cmp.Or(t.ending.Timing, model.TimingUnstated)
}

// loggedSeconds returns the total runtime of some Spark contexts.
func loggedSeconds(logs []*karasuv1.Execution) (sum float64) {
	for _, m := range logs {
		if log, err := wire.ToExecution(m); err == nil {
			sum += log.RuntimeSeconds()
		}
	}
	return sum
}
