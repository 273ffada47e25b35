package sharing

import (
	"cmp"
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/runs/doubt"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// Checker applies the rules of package doubt to stored runs. It knows nothing of their owner's decisions.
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

func (v Verdict) messages(w model.Workload) (out []*karasuv1.Doubt) {
	for _, d := range v.Doubts {
		out = append(out, doubtMessage(w, d, v.Sizes))
	}
	return out
}

// Verdict is what the present rules say about some runs of one workload. The cache would omit an unexported type.
type Verdict struct {
	Doubts []doubt.Doubt
	Sizes  SizeFacts
	// Curve is that of all these runs, which saves the publication a fit. It is nil if the check needed none, or another.
	Curve *share.Curve
}

// SizeFacts say from which sizes, and to which, a job may move despite its doubts.
type SizeFacts struct {
	// Tried have a run. Each is spelled as [model.Configuration.String] does.
	Tried []string
	// Work is nil if the runtimes cannot show whether the job has done its work.
	Work *doubt.Work
}

// runsOf returns the runs of a workload, and those of them that its records are based on.
func (c Checker) runsOf(ctx context.Context, w model.Workload) (stored, counted []model.Run, err error) {
	return c.judge.Stored(ctx, w)
}

// checkStored judges a workload by the results of [Checker.runsOf].
func (c Checker) checkStored(ctx context.Context, stored, counted []model.Run) (Verdict, error) {
	v := c.check(ctx, counted)
	if len(counted) == len(stored) {
		return v, nil
	}
	trials := slices.DeleteFunc(slices.Clone(stored), func(r model.Run) bool { return !r.Trial })
	verdicts, err := c.judge.Verdicts(ctx, trials)
	for i, why := range verdicts {
		if why != history.TooSlow && why != history.Disturbed {
			continue
		}
		if first := doubt.OfFirstTrial(&trials[i], counted); first != nil { // it explains any shape of the curve
			v.Doubts = slices.Concat(first, slices.DeleteFunc(v.Doubts, func(d doubt.Doubt) bool { return d.Kind.IsAboutShape() || d.Kind == doubt.SameCores }))
			break
		}
		if why != history.TooSlow {
			continue
		}
		if slow := doubt.OfSlowTrial(&trials[i], counted); slow != nil {
			v.Sizes.Work = nil // it has not seen that trial, which may be the only one that did the work
			if !slices.ContainsFunc(v.Doubts, func(d doubt.Doubt) bool { return !d.Kind.ConcernsOnlyCost() }) {
				v.Doubts = slow
			}
			break
		}
	}
	return v, err
}

// check judges the runs of one workload by the curve that would be published of them.
func (c Checker) check(ctx context.Context, runs []model.Run) (v Verdict) {
	main := history.OneCurve(runs)
	listedModel := func(machineType string) string {
		listed, _, _ := c.lookup(runs[0].Workload.Infrastructure, machineType)
		return listed.GPUModel
	}
	v.Doubts = slices.Concat(doubt.WithMixedGPUs(doubt.OfSources(runs), runs), doubt.OfInputs(main), doubt.OfAllocations(runs, listedModel), doubt.OfRepeats(main))
	if hasSeveralSizes := slices.ContainsFunc(main, func(r model.Run) bool { return r.Configuration != main[0].Configuration }); !hasSeveralSizes {
		return v
	}
	measured, style := share.GroupRuns(main)[0].Measure(c.lookup), c.labels.StyleOf(main[0].Workload.Topic())
	if hasSeveralScaleOuts(main) {
		v.Doubts = append(v.Doubts, c.judgeCurves(ctx, style, main, measured.Points, measured.FittedPoints)...)
	}
	if isFlat := slices.ContainsFunc(v.Doubts, func(d doubt.Doubt) bool { return d.Kind == doubt.Flat }); !isFlat && !doubt.AreTooShort(main) { // a flat curve includes a rise
		v.Doubts = append(v.Doubts, doubt.OfSlowdown(measured.FittedPoints, main)...)
	}
	v.Doubts = append(v.Doubts, doubt.OfGPUs(doubt.NamedGPUsOf(main).Complete(measured.FittedPoints))...)
	work, ofWork := doubt.OfWork(measured.FittedPoints, main, style)
	// Any doubt about the shape carries that result. A second one would need an approval of its own.
	if !slices.ContainsFunc(v.Doubts, func(d doubt.Doubt) bool { return d.Kind.IsAboutShape() }) {
		v.Doubts = append(v.Doubts, slices.DeleteFunc(ofWork, func(d doubt.Doubt) bool { return d.Kind == doubt.EqualRuntimes && c.isOversized(ctx, main) })...)
	}
	nodeOf := func(size model.Configuration) model.Resources {
		node, _, _ := c.lookup(runs[0].Workload.Infrastructure, size.MachineType)
		return node
	}
	v.Doubts = doubt.Explain(v.Doubts, work, doubt.FixedBusyCores(main, nodeOf))
	v.Sizes = SizeFacts{Tried: spelledSizes(main), Work: work}
	if len(main) == len(runs) {
		v.Curve = &measured.Curve
	}
	return v
}

func spelledSizes(runs []model.Run) (spelled []string) {
	seen := map[model.Configuration]bool{}
	for i := range runs {
		if size := runs[i].Configuration; !seen[size] {
			seen[size], spelled = true, append(spelled, size.String())
		}
	}
	return spelled
}

func hasSeveralScaleOuts(runs []model.Run) bool {
	return slices.ContainsFunc(runs, func(r model.Run) bool { return r.Configuration.ScaleOut != runs[0].Configuration.ScaleOut })
}

// judgeCurves judges the points of a summary, and those of the job's model, which also has the sizes that a summary leaves out.
func (c Checker) judgeCurves(ctx context.Context, style model.Style, runs []model.Run, summarised, fitted []model.Point) []doubt.Doubt {
	doubts := doubt.OfCurve(summarised, style)
	for _, ofFit := range doubt.OfCurve(fitted, style) {
		if !slices.ContainsFunc(doubts, func(d doubt.Doubt) bool { return d.Kind == ofFit.Kind }) {
			doubts = append(doubts, ofFit)
		}
	}
	isExplained := func(d doubt.Doubt) bool { return d.Kind == doubt.Flat && c.isOversized(ctx, runs) }
	return slices.DeleteFunc(doubts, isExplained)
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
