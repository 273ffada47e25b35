package tuning

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/node/platform"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// Each entry of the history stands for the imported runs of its Spark contexts, and until those
// arrive for a run made from the client's report.

const (
	// clockSkew is allowed between the clocks of a cluster and a client.
	clockSkew = 5 * time.Minute
	// maxQueueTime is how long after its submission a job may start. It is less than a day, so
	// that tomorrow's run of a daily job does not match.
	maxQueueTime = 20 * time.Hour
	// reportDelay is how long after its log ends a run waits for its client's report.
	reportDelay = 10 * time.Minute
	// secondsTolerance covers the rounding in a sum of runtimes.
	secondsTolerance = 1e-6
)

// linked returns the entry of each stored run that has one.
func (l *ledger) linked() map[string]*karasuv1.TunedRun {
	out := make(map[string]*karasuv1.TunedRun, len(l.status.GetHistory()))
	for _, e := range l.status.GetHistory() {
		out[e.GetStoredRunId()] = e
		for _, id := range e.GetOtherStoredRunIds() {
			out[id] = e
		}
	}
	return out
}

// matchImports links entries with the imported runs that they launched, and again if those have
// changed, as when a partial log is completed.
func (l *ledger) matchImports(ctx context.Context) error {
	linked, seconds := l.linked(), map[*karasuv1.TunedRun]float64{}
	for _, r := range slices.Backward(slices.Clone(l.runs)) {
		id := r.ID()
		if e := linked[id]; e != nil {
			if seconds[e] += r.RuntimeSeconds; e.GetResultFromLog() && r.Outcome != model.OK && e.GetResult() == succeeded {
				seconds[e] = math.Inf(1)
			}
			continue
		}
		if r.Trial || job.IsProduction(r.Origin) || l.launcherOf(&r, true) == nil {
			continue
		}
		x, err := l.execution(ctx, id)
		if err != nil {
			return err
		}
		e := l.launcherOf(&r, false)
		if tag := x.Properties[naming.PropertyRun]; tag != "" {
			e = l.find(tag)
		}
		if awaited := e.GetResult() == running && l.advisor.Now().Sub(r.Start) < r.Runtime()+reportDelay; e != nil && !awaited {
			if err := l.link(ctx, e, id); err != nil {
				return err
			}
		}
	}
	for _, e := range l.status.GetHistory() {
		if e.GetImported() && seconds[e] > 0 && math.Abs(seconds[e]-e.GetRuntimeSeconds()) > secondsTolerance {
			if err := l.link(ctx, e); err != nil {
				return err
			}
		}
	}
	return nil
}

// execution returns a stored run's log, which is empty if it has none.
func (l *ledger) execution(ctx context.Context, id string) (*model.Execution, error) {
	stored, err := l.db.GetExecution(ctx, id)
	if errors.Is(err, private.ErrNoExecution) || errors.Is(err, private.ErrNoRun) {
		err = nil
	}
	return &stored.Execution, err
}

// launcherOf returns the unlinked entry whose time span contains the middle of a run. Of
// several, it is the one that began closest to the run. Loosely, it returns any entry that the
// run's log could name.
func (l *ledger) launcherOf(r *model.Run, loosely bool) (best *karasuv1.TunedRun) {
	distance := func(e *karasuv1.TunedRun) time.Duration { return r.Start.Sub(jobs.Start(e)).Abs() }
	for _, e := range l.status.GetHistory() {
		span, middle := duration(wallSeconds(e)), r.Start.Add(r.Runtime()/2).Sub(jobs.Start(e))
		if unresolved(e) || e.GetResultFromLog() {
			span = maxQueueTime + r.Runtime()/2
		}
		switch {
		case middle < -clockSkew:
			return best
		case loosely && middle <= span+clockSkew:
			return e
		case !e.GetImported() && middle >= 0 && middle <= span && (best == nil || distance(e) < distance(best)):
			best = e
		}
	}
	return best
}

// measured reports whether an entry other than except, which may be nil, succeeded on the baseline.
func (l *ledger) measured(except *karasuv1.TunedRun) bool {
	return slices.ContainsFunc(l.current(), func(e *karasuv1.TunedRun) bool {
		return e != except && e.GetOnBaseline() && e.GetResult() == succeeded && e.GetConfiguration() != nil && (except == nil || e.GetImported())
	})
}

// storedOutcome returns the outcome of the run that is stored for a report; 0 is none.
func storedOutcome(e *karasuv1.TunedRun) model.Outcome {
	switch {
	case e.GetConfiguration() == nil || e.GetSizeIsCeiling():
	case e.GetResult() == succeeded || e.GetIncomplete():
		return model.OK
	case e.GetResult() == failed:
		return model.Failed
	case e.GetResult() == cancelled && (e.GetMissedDeadline() || e.GetTimedOut()):
		return model.Timeout
	}
	return 0
}

// storeReports gives a stored run to each entry that is evidence and has none, and takes it
// from those that have been excused.
func (l *ledger) storeReports() {
	w, inferred := l.workload()
	for _, e := range l.status.GetHistory() {
		switch outcome := storedOutcome(e); {
		case e.GetImported():
		case outcome == 0:
			l.removeReport(e)
		case e.GetStoredRunId() == "":
			w.InputBytes = e.GetInputBytes()
			r := model.Run{
				Workload: w, Configuration: jobs.Configuration(e.GetConfiguration()), RuntimeSeconds: e.GetRuntimeSeconds(), Outcome: outcome,
				Start: jobs.Start(e), AutoNamed: inferred, Timing: model.Timing(e.GetTiming()), TimeLimitSeconds: float64(e.GetUsage().GetGrantedSeconds()),
				Use: wire.ToUse(e.GetUse()), SlurmJobID: e.GetUsage().GetJobId(),
			}
			origin := jobs.ReportOrigin
			switch {
			case e.GetUsage() == nil:
			case l.status.GetBaseline() == nil:
				origin, r.Doubts = job.AllocationOrigin, model.DoubtsFor(model.DoubtOnlyMeasured)
			case e.GetOnBaseline() && l.isSingleProcess():
				origin = job.AllocationOrigin
			}
			r.Origin = origin + model.OriginID(w.Job+"\x00"+e.GetRunId())
			r.Billing = platform.Billing(e.GetPricing(), r.Configuration.ScaleOut)
			e.StoredRunId, l.added, l.runs = r.ID(), append(l.added, r), append(l.runs, r)
		}
	}
}

func (l *ledger) removeReport(e *karasuv1.TunedRun) {
	if id := e.GetStoredRunId(); id != "" {
		e.StoredRunId, l.removed = "", append(l.removed, id)
		l.runs = slices.DeleteFunc(l.runs, func(r model.Run) bool { return r.ID() == id })
	}
}
