package lives

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/sim/years"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// A search chooses among listedSizes sizes, in at most maxSearchTrials trials.
const listedSizes, maxSearchTrials = 12, 10

// firstDay is a Monday.
var firstDay = time.Date(2026, time.August, 3, 2, 0, 0, 0, time.UTC)

// Tuner is a daemon that accepts bounds.
type Tuner interface {
	years.Daemon
	UpdateTuning(context.Context, *connect.Request[karasuv1.UpdateTuningRequest]) (*connect.Response[karasuv1.UpdateTuningResponse], error)
}

// Daemon can also search, and states its savings.
type Daemon interface {
	Tuner
	GetTuning(context.Context, *connect.Request[karasuv1.GetTuningRequest]) (*connect.Response[karasuv1.GetTuningResponse], error)
	StartSearch(context.Context, *karasuv1.SearchSettings) (*karasuv1.SearchState, error)
	ReportTrial(context.Context, *karasuv1.ReportRunRequest) (*karasuv1.SearchState, error)
}

// Record is a life that has been run. Sizes are indices of [Life.Sizes].
type Record struct {
	*Life
	// Baseline is the user's size, or the result of the search.
	Baseline int
	Choices  []Choice
	// statements are the daemon's status halfway and at the end.
	statements []*karasuv1.TuningStatus
}

// Choice is the answer for one run.
type Choice struct {
	Size                   int
	State, Reason, Verdict string
}

// Live runs a life against a daemon that does not know the job yet.
func Live(ctx context.Context, l *Life, d Daemon) (*Record, error) {
	r := &Record{Life: l, Baseline: l.Own}
	hasResult, err := r.search(ctx, d)
	if err != nil {
		return nil, fmt.Errorf("%s, search: %w", l.Name, err)
	}
	for day := range l.Days {
		if err := r.run(ctx, d, !hasResult); err != nil {
			return nil, err
		}
		if day != len(l.Days)/2 && day != len(l.Days)-1 {
			continue
		}
		status, err := d.GetTuning(ctx, connect.NewRequest(&karasuv1.GetTuningRequest{Job: years.JobName}))
		if err != nil {
			return nil, err
		}
		r.statements = append(r.statements, status.Msg.GetTuning())
	}
	return r, nil
}

// Untuned returns the same life with every run on the baseline.
func (r *Record) Untuned() *Record {
	return &Record{Life: r.Life, Baseline: r.Baseline, Choices: slices.Repeat([]Choice{{Size: r.Baseline}}, len(r.Days))}
}

// With runs the same life with another tuner, from the same baseline.
func (r *Record) With(ctx context.Context, t Tuner) (*Record, error) {
	other := &Record{Life: r.Life, Baseline: r.Baseline}
	for range r.Days {
		if err := other.run(ctx, t, true); err != nil {
			return nil, err
		}
	}
	return other, nil
}

func (l *Life) workload() model.Workload {
	w := model.Workload{Job: years.JobName, Infrastructure: "aws-ec2", Framework: l.Framework, Algorithm: years.Algorithm, InputBytes: l.Days[0].InputBytes}
	if l.program != nil {
		w.Infrastructure = years.LoggedInfrastructure
	}
	return w
}

func (l *Life) bounds() *karasuv1.TuningBounds {
	b := &karasuv1.TuningBounds{MinNodes: uint32(l.Sizes[0].ScaleOut), MaxNodes: uint32(l.Sizes[len(l.Sizes)-1].ScaleOut)}
	for _, c := range l.Sizes {
		if l.variesType() && !slices.Contains(b.GetMachineTypes(), c.MachineType) {
			b.MachineTypes = append(b.MachineTypes, c.MachineType)
		}
	}
	return b
}

func (l *Life) variesType() bool {
	return l.Sizes[0].MachineType != l.Sizes[len(l.Sizes)-1].MachineType
}

func (l *Life) indexOf(c *karasuv1.Configuration) (int, error) {
	i := slices.Index(l.Sizes, model.Configuration{MachineType: c.GetMachineType(), ScaleOut: int(c.GetScaleOut())})
	if i < 0 {
		return 0, fmt.Errorf("%v is not among the job's sizes", c)
	}
	return i, nil
}

// search makes the trials of a life that starts from a search, on the day before its first run.
// A search in doubt has no result, so its job keeps the user's size.
func (r *Record) search(ctx context.Context, d Daemon) (hasResult bool, err error) {
	if !r.Searched {
		return false, nil
	}
	settings := &karasuv1.SearchSettings{
		Workload: wire.FromWorkload(r.workload()), TargetSeconds: r.Days[0].TargetSeconds, Seed: 1, MachineTypes: []string{usualType}, ScaleOutsAssumed: true,
	}
	smallest, largest := float64(r.bounds().GetMinNodes()), float64(r.bounds().GetMaxNodes())
	for k := range listedSizes {
		settings.ScaleOuts = append(settings.ScaleOuts, uint32(math.Round(smallest*math.Pow(largest/smallest, float64(k)/(listedSizes-1)))))
	}
	settings.ScaleOuts = slices.Compact(settings.GetScaleOuts())
	start := firstDay.AddDate(0, 0, -1)
	d.SetClock(start)
	state, err := d.StartSearch(ctx, settings)
	for trial := 0; err == nil && trial < maxSearchTrials && state.GetNext().GetPrediction() != nil && !state.GetNext().GetStop(); trial++ {
		d.SetClock(start.Add(time.Duration(1+trial) * time.Hour))
		state, err = r.tryNext(ctx, d, state.GetNext().GetPrediction().GetConfiguration(), r.Days[len(r.Days)-1-trial].Luck)
	}
	if err != nil || state.GetIncumbent() == nil {
		return false, err
	}
	handover, err := d.BeginRun(ctx, connect.NewRequest(&karasuv1.BeginRunRequest{Job: years.JobName, DryRun: true}))
	if err != nil || !handover.Msg.GetBaselineFromSearch() { // the owner of a job in doubt states its own size
		return false, err
	}
	r.Baseline, err = r.indexOf(state.GetIncumbent().GetConfiguration())
	return true, err
}

func (r *Record) tryNext(ctx context.Context, d Daemon, c *karasuv1.Configuration, luck float64) (*karasuv1.SearchState, error) {
	size, err := r.indexOf(c)
	if err != nil {
		return nil, err
	}
	typical := r.Days[0].Typical[size]
	report := &karasuv1.ReportRunRequest{Job: years.JobName, Configuration: c, RuntimeSeconds: luck * typical.Seconds, Outcome: karasuv1.Outcome_OUTCOME_OK, Repeat: true}
	if typical.Fails {
		report.Outcome = karasuv1.Outcome_OUTCOME_FAILED
	}
	return d.ReportTrial(ctx, report)
}

// run makes the next day's run.
func (r *Record) run(ctx context.Context, t Tuner, statesBaseline bool) (err error) {
	day := len(r.Choices)
	defer func() {
		if err != nil {
			err = fmt.Errorf("%s, run %d: %w", r.Name, day+1, err)
		}
	}()
	d, start := &r.Days[day], firstDay.AddDate(0, 0, day)
	request := &karasuv1.BeginRunRequest{
		Job: years.JobName, RunId: "run-" + strconv.Itoa(day+1), TargetSeconds: d.TargetSeconds, InputBytes: d.InputBytes,
		ScheduledUnixMillis: wire.FromTime(start), VaryMachineType: r.variesType(),
	}
	if w := r.workload(); statesBaseline {
		request.Baseline, request.Infrastructure, request.Framework, request.Algorithm = wire.FromConfiguration(r.Sizes[r.Baseline]), w.Infrastructure, w.Framework, w.Algorithm
	}
	t.SetClock(start)
	answer, err := t.BeginRun(ctx, connect.NewRequest(request))
	if err != nil {
		return err
	}
	if day == 0 && !r.Unbounded {
		if _, err := t.UpdateTuning(ctx, connect.NewRequest(&karasuv1.UpdateTuningRequest{Job: years.JobName, Bounds: r.bounds()})); err != nil {
			return err
		}
	}
	c := answer.Msg.GetConfiguration()
	size, err := r.indexOf(c)
	if err != nil {
		return err
	}
	report := &karasuv1.FinishRunRequest{
		Run: request, Configuration: c, OnBaseline: proto.Equal(c, answer.Msg.GetBaseline()), Result: karasuv1.RunResult_RUN_RESULT_SUCCEEDED,
		RuntimeSeconds: d.length() * d.Typical[size].Seconds, StartUnixMillis: wire.FromTime(start),
	}
	if d.Typical[size].Fails || d.Crashes {
		report.Result = karasuv1.RunResult_RUN_RESULT_FAILED
	}
	if r.program != nil && !d.Crashes {
		work := years.Work{Load: d.work, Code: 1, Slowdown: d.Luck}
		report.Execution, _ = wire.FromExecution(r.program.EventLog(request.GetRunId(), start, work, r.Sizes[size].ScaleOut))
	}
	t.SetClock(start.Add(time.Duration(report.GetRuntimeSeconds() * float64(time.Second))))
	done, err := t.FinishRun(ctx, connect.NewRequest(report))
	if err != nil {
		return err
	}
	r.Choices = append(r.Choices, Choice{size, answer.Msg.GetState(), answer.Msg.GetReason(), done.Msg.GetRun().GetVerdict()})
	return nil
}
