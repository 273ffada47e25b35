package tuning

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/advice"
	"github.com/karasu-project/karasu/node/platform"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/harm"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/wire"
)

const (
	maxRunID    = 128
	maxNote     = 200
	maxBudget   = 1e9
	maxContexts = 64
	maxDigest   = 64
)

func invalid(field, format string, args ...any) error {
	return &model.FieldError{Field: field, Problem: fmt.Sprintf(format, args...)}
}

// checkBegin validates a request and returns its workload, with stand-ins for missing labels.
func checkBegin(r *karasuv1.BeginRunRequest) (model.Workload, error) {
	w := model.Workload{
		Job: r.GetJob(), InputBytes: r.GetInputBytes(),
		Infrastructure: cmp.Or(r.GetInfrastructure(), "x"), Framework: cmp.Or(r.GetFramework(), "x"), Algorithm: cmp.Or(r.GetAlgorithm(), "x"),
	}.Normalize()
	switch usd, runs := r.GetBudgetUsd(), r.GetBudgetRuns(); {
	case w.Job == "":
		return w, invalid("job", "is missing")
	case r.GetRunId() == "" && !r.GetDryRun(), len(r.GetRunId()) > maxRunID:
		return w, invalid("run_id", "must have 1 to %d bytes", maxRunID)
	case len(r.GetGlueJob()) > model.MaxName:
		return w, invalid("glue_job", "must have at most %d bytes", model.MaxName)
	case !(usd >= 0 && runs >= 0 && usd+runs <= maxBudget), usd > 0 && runs > 0:
		return w, invalid("budget", "must be a positive number, either of USD or of runs")
	}
	isInvalidName := func(name string) bool { return model.ValidateMachineType(name) != nil }
	if nodes := r.GetGpuNodes(); len(nodes) > maxGPUNodes || slices.ContainsFunc(nodes, isInvalidName) {
		return w, invalid("gpu_nodes", "must be at most %d machine types", maxGPUNodes)
	}
	if err := checkUnavailable(r.GetUnavailableMachineTypes()); err != nil {
		return w, err
	}
	if size := r.GetFirstSize(); size != nil {
		if _, err := wire.ToConfiguration(size); err != nil {
			return w, err
		}
	}
	_, err := wire.ToTime("scheduled time", r.GetScheduledUnixMillis())
	return w, cmp.Or(err, w.Validate(), checkSeconds("target", r.GetTargetSeconds()), checkLimit(r.GetLimitSeconds()),
		checkPossibleSizes(r.GetPossibleSizes()), platform.ValidatePricing(r.GetPricing()), jobs.CheckRates("billing", r.GetBilling().GetRates()))
}

// checkSeconds validates a duration for which 0 means none.
func checkSeconds(field string, seconds float64) error {
	if seconds == 0 {
		return nil
	}
	return model.ValidateSeconds(field, seconds)
}

// BeginRun implements the TuneService.
func (s *Service) BeginRun(ctx context.Context, req *connect.Request[karasuv1.BeginRunRequest]) (*connect.Response[karasuv1.BeginRunResponse], error) {
	r := req.Msg
	w, err := checkBegin(r)
	if err != nil {
		return nil, err
	}
	unlock, err := s.locks.Lock(ctx, w.Job)
	if err != nil {
		return nil, err
	}
	defer unlock()
	l, err := s.open(ctx, w.Job)
	if err != nil {
		return nil, err
	}
	r, t := l.withObservation(l.withGPUNode(r)), l.status
	answer := func(c *karasuv1.Configuration, state, reason string) *karasuv1.BeginRunResponse {
		return &karasuv1.BeginRunResponse{
			Configuration: c, State: state, Reason: reason, LastGood: cmp.Or(t.GetPin(), t.GetLastGood()), Baseline: t.GetBaseline(), TargetSeconds: t.GetTargetSeconds(),
			LimitSeconds: l.state.GetSettings().GetLimitSeconds(), FirstSize: l.state.GetSettings().GetFirstSize(),
			BaselineFromSearch: l.needsApplying(),
		}
	}
	respond := func(out *karasuv1.BeginRunResponse) *connect.Response[karasuv1.BeginRunResponse] {
		if l.keepsObserving(r) {
			out.Configuration, out.Baseline, out.LastGood, out.BaselineFromSearch = nil, nil, nil, false
		}
		s.markOutdatedBaseline(ctx, w.Job, out)
		return connect.NewResponse(out)
	}
	if e := l.find(r.GetRunId()); e != nil {
		if v := harm.Verdict(e.GetVerdict()); v.Harmful() || v == harm.Excused {
			return respond(answer(t.GetBaseline(), string(search.TuningFallback), "the run with this ID did not succeed")), nil
		}
		out := answer(e.GetConfiguration(), e.GetState(), "the run has already begun")
		out.Memory = e.GetMemory()
		return respond(out), nil
	}
	pin := t.GetPin()
	if err := l.configure(ctx, r); err != nil {
		return nil, err
	}
	v, err := l.review(ctx, r.GetNoTrial())
	if err != nil {
		return nil, err
	}
	due := dueTime(r, s.advisor.Now())
	j := v.assessRun(due, r.GetInputBytes())
	d := l.decideAt(v, j, due)
	out := answer(nil, string(d.State), d.Reason)
	if out.RuntimeSeconds = d.Prediction.RuntimeSeconds; t.GetBaseline() != nil {
		out.Configuration, out.Memory = wire.FromConfiguration(d.Configuration), advice.Memory(d)
	}
	switch {
	case pin != nil && t.GetPin() == nil:
		out.Reason += "; the pin has ended, because the job's own size changed"
	case j.History.Class.AtPeak() && (d.State == search.TuningTrial || d.State == search.TuningSettled):
		out.Reason = fmt.Sprintf("sized for the peaks %s; %s", v.calendar.Peaks(), d.Reason)
	}
	if l.state.GetBaselineFromSearch() && !l.measured(nil) && d.Configuration == v.all.Baseline {
		out.Reason = string(l.origin(ctx)) + "; " + out.Reason
	}
	if l.remark != "" {
		out.Reason = l.remark + "; " + out.GetReason()
	}
	if d.State == search.TuningTrial {
		out.Backtest = advice.Backtest(j, policy.Choice(d.Configuration))
	}
	out.Peers = advice.PeersInDecision(j, v.guard, d)
	if err := l.avoidShortage(ctx, r, out); err != nil {
		return nil, err
	}
	if r.GetOnOwnSize() {
		l.giveOwnSize(out)
	}
	l.addSlowdown(out, j)
	if !r.GetDryRun() {
		e := l.enter(r, s.advisor.Now())
		e.Peers = out.GetPeers()
		l.assign(e, out.GetConfiguration(), out.GetState())
		v.expect(e, j, due, cmp.Or(jobs.Configuration(out.GetConfiguration()), d.Configuration))
		e.Memory = out.GetMemory()
		l.publishAfterBegin(v)
		if err := l.save(ctx); err != nil {
			return nil, err
		}
	}
	return respond(out), nil
}

// dueTime returns when the run of a valid request was scheduled, or else its start.
func dueTime(r *karasuv1.BeginRunRequest, start time.Time) time.Time {
	scheduled, _ := wire.ToTime("scheduled time", r.GetScheduledUnixMillis())
	return cmp.Or(scheduled, start)
}

// checkFinish validates a request and returns its job and its start, which may be zero.
func checkFinish(r *karasuv1.FinishRunRequest) (job string, start time.Time, err error) {
	w, err := checkBegin(r.GetRun())
	switch {
	case err != nil:
		return "", start, err
	case r.GetRun().GetDryRun():
		return "", start, invalid("run", "is a dry run, which has no result")
	case r.GetResult() <= running || r.GetResult() > cancelled:
		return "", start, invalid("result", "is missing or unknown")
	case r.GetShortage() != gotMachines && r.GetResult() != excused:
		return "", start, invalid("shortage", "needs the result RUN_RESULT_EXCUSED")
	case proto.Size(r.GetUsage()) > maxNote:
		return "", start, invalid("usage", "must have at most %d bytes", maxNote)
	case max(len(r.GetScriptDigest()), len(r.GetCrashDigest())) > maxDigest:
		return "", start, invalid("digest", "must have at most %d bytes", maxDigest)
	}
	start, err = wire.ToTime("start", r.GetStartUnixMillis())
	w.InputBytes = r.GetInputBytes()
	run := model.Run{
		Workload: w, Configuration: model.Configuration{MachineType: "x", ScaleOut: 1},
		RuntimeSeconds: r.GetRuntimeSeconds(), Start: start, Outcome: model.Failed, Use: wire.ToUse(r.GetUse()),
	}
	if r.GetResult() == succeeded {
		run.Outcome = model.OK
	}
	run.Timing = model.Timing(r.GetTiming())
	return w.Job, start, cmp.Or(err, run.Validate(), checkSeconds("billed time", r.GetBilledSeconds()), checkDPUSeconds(r.GetDpuSeconds()),
		checkBillingRate(r.GetBillingRate()), checkLimit(r.GetLimitSeconds()))
}

// FinishRun implements the TuneService.
func (s *Service) FinishRun(ctx context.Context, req *connect.Request[karasuv1.FinishRunRequest]) (*connect.Response[karasuv1.FinishRunResponse], error) {
	r := req.Msg
	job, start, err := checkFinish(r)
	if err != nil {
		return nil, err
	}
	unlock, err := s.locks.Lock(ctx, job)
	if err != nil {
		return nil, err
	}
	defer unlock()
	logs, err := s.importLogs(ctx, job, r)
	if err != nil {
		return nil, err
	}
	l, err := s.open(ctx, job)
	if err != nil {
		return nil, err
	}
	r = l.reportWithGPUNode(r)
	e := l.find(r.GetRun().GetRunId())
	if e == nil {
		if e, err = l.enterLate(ctx, r, cmp.Or(start, s.advisor.Now().Add(-duration(r.GetRuntimeSeconds())))); err != nil {
			return nil, err
		}
	}
	// The platform's outcome outranks the log's.
	overrules := e.GetResultFromLog() && r.GetResult() != unknown && !l.onlySubmitted(e, r)
	repeatsResult := e.GetResult() == r.GetResult() && !e.GetOverdue()
	duplicate := !overrules && (!unresolved(e) || repeatsResult)
	if !duplicate {
		if err := l.record(e, r); err != nil {
			return nil, err
		}
		l.recordRates(e, r)
		l.recordShortage(e, r)
		l.forgetRejections(e, r)
	}
	if err := l.link(ctx, e, logs...); err != nil {
		return nil, err
	}
	if err := l.update(ctx); err != nil {
		return nil, err
	}
	status := s.jobs.Summary(job).GetStatus()
	if l.keepsObserving(r.GetRun()) {
		status = proto.CloneOf(status)
		status.Baseline, status.LastGood, status.Pin = nil, nil, nil
	}
	better, _ := s.betterSize(ctx, job, e) // the run is stored, so an error must not make its client report it again
	return connect.NewResponse(&karasuv1.FinishRunResponse{Tuning: status, Duplicate: duplicate, Run: e, BetterSize: better}), nil
}

// importLogs stores a report's logs and returns the IDs of their runs.
func (s *Service) importLogs(ctx context.Context, job string, r *karasuv1.FinishRunRequest) (ids []string, err error) {
	if r.GetExecution() == nil {
		return nil, nil
	}
	if len(r.GetOtherExecutions()) >= maxContexts {
		return nil, invalid("other_executions", "exceed the limit of %d", maxContexts-1)
	}
	var logs []model.Execution
	for _, m := range append([]*karasuv1.Execution{r.GetExecution()}, r.GetOtherExecutions()...) {
		x, err := wire.ToExecution(m)
		if err != nil {
			return nil, err
		}
		if model.NormalizeName(x.Properties[naming.PropertyJob]) != job || x.Properties[naming.PropertyRun] != r.GetRun().GetRunId() {
			return nil, invalid("execution", "is the log of another run")
		}
		logs, ids = append(logs, x), append(ids, model.OriginID(x.Origin))
	}
	_, err = s.importer.ImportExecutions(ctx, logs, naming.Hints{})
	return ids, err
}

// enterLate adds a run that began without the daemon. Its settings apply only if no later
// run has given newer ones.
func (l *ledger) enterLate(ctx context.Context, report *karasuv1.FinishRunRequest, start time.Time) (*karasuv1.TunedRun, error) {
	r := report.GetRun()
	if !slices.ContainsFunc(l.status.GetHistory(), func(e *karasuv1.TunedRun) bool { return jobs.Start(e).After(start) }) {
		if err := l.configure(ctx, l.withObservation(r)); err != nil {
			return nil, err
		}
	}
	used, err := l.spelled(report.GetConfiguration())
	if err != nil {
		return nil, err
	}
	// The report's logs are imported already, but must not inform what the run is judged against.
	earlier := slices.DeleteFunc(l.comparableRuns(), func(stored model.Run) bool { return !stored.Start.Before(start) })
	v, err := l.viewOf(ctx, earlier)
	if err != nil {
		return nil, err
	}
	e, due := l.enter(r, start), dueTime(r, start)
	l.assign(e, l.status.GetBaseline(), stateOffline)
	v.expect(e, v.assessRun(due, r.GetInputBytes()), due, jobs.Configuration(cmp.Or(used, l.status.GetBaseline())))
	if r.GetBaseline() != nil && !proto.Equal(r.GetBaseline(), l.state.GetSettings().GetBaseline()) {
		e.Generation--
		e.Configuration, err = l.spelled(r.GetBaseline())
	}
	return e, err
}

func (l *ledger) record(e *karasuv1.TunedRun, r *karasuv1.FinishRunRequest) error {
	used, err := l.spelled(r.GetConfiguration())
	// During an outage, a client may not know that a search's result has replaced the job's own size.
	ranOnOwnSize := l.state.GetBaselineFromSearch() && used != nil && proto.Equal(used, l.ownSize())
	onBaseline := r.GetOnBaseline() && !ranOnOwnSize
	switch {
	case err != nil:
		return err
	case onBaseline && !e.GetOnBaseline():
		l.assign(e, l.status.GetBaseline(), stateOffline)
		if e.GetExpected() != nil {
			e.Expected.RuntimeSeconds, e.Expected.Slowdown = e.GetExpected().GetBaselineSeconds(), 1
		}
	case used != nil && l.status.GetBaseline() == nil && e.GetConfiguration() == nil:
		l.correctBaseline(used)
		e.Configuration = used
	case used != nil && !onBaseline && !proto.Equal(used, e.GetConfiguration()):
		if l.assign(e, used, stateOffline); proto.Equal(used, l.status.GetPin()) {
			e.State = string(search.TuningPinned)
		}
	}
	l.recordGPUs(e, r)
	l.recordAllocation(e, r)
	e.Result, e.ResultFromLog, e.Incomplete = r.GetResult(), false, false
	recordTime(e, r)
	e.BilledScaleOut = billedScaleOut(e.GetConfiguration(), r)
	e.Forgiven = e.GetForgiven() && e.GetVerdict() != string(harm.Pending) // it was running when tuning was resumed
	e.StartUnixMillis, e.InputBytes = cmp.Or(r.GetStartUnixMillis(), e.GetStartUnixMillis()), cmp.Or(r.GetInputBytes(), e.GetInputBytes())
	e.Note = strings.ToValidUTF8(r.GetNote()[:min(len(r.GetNote()), maxNote)], "")
	e.Killed, e.Overdue = r.GetKilled(), false
	e.NotStarted = r.GetNotStarted() && r.GetResult() != succeeded
	e.TimedOut = r.GetTimedOut() && r.GetResult() == cancelled && e.GetRuntimeSeconds() >= model.MinRuntime.Seconds()
	e.ScriptDigest, e.CrashDigest, e.Usage = r.GetScriptDigest(), r.GetCrashDigest(), l.withLargestRequests(r.GetUsage())
	e.Use = wire.FromUse(wire.ToUse(r.GetUse()))
	l.discountCrash(e)
	if l.onlySubmitted(e, r) {
		e.Result, e.Note = unknown, fmt.Sprintf("the command returned after %s, so it may only have submitted the job", report.Seconds(e.GetRuntimeSeconds()))
	}
	if e.GetResult() == unknown {
		e.RuntimeSeconds, e.OverheadSeconds, e.Billed = 0, 0, false
	}
	l.sort()
	e.LimitSeconds = r.GetLimitSeconds()
	l.setLimit(l.state.GetSettings().GetLimitSeconds())
	e.MissedDeadline = e.GetResult() == cancelled && l.status.GetTargetSeconds() > 0 && wallSeconds(e) > l.status.GetTargetSeconds()
	return nil
}

// onlySubmitted reports whether a command succeeded too fast to have waited for the job. One that
// knows the job's billed time has waited.
func (l *ledger) onlySubmitted(e *karasuv1.TunedRun, report *karasuv1.FinishRunRequest) bool {
	if e.GetBilled() {
		return false
	}
	fastest := 0.0
	for _, r := range l.runs {
		if r.Outcome == model.OK && (fastest == 0 || r.RuntimeSeconds < fastest) {
			fastest = r.RuntimeSeconds
		}
	}
	return report.GetMayBeDetached() && report.GetResult() == succeeded &&
		report.GetRuntimeSeconds() < model.ShortestJobSeconds(fastest, e.GetTargetSeconds())
}

func checkPossibleSizes(s *karasuv1.PossibleSizes) error {
	all := slices.Concat(s.GetScaleOuts(), s.GetScaleOutsIfBilled())
	const wrongCount = "must have 1 to %d scale-outs: %d"
	switch {
	case s != nil && len(s.GetScaleOuts()) == 0:
		return invalid("possible sizes", wrongCount, model.MaxScaleOut, 0)
	case len(all) > model.MaxScaleOut:
		return invalid("possible sizes", wrongCount, model.MaxScaleOut, len(all))
	}
	for _, n := range all {
		if err := (model.Configuration{MachineType: s.GetMachineType(), ScaleOut: int(n)}).Validate(); err != nil {
			return invalid("possible sizes", "must be valid: %v", err)
		}
	}
	return nil
}
