package advisor

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/node/peers/prediction"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/deadline"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/goal"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// interval is the probability of the intervals that are stated.
const interval = .8

// Predict predicts a job's runtime on one configuration. A job with runs is predicted from
// its job model, by default on its latest configuration; any other from the organisation's
// runs of the algorithm and peers' models. Errors wrap [model.ErrInvalid], [ErrNoModel] or
// those of the catalog.
func (a *Advisor) Predict(ctx context.Context, req *karasuv1.PredictRequest) (*karasuv1.PredictResponse, error) {
	c := model.Configuration{MachineType: req.GetMachineType(), ScaleOut: int(req.GetNodes())}
	if c.MachineType == "" || c.ScaleOut == 0 {
		t, err := a.knownJob(ctx, req.GetTarget(), nil)
		if err != nil {
			return nil, err
		}
		if t != nil {
			latest := t.usualSize()
			c.MachineType, c.ScaleOut = cmp.Or(c.MachineType, latest.MachineType), cmp.Or(c.ScaleOut, latest.ScaleOut)
		} else if job := req.GetTarget().GetJob(); job != "" {
			return nil, badInput("job", fmt.Sprintf("%q has no completed run on a known machine type; give a machine type and a number of nodes", job))
		}
	}
	if c.MachineType == "" {
		return nil, badInput("machine type", "is missing")
	}
	if err := predict.ValidateScaleOut(c.ScaleOut); err != nil {
		return nil, badInput("nodes", fmt.Sprintf("must be between 1 and %d: %d", model.MaxScaleOut, c.ScaleOut))
	}
	target := req.GetTarget()
	stated := &karasuv1.Workload{Job: target.GetJob(), Infrastructure: target.GetInfrastructure(), Framework: target.GetFramework(), Algorithm: target.GetAlgorithm()}
	q, err := a.newQuestion(ctx, &karasuv1.SearchSettings{Workload: stated}, nil)
	if err != nil {
		return nil, err
	}
	f, err := a.forecast(ctx, target, []string{c.MachineType}, []int{c.ScaleOut}, q.goal.Deadline)
	if err != nil {
		return nil, err
	}
	f.basis.Notes = append(f.basis.Notes, q.changeCaveats()...)
	return &karasuv1.PredictResponse{
		Target: f.target, Prediction: f.predictions[0], Basis: f.basis, DeadlineSeconds: q.goal.Deadline, CostUnit: string(f.unit()),
	}, nil
}

// predictions holds predictions for machine types by scale-outs, machine types outermost.
type predictions struct {
	// goal is that of a sweep.
	goal goal.Goal
	// job is nil for a job without runs.
	job *evidence
	// gap is what is missing to compare a job without runs with the jobs that predict it.
	gap         prediction.Gap
	workload    model.Workload
	target      *karasuv1.PredictionTarget
	basis       *karasuv1.PredictionBasis
	options     []deadline.Option
	predictions []*karasuv1.RuntimePrediction
}

// forecast uses defaults for empty types and nodes. limit is the deadline in seconds, or 0.
func (a *Advisor) forecast(ctx context.Context, target *karasuv1.PredictionTarget, types []string, nodes []int, limit float64) (*predictions, error) {
	method, err := prediction.MethodOf(target)
	if err != nil {
		return nil, err
	}
	t, err := a.knownJob(ctx, target, types)
	if err != nil {
		return nil, err
	}
	if t != nil && len(types) == 0 {
		types = a.ownTypes(*t)
	}
	w, machines, err := a.asked(ctx, target, types)
	if err != nil {
		return nil, err
	}
	if len(nodes) == 0 {
		nodes = a.defaultSweepNodes(w, machines, t)
	}
	if n := len(machines) * len(nodes); n > search.MaxCandidates {
		return nil, badInput("configurations", fmt.Sprintf("exceed the limit of %d: %d machine types at %d node counts", search.MaxCandidates, len(machines), len(nodes)))
	}
	var f *predictions
	switch {
	case method.Bellamy:
		q := prediction.BellamyQuestion{Workload: w, Machines: machines, Nodes: nodes, Variant: method.Variant, Solo: target.GetSolo()}
		f, err = a.forecastBellamy(ctx, q, t, limit)
	case t != nil:
		f, err = a.forecastJob(ctx, *t, machines, nodes, limit)
	default:
		f, err = a.forecastAlgorithm(ctx, w, target.GetSolo(), machines, nodes, limit)
	}
	if err != nil {
		return nil, err
	}
	f.workload = w
	if hasLabelNotes := t != nil && !method.Bellamy; !hasLabelNotes {
		notes, err := a.labelNotes(ctx, w, target.GetSolo())
		if err != nil {
			return nil, err
		}
		f.basis.Notes = slices.Concat(f.basis.Notes, notes, modelNamesakes(f.basis))
	}
	w.InputBytes = cmp.Or(f.basis.GetJobModel().GetInputBytes(), w.InputBytes)
	listPrices := tariff{catalog: a.Catalog, infrastructure: w.Infrastructure, framework: w.Framework}
	f.target, f.basis.CostBasis = fromTarget(w, target.GetSolo()), listPrices.basis(machines[0].Name)
	if f.job != nil {
		f.basis.CostBasis = a.jobTariff(f.job).basis(machines[0].Name)
	}
	f.target.Method, f.target.Variant = method.Names()
	return f, nil
}

// forecastAlgorithm predicts a job without runs from the general models of its algorithm.
func (a *Advisor) forecastAlgorithm(ctx context.Context, w model.Workload, solo bool, machines []catalog.MachineType, nodes []int, limit float64) (*predictions, error) {
	o, err := a.models.Outlook(ctx, w, solo, prediction.ScopeOf(ctx, w, machines[0].Accelerated))
	if err != nil {
		return nil, a.suggestAlgorithm(ctx, w, err)
	}
	options, err := a.options(ctx, w.Infrastructure, machines, nodes, o.Predictor)
	if err != nil {
		return nil, err
	}
	f := &predictions{basis: o.Basis()}
	f.doubtWork(o.Gap(), options, limit)
	for _, option := range options {
		low, high := option.Runtime.Interval(interval)
		f.add(option, low, high, limit)
	}
	return f, nil
}

// doubtWork widens the options if they are known only by the job's label, and notes why. limit is the deadline in seconds, or 0.
func (f *predictions) doubtWork(gap prediction.Gap, options []deadline.Option, limit float64) {
	if f.gap = gap; gap == prediction.NoGap {
		return
	}
	f.basis.Notes = append(f.basis.Notes, "the interval is wide, because "+gap.String()+"; one run of the job narrows it")
	for i := range options {
		o := &options[i]
		o.Runtime = prediction.ForUnknownWork(o.Runtime)
		if limit > 0 {
			o.MeetsDeadline = new(min(o.Probability(limit), prediction.MaxChanceByLabel))
		}
	}
}

// forecastBellamy predicts with Bellamy's network. known is nil for a job without runs.
func (a *Advisor) forecastBellamy(ctx context.Context, q prediction.BellamyQuestion, known *request, limit float64) (*predictions, error) {
	if known != nil {
		e, err := a.assess(ctx, *known, jobRuns{runs: known.past.runs})
		if err != nil {
			return nil, err
		}
		q.Runs = e.counted
	}
	network, err := a.models.Bellamy(ctx, q)
	if err != nil {
		return nil, a.suggestAlgorithm(ctx, q.Workload, err)
	}
	options, err := a.options(ctx, q.Workload.Infrastructure, q.Machines, q.Nodes, network.Predictor)
	if err != nil {
		return nil, err
	}
	f := &predictions{basis: network.Basis()}
	f.doubtWork(network.Gap(), options, limit)
	// A job's logged prices and the sizes that its history rules out do not depend on the method.
	var byDefault *predictions
	if known != nil {
		if byDefault, err = a.forecastJob(ctx, *known, q.Machines, q.Nodes, limit); err != nil {
			return nil, err
		}
		f.job = byDefault.job
	}
	for i, option := range options {
		veto := ""
		if byDefault != nil {
			billed := byDefault.options[i]
			billed.Runtime, billed.MeetsDeadline = option.Runtime, nil
			option, veto = billed, byDefault.predictions[i].GetVeto()
		}
		low, high := option.Runtime.Interval(interval)
		f.add(option, low, high, limit)
		f.veto(i, veto, len(options))
	}
	return f, nil
}

// asked resolves what a prediction is asked for and fetches what peers know of it.
// Without machine types it takes those that the algorithm is known to have run on, or
// else the infrastructure's default ones. All have accelerators or none has.
func (a *Advisor) asked(ctx context.Context, target *karasuv1.PredictionTarget, types []string) (model.Workload, []catalog.MachineType, error) {
	w, err := a.predictionTarget(ctx, target)
	if err != nil {
		return w, nil, err
	}
	if len(types) > maxSweepTypes {
		return w, nil, badInput("machine types", fmt.Sprintf("exceed the limit of %d: %d", maxSweepTypes, len(types)))
	}
	var out []catalog.MachineType
	for _, name := range types {
		m, err := a.Catalog.Lookup(w.Infrastructure, name)
		if err != nil {
			return w, nil, err
		}
		if !slices.ContainsFunc(out, func(x catalog.MachineType) bool { return x.Name == m.Name }) {
			out = append(out, m)
		}
		if m.Accelerated != out[0].Accelerated {
			return w, nil, badInput("machine types", fmt.Sprintf("are not comparable: %s (%s) and %s (%s); query them separately",
				prediction.WithOrWithout(out[0].Accelerated), out[0].Name, prediction.WithOrWithout(m.Accelerated), m.Name))
		}
	}
	if !target.GetSolo() {
		a.Join(ctx, w.Topic())
	}
	if len(out) > 0 {
		return w, out, nil
	}
	r := request{workload: w, settings: &karasuv1.SearchSettings{Solo: target.GetSolo()}}
	known, _, accelerated, err := a.knownJobs(ctx, r)
	if err != nil {
		return w, nil, err
	}
	for _, name := range known {
		m, err := a.Catalog.Lookup(w.Infrastructure, name)
		if err != nil {
			return w, nil, err
		}
		out = append(out, m)
	}
	if len(out) == 0 {
		out, err = a.Catalog.DefaultMachineTypes(w.Infrastructure, a.need(r, nil, accelerated))
	}
	return w, out, err
}

// maxSweepTypes bounds the machine types of one sweep.
const maxSweepTypes = 64

// machinePredictor returns a job's runtimes on a machine type.
type machinePredictor func(machineType string, r model.Resources) (predict.Predictor, error)

// options predicts every machine type at every number of nodes, machine types
// outermost.
func (a *Advisor) options(ctx context.Context, infrastructure string, machines []catalog.MachineType, nodes []int, predictor machinePredictor) ([]deadline.Option, error) {
	out := make([]deadline.Option, 0, len(machines)*len(nodes))
	for _, m := range machines {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		p, err := predictor(m.Name, m.Resources)
		if err != nil {
			return nil, err
		}
		rate := a.Catalog.Rate(infrastructure, m)
		for _, n := range nodes {
			d, err := p.Predict(n)
			if err != nil {
				return nil, err
			}
			out = append(out, deadline.Option{
				Configuration: model.Configuration{MachineType: m.Name, ScaleOut: n}, Runtime: d, VCPUs: m.VCPUs,
				USDPerHour: rate.WorkerUSDPerHour, DriverUSDPerHour: rate.DriverUSDPerHour, MinimumSeconds: rate.MinimumSeconds,
			})
		}
	}
	return out, nil
}

// add appends an option with its 80% interval; seconds is the deadline, or 0.
func (f *predictions) add(o deadline.Option, low, high, seconds float64) {
	out := &karasuv1.RuntimePrediction{
		MachineType: o.Configuration.MachineType, Nodes: uint32(o.Configuration.ScaleOut),
		RuntimeSeconds: o.Runtime.Median(), RuntimeLowSeconds: low, RuntimeHighSeconds: high,
	}
	if usd, known := o.Cost(out.RuntimeSeconds); known {
		from, _ := o.Cost(low)
		to, _ := o.Cost(high)
		out.CostUsd, out.CostLowUsd, out.CostHighUsd = new(usd), new(from), new(to)
	}
	if hours, known := o.CoreHours(out.RuntimeSeconds); known {
		out.CoreHours = new(hours)
	}
	if seconds > 0 && f.gap.Bounded() {
		out.ProbabilityOfMeetingDeadline = new(o.Probability(seconds))
	}
	f.options, f.predictions = append(f.options, o), append(f.predictions, out)
}

// defaultSweepNodes returns the sizes around a known job's with those of its completed trials, and else the
// default ones. It omits those that no machine type allows. known may be nil.
func (a *Advisor) defaultSweepNodes(w model.Workload, machines []catalog.MachineType, known *request) []int {
	names := make([]string, len(machines))
	for i, m := range machines {
		names[i] = m.Name
	}
	nodes := a.Catalog.ScaleOutsOf(w.Infrastructure, names)
	if known == nil {
		return nodes
	}
	own := known.ownScaleOuts()
	for _, r := range known.past.counted {
		if r.Trial && r.Outcome == model.OK {
			own = append(own, r.Configuration.ScaleOut)
		}
	}
	own = slices.DeleteFunc(own, func(n int) bool {
		return !slices.ContainsFunc(machines, func(m catalog.MachineType) bool { return m.Allows(n) })
	})
	if len(own) == 0 {
		return nodes
	}
	slices.Sort(own)
	return slices.Compact(own)
}
