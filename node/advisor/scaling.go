package advisor

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/ensemble"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/node/advisor/study"
	"github.com/karasu-project/karasu/node/peers/measured"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// scalingCurve is a job's curve on one machine type.
type scalingCurve struct {
	study.Curve
	name      string
	resources model.Resources
}

func (c scalingCurve) configuration(size int) model.Configuration {
	return model.Configuration{MachineType: c.name, ScaleOut: c.Curve[size].Nodes}
}

// withMeasurements replaces the forecasts of the sizes that the job has run on with the median of its runs.
// It omits the sizes on which the job does not complete, and those below the smallest on which it does.
func (t *evidence) withMeasurements(forecast scalingCurve) scalingCurve {
	out := scalingCurve{name: forecast.name, resources: forecast.resources}
	for i, size := range forecast.Curve {
		c := forecast.configuration(i)
		if run := t.measuredOn(c); run.Runs > 0 {
			size = run
		} else if t.has(c) {
			continue
		}
		out.Curve = append(out.Curve, size)
	}
	reference := slices.IndexFunc(out.Curve, func(s study.Size) bool { return s.Runs > 0 })
	out.Curve = out.Curve[max(reference, 0):]
	return out
}

// measuredOn returns the median of a configuration's adjusted runtimes. It has no runs if the job does not complete there.
func (t *evidence) measuredOn(c model.Configuration) study.Size {
	seconds := t.runtimesOn(c)
	if len(seconds) == 0 || !t.job.Reliable(c) {
		return study.Size{Nodes: c.ScaleOut}
	}
	return study.Size{Nodes: c.ScaleOut, Seconds: stats.Median(seconds), Runs: len(seconds)}
}

// runtimesOn returns the adjusted runtimes of a configuration's completed runs.
func (t *evidence) runtimesOn(c model.Configuration) (seconds []float64) {
	for _, r := range history.Completed(t.job.On(c)) {
		seconds = append(seconds, r.Adjusted)
	}
	return seconds
}

// curveOf returns the curve over a problem's candidates. It is empty unless they have one machine type.
func (t *evidence) curveOf(p *search.Problem, forecasts []search.Prediction) scalingCurve {
	if len(p.Candidates) == 0 || !haveOneType(p.Candidates) {
		return scalingCurve{}
	}
	first := &p.Candidates[0]
	forecast := scalingCurve{name: first.Configuration.MachineType, resources: first.Resources}
	for i := range p.Candidates { // they are sorted by size
		forecast.Curve = append(forecast.Curve, study.Size{Nodes: p.Candidates[i].Configuration.ScaleOut, Seconds: forecasts[i].RuntimeSeconds})
	}
	return t.withMeasurements(forecast)
}

func haveOneType(candidates []search.Candidate) bool {
	return !slices.ContainsFunc(candidates, func(c search.Candidate) bool {
		return c.Configuration.MachineType != candidates[0].Configuration.MachineType
	})
}

// scaling describes an evaluation's curve, with the size that its answer names, which may be the zero value.
// It returns nil if there is no curve.
func (a *Advisor) scaling(ctx context.Context, ev *evaluation, chosen model.Configuration) (*karasuv1.Scaling, error) {
	curve := ev.curveOf(ev.problem, ev.result.Predictions)
	curve = ev.withoutRejected(curve, chosen)
	out := ev.ownScaling(curve, chosen)
	if out == nil || ev.settings.GetSolo() {
		return out, nil
	}
	if ev.goal.IsStudy() {
		var err error
		if out.MeasuredCurves, err = a.peersCurves(ev, curve.resources); err != nil {
			return nil, err
		}
	}
	return out, a.addPeersSpeedUp(ctx, out, curve, ev.workload)
}

// peersCurves returns what peers have measured of a study's program with the nearest input, on its kind of node.
func (a *Advisor) peersCurves(ev *evaluation, ours model.Resources) ([]*karasuv1.MeasuredCurve, error) {
	if model.IsFallbackAlgorithm(ev.workload.Algorithm) {
		return nil, nil
	}
	published, err := a.peers.Of(a.programOf(ev.workload))
	if err != nil {
		return nil, err
	}
	isOfKind := func(theirs model.Resources) bool { return theirs.MayBeOfKind(ours.Accelerated) }
	return measured.Question{InputBytes: ev.problem.InputBytes, MinEfficiency: ev.goal.MinEfficiency, Admits: isOfKind}.Nearest(published.Jobs), nil
}

// withoutRejected omits the forecasts for the numbers of ranks that the job's program probably rejects.
func (t *evidence) withoutRejected(curve scalingCurve, chosen model.Configuration) scalingCurve {
	curve.Curve = slices.DeleteFunc(slices.Clone(curve.Curve), func(size study.Size) bool {
		c := model.Configuration{MachineType: curve.name, ScaleOut: size.Nodes}
		return c != chosen && t.job.Runs() > 0 && t.job.Option(c).Rejected()
	})
	return curve
}

// ownScaling is [Advisor.scaling] without the peers' curve.
func (ev *evaluation) ownScaling(curve scalingCurve, chosen model.Configuration) *karasuv1.Scaling {
	if len(curve.Curve) == 0 {
		return nil
	}
	out := curve.message(ev.levelKnown())
	ev.addHours(out)
	ev.addUse(out)
	out.MinEfficiency, out.ChosenNodes = ev.goal.MinEfficiency, uint32(chosen.ScaleOut)
	return out
}

// addHours states the points of a curve in the job's unit.
func (t *evidence) addHours(curve *karasuv1.Scaling) {
	for _, p := range curve.GetPoints() {
		size := model.Configuration{MachineType: curve.GetMachineType(), ScaleOut: int(p.GetNodes())}
		p.BillingHours, p.GpuHours = t.job.MeterOn(size).Hours(p.GetRuntimeSeconds())
	}
}

func (c scalingCurve) message(levelKnown bool) *karasuv1.Scaling {
	out := &karasuv1.Scaling{MachineType: c.name}
	for i, size := range c.Curve {
		point := &karasuv1.ScalingSize{Nodes: uint32(size.Nodes), Runs: uint32(size.Runs), SpeedUp: c.SpeedUp(i), Efficiency: c.Efficiency(i)}
		if levelKnown {
			point.RuntimeSeconds = size.Seconds
			point.CoreHours = float64(size.Nodes) * c.resources.VCPUs * size.Seconds / time.Hour.Seconds()
		}
		out.Points = append(out.Points, point)
	}
	return out
}

// addPeersSpeedUp adds the pooled model's curve to a job's, if peers have published jobs of its program.
func (a *Advisor) addPeersSpeedUp(ctx context.Context, out *karasuv1.Scaling, curve scalingCurve, w model.Workload) error {
	pool, err := a.pool(ctx, w, curve.resources.Accelerated)
	if err != nil {
		return err
	}
	peers := map[string]bool{}
	for _, j := range pool.Sources().Jobs {
		if j.Owner != "" {
			peers[j.Owner] = true
		}
	}
	if len(peers) == 0 {
		return nil
	}
	clusters := make([]ensemble.Cluster, len(curve.Curve))
	for i := range clusters {
		clusters[i] = ensemble.Cluster{Configuration: curve.configuration(i), Resources: curve.resources}
	}
	forecast, err := pool.Forecast(w.InputBytes, clusters)
	if err != nil {
		return err
	}
	out.PeerOrganisations = uint32(len(peers))
	for i, point := range out.GetPoints() {
		point.PeersSpeedUp = new(math.Exp(forecast.TypicalLogRuntime[0] - forecast.TypicalLogRuntime[i]))
	}
	return nil
}

// sweepScaling describes the curve of a sweep over several sizes of one machine type, or returns nil.
func (a *Advisor) sweepScaling(ctx context.Context, f *predictions, chosen *karasuv1.RuntimePrediction) (*karasuv1.Scaling, error) {
	sorted := slices.SortedFunc(slices.Values(f.predictions), func(p, q *karasuv1.RuntimePrediction) int { return cmp.Compare(p.GetNodes(), q.GetNodes()) })
	isOtherType := func(p *karasuv1.RuntimePrediction) bool { return p.GetMachineType() != sorted[0].GetMachineType() }
	if len(sorted) < 2 || slices.ContainsFunc(sorted, isOtherType) {
		return nil, nil
	}
	machine, err := a.Catalog.Lookup(f.workload.Infrastructure, sorted[0].GetMachineType())
	if err != nil {
		return nil, err
	}
	curve := scalingCurve{name: machine.Name, resources: machine.Resources}
	for _, p := range sorted {
		curve.Curve = append(curve.Curve, study.Size{Nodes: int(p.GetNodes()), Seconds: p.GetRuntimeSeconds()})
	}
	if f.job != nil {
		curve = f.job.withMeasurements(curve)
	}
	if len(curve.Curve) < 2 {
		return nil, nil
	}
	out := curve.message(true)
	if f.job != nil {
		f.job.addHours(out)
		f.job.addUse(out)
	}
	out.ChosenNodes = chosen.GetNodes()
	if f.target.GetSolo() {
		return out, nil
	}
	return out, a.addPeersSpeedUp(ctx, out, curve, f.workload)
}
