package years

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// JobName is the name of the simulated job.
const JobName = "orders"

// Algorithm is the label of the simulated job.
const Algorithm = "kmeans"

// Daemon is a tuning service whose clock the simulation controls.
type Daemon interface {
	BeginRun(context.Context, *connect.Request[karasuv1.BeginRunRequest]) (*connect.Response[karasuv1.BeginRunResponse], error)
	FinishRun(context.Context, *connect.Request[karasuv1.FinishRunRequest]) (*connect.Response[karasuv1.FinishRunResponse], error)
	SetClock(time.Time)
	// Restart discards all that is not on disk.
	Restart(context.Context) error
	// Upgrade also discards what release 0.3.0 did not store.
	Upgrade(context.Context) error
}

// Outcome is what happened to a run.
type Outcome struct {
	Run
	// Size is what it ran on, and Chosen is true if that was not the user's own.
	Size
	Chosen      bool
	Seconds     float64
	OutOfMemory bool
	// State and Reason are the daemon's answer, and Verdict is its first judgement.
	State, Reason, Verdict string
}

// Failed reports whether the run failed, for any reason.
func (o *Outcome) Failed() bool {
	return o.OutOfMemory || o.Trouble == Crash || o.Trouble == Preemption
}

// Life is a year that has been run.
type Life struct {
	*Year
	Outcomes []Outcome
	// Status is the daemon's after the last report.
	Status *karasuv1.TuningStatus
}

// client follows the documented behaviour of karasu run.
type client struct {
	*Life
	daemon Daemon
	// lastGood is used while the daemon is unreachable, if the user's size is still lastOwn.
	lastGood *karasuv1.Configuration
	lastOwn  Size
	spool    []*karasuv1.FinishRunRequest
}

// Live runs a year against a daemon that does not know the job yet.
func Live(ctx context.Context, y *Year, d Daemon) (*Life, error) {
	c := &client{Life: &Life{Year: y, Outcomes: make([]Outcome, len(y.Runs))}, daemon: d}
	for first := 0; first < len(y.Runs); {
		end := first + 1
		for y.Runs[first].Backfill && y.Runs[end].Backfill {
			end++
		}
		if err := c.runTogether(ctx, first, end); err != nil {
			return nil, fmt.Errorf("seed %d, run %d: %w", y.Seed, first+1, err)
		}
		first = end
	}
	return c.Life, nil
}

// runTogether begins all runs in a range before it reports any.
func (c *client) runTogether(ctx context.Context, first, end int) error {
	var reports []*karasuv1.FinishRunRequest
	for i := first; i < end; i++ {
		report, err := c.begin(ctx, i)
		if err != nil {
			return err
		}
		reports = append(reports, report)
	}
	for k, report := range reports {
		if err := c.finish(ctx, &c.Outcomes[first+k], report); err != nil {
			return err
		}
	}
	return nil
}

func (c *client) begin(ctx context.Context, i int) (*karasuv1.FinishRunRequest, error) {
	o, request := &c.Outcomes[i], c.request(i)
	o.Run = c.Runs[i]
	c.daemon.SetClock(o.Start)
	answer, err := c.ask(ctx, o, request)
	if err != nil {
		return nil, err
	}
	o.State, o.Reason = answer.GetState(), answer.GetReason()
	o.Size, o.Chosen = o.Own, !proto.Equal(answer.GetConfiguration(), answer.GetBaseline())
	if o.Chosen {
		o.Nodes = int(answer.GetConfiguration().GetScaleOut())
	}
	if heap, given := answer.GetMemory()["spark.executor.memory"]; given {
		if o.HeapGiB, err = parseGiB(heap); err != nil {
			return nil, err
		}
	}
	report := &karasuv1.FinishRunRequest{Run: request, Configuration: answer.GetConfiguration(), OnBaseline: !o.Chosen}
	c.execute(o, report)
	return report, nil
}

func (c *client) request(i int) *karasuv1.BeginRunRequest {
	r := c.Runs[i]
	request := &karasuv1.BeginRunRequest{
		Job: JobName, RunId: "run-" + strconv.Itoa(i+1), Baseline: wire.FromConfiguration(c.configuration(r.Own)), TargetSeconds: c.TargetSeconds,
		Infrastructure: c.infrastructure(), Framework: "spark", Algorithm: Algorithm, CanSetMemory: c.Mode.logged(), SizeIsCeiling: c.Mode == Dynamic,
	}
	if c.TellsSchedule {
		request.ScheduledUnixMillis = wire.FromTime(r.Due)
	}
	if c.Mode == Input {
		request.InputBytes = usualInput * r.Load
	}
	return request
}

func (c *client) ask(ctx context.Context, o *Outcome, request *karasuv1.BeginRunRequest) (*karasuv1.BeginRunResponse, error) {
	if o.Trouble == Outage || o.Trouble == FullDisk {
		answer := &karasuv1.BeginRunResponse{State: "offline", Baseline: request.GetBaseline(), Configuration: request.GetBaseline()}
		canRecord := o.Trouble != FullDisk
		// Only the daemon knows which announced inputs a size covers.
		lastGoodApplies := c.lastGood != nil && c.lastOwn == o.Own && c.Mode != Input
		if canRecord && lastGoodApplies {
			answer.Configuration = &karasuv1.Configuration{MachineType: request.GetBaseline().GetMachineType(), ScaleOut: c.lastGood.GetScaleOut()}
		}
		return answer, nil
	}
	for _, report := range c.spool {
		if _, err := c.daemon.FinishRun(ctx, connect.NewRequest(report)); err != nil {
			return nil, err
		}
	}
	c.spool = nil
	answer, err := c.daemon.BeginRun(ctx, connect.NewRequest(request))
	if err != nil {
		return nil, err
	}
	return answer.Msg, nil
}

// execute decides how the run ends, and completes its report.
func (c *client) execute(o *Outcome, report *karasuv1.FinishRunRequest) {
	course := c.course(o.Work, o.Nodes)
	o.OutOfMemory = c.runsOutOfMemory(o.Work, o.Size)
	report.Result = karasuv1.RunResult_RUN_RESULT_SUCCEEDED
	if o.Failed() {
		course, report.Result = course.aborted(), karasuv1.RunResult_RUN_RESULT_FAILED
	}
	if platformExplains := o.Trouble == Preemption && !o.OutOfMemory && !c.Mode.logged(); platformExplains {
		report.Result = karasuv1.RunResult_RUN_RESULT_EXCUSED
	}
	o.Seconds, report.RuntimeSeconds, report.StartUnixMillis = course.seconds, course.seconds+o.waitSeconds(o.Nodes), wire.FromTime(o.Start)
	if o.QueueSeconds > 0 && !c.Mode.logged() {
		report.BilledSeconds = course.seconds
	}
	if c.Mode.logged() {
		report.Execution, _ = wire.FromExecution(c.eventLog(report.GetRun().GetRunId(), o, course))
	}
}

func (c *client) finish(ctx context.Context, o *Outcome, report *karasuv1.FinishRunRequest) error {
	c.daemon.SetClock(o.Start.Add(duration(report.GetRuntimeSeconds())))
	switch o.Trouble {
	case FullDisk:
		return nil
	case LostReport:
		c.lastGood = nil
		return nil
	case Outage:
		c.spool = append(c.spool, report)
		if missedDeadline := report.GetRuntimeSeconds() > c.Status.GetTargetSeconds(); o.Failed() || missedDeadline {
			c.lastGood = nil
		}
		return nil
	case Restart:
		if err := c.daemon.Restart(ctx); err != nil {
			return err
		}
	}
	done, err := c.daemon.FinishRun(ctx, connect.NewRequest(report))
	if err != nil {
		return err
	}
	c.Status, o.Verdict = done.Msg.GetTuning(), done.Msg.GetRun().GetVerdict()
	c.lastGood, c.lastOwn = c.Status.GetLastGood(), o.Own
	if o.Trouble == Upgrade {
		return c.daemon.Upgrade(ctx)
	}
	return nil
}

func (y *Year) infrastructure() string {
	if y.Mode.logged() {
		return LoggedInfrastructure
	}
	return "aws-ec2"
}

func (y *Year) configuration(s Size) model.Configuration {
	if !y.Mode.logged() {
		return model.Configuration{MachineType: "m5.xlarge", ScaleOut: s.Nodes}
	}
	return model.Configuration{MachineType: fmt.Sprintf("exec-%dc-%gg", slotsPerNode, s.HeapGiB+overheadGiB), ScaleOut: s.Nodes}
}

// parseGiB reads a Spark size in m or g.
func parseGiB(text string) (float64, error) {
	var amount int
	var unit rune
	if _, err := fmt.Sscanf(text, "%d%c", &amount, &unit); err != nil {
		return 0, fmt.Errorf("executor memory %q: %w", text, err)
	}
	if unit == 'm' {
		return float64(amount) / 1024, nil
	}
	return float64(amount), nil
}
