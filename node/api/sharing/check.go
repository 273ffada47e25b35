package sharing

import (
	"cmp"
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/runs/doubt"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// Checker applies [doubt.Judge] to stored runs. It knows nothing of their owner's decisions.
type Checker struct {
	private *private.DB
	labels  labels.Rule
	judge   jobs.Judge
	lookup  share.MachineLookup
	// idleShares takes the place of the stored logs if there is no store. Its keys are origins.
	idleShares map[string]float64
}

// NewChecker returns a checker for a store without a [Service], as in a simulation.
func NewChecker(db *private.DB, machines *catalog.Catalog) Checker {
	return Checker{private: db, judge: jobs.Judge{Loader: jobs.LoaderOf(db), Catalog: machines, Labels: labels.Rule{}}, lookup: MachineLookup(machines)}
}

// DoubtsOfLogs returns a function that judges the runs of one job which come straight from their logs, and are not stored.
func DoubtsOfLogs(machines *catalog.Catalog) func(context.Context, []*history.Run) []*karasuv1.Doubt {
	return func(ctx context.Context, counted []*history.Run) []*karasuv1.Doubt {
		c := Checker{labels: labels.Rule{}, lookup: MachineLookup(machines), idleShares: map[string]float64{}}
		for _, r := range counted {
			if r.Log != nil && r.Log.IdleShare != nil {
				c.idleShares[r.Origin] = *r.Log.IdleShare
			}
		}
		return c.check(ctx, history.Plain(counted)).messages(counted[0].Workload)
	}
}

// RaisedDoubts is [Service.OwnDoubts] for a job whose owner has confirmed nothing.
func (c Checker) RaisedDoubts(ctx context.Context, job string) (out []*karasuv1.Doubt, _ error) {
	workloads, err := c.private.SelectWorkloads(ctx, private.Filter{Job: job})
	if err != nil {
		return nil, err
	}
	for _, w := range workloads {
		stored, counted, err := c.runsOf(ctx, w.Workload)
		if err != nil {
			return nil, err
		}
		checked, err := c.checkStored(ctx, stored, counted)
		if err != nil {
			return nil, err
		}
		out = append(out, checked.messages(w.Workload)...)
	}
	return out, nil
}

func (v Checked) messages(w model.Workload) (out []*karasuv1.Doubt) {
	for _, d := range v.Doubts {
		out = append(out, doubtMessage(w, d))
	}
	return out
}

// Checked is what the present rules say about some runs of one workload. The cache would omit an unexported type.
type Checked struct {
	doubt.Verdict
	// Curve is that of all these runs, which saves the publication a fit. It is nil if the check needed none, or another.
	Curve *share.Curve
}

// runsOf returns the runs of a workload, and those of them that its records are based on.
func (c Checker) runsOf(ctx context.Context, w model.Workload) (stored, counted []model.Run, err error) {
	return c.judge.Stored(ctx, w)
}

// checkStored judges a workload by the results of [Checker.runsOf].
func (c Checker) checkStored(ctx context.Context, stored, counted []model.Run) (Checked, error) {
	if len(counted) == len(stored) {
		return c.check(ctx, counted), nil
	}
	trials := slices.DeleteFunc(slices.Clone(stored), func(r model.Run) bool { return !r.Trial })
	verdicts, err := c.judge.Verdicts(ctx, trials)
	var slow []doubt.SlowRun
	for i, why := range verdicts {
		if why == history.TooSlow || why == history.Disturbed {
			slow = append(slow, doubt.SlowRun{Run: trials[i], HasRepeat: why == history.Disturbed})
		}
	}
	return c.check(ctx, counted, slow...), err
}

// check collects the evidence on the runs of one workload, and judges it.
func (c Checker) check(ctx context.Context, counted []model.Run, slow ...doubt.SlowRun) (out Checked) {
	if len(counted) == 0 {
		return out
	}
	main := history.OneCurve(counted)
	e := doubt.Evidence{
		Counted: counted, Slow: slow, Style: c.labels.StyleOf(counted[0].Workload.Topic()),
		NodeOf: func(machineType string) model.Resources {
			node, _, _ := c.lookup(counted[0].Workload.Infrastructure, machineType)
			return node
		},
		IsHistory:   func() bool { return isImportedHistory(main) },
		IsOversized: func() bool { return c.isOversized(ctx, main) },
	}
	if doubt.HasSeveralSizes(main) {
		measured := share.GroupRuns(main)[0].Measure(c.lookup)
		e.Summarised, e.Fitted = measured.Points, measured.FittedPoints
		if len(main) == len(counted) {
			out.Curve = &measured.Curve
		}
	}
	out.Verdict = doubt.Judge(e)
	return out
}

// isImportedHistory leaves out the runs of karasu run, whose size may have come from doubted trials.
func isImportedHistory(runs []model.Run) bool {
	_, isKnown := jobs.SizeInProduction(slices.DeleteFunc(slices.Clone(runs), func(r model.Run) bool { return job.IsProduction(r.Origin) }))
	return isKnown
}

// maxReadLogs bounds the runs for which a log is looked for.
const maxReadLogs = 20

// isOversized reports whether the latest log of a workload's largest size explains a flat curve.
func (c Checker) isOversized(ctx context.Context, runs []model.Run) bool {
	logged := slices.DeleteFunc(slices.Clone(runs), func(r model.Run) bool { return r.Origin == "" || r.Outcome != model.OK })
	slices.SortFunc(logged, func(a, b model.Run) int {
		return cmp.Or(cmp.Compare(b.Configuration.ScaleOut, a.Configuration.ScaleOut), b.Start.Compare(a.Start))
	})
	for _, r := range logged[:min(len(logged), maxReadLogs)] {
		if busyShare, hasLog := c.busyShareOf(ctx, &r); hasLog {
			return doubt.ExplainsFlatCurve(busyShare)
		}
	}
	return false
}

// busyShareOf returns the share of its slots' time in which a run had tasks. A reported run has an origin, but no log.
func (c Checker) busyShareOf(ctx context.Context, r *model.Run) (_ float64, hasLog bool) {
	if c.private == nil {
		idle, hasLog := c.idleShares[r.Origin]
		return 1 - idle, hasLog
	}
	stored, err := c.private.GetExecution(ctx, r.ID())
	if err != nil {
		return 0, false
	}
	return stored.Execution.Tasks.Seconds / stored.Execution.Cluster.CoreSeconds, true
}
