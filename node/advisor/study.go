package advisor

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/node/advisor/study"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing"
	"github.com/karasu-project/karasu/optimizer/sizing/forecast"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A study is a search or a recommendation whose goal is the largest size with a minimum parallel efficiency.

func (r request) isStudySearch() bool { return r.goal.IsStudy() && !r.advising() }

// aimedAtStudy gives a study of a job with runs its own machine type and all sizes that it has run on,
// unless the user lists others.
func (a *Advisor) aimedAtStudy(r request) request {
	latest := r.latestRun()
	if !r.goal.IsStudy() || latest == nil || len(r.settings.GetConfigurations()) > 0 {
		return r
	}
	return r.edited(func(s *karasuv1.SearchSettings) {
		if len(s.GetMachineTypes()) == 0 {
			s.MachineTypes = []string{latest.Configuration.MachineType}
		}
		if len(s.GetScaleOuts()) > 0 {
			return
		}
		for _, n := range a.Catalog.ScaleOutsOf(r.workload.Infrastructure, s.GetMachineTypes()) {
			s.ScaleOuts = append(s.ScaleOuts, uint32(n))
		}
		if m, err := a.Catalog.Lookup(r.workload.Infrastructure, s.GetMachineTypes()[0]); err == nil {
			s.ScaleOuts = append(s.ScaleOuts, uint32(r.smallestAllowed(m)))
		}
		for _, run := range r.past.runs {
			if strings.EqualFold(s.GetMachineTypes()[0], run.Configuration.MachineType) {
				s.ScaleOuts = append(s.ScaleOuts, uint32(run.Configuration.ScaleOut))
			}
		}
		slices.Sort(s.ScaleOuts)
		s.ScaleOuts = slices.Compact(s.ScaleOuts)
	})
}

// withReference adds to a study's candidates the size that efficiency is relative to. It is the smallest that is allowed
// or, if sizes are listed, the smallest on which one of the job's runs has completed. A search also keeps the measured sizes
// between that and the listed ones, so that a study which is extended cannot end below its earlier result. One that lists
// none keeps all of them, because labels give it the default sizes of another machine type. It also gets its
// baseline, which must run before the job gets a smaller size.
func (r request) withReference(choices []catalog.Choice, runs []model.Run) []catalog.Choice {
	if len(choices) == 0 {
		return choices
	}
	smallest := slices.MinFunc(choices, func(x, y catalog.Choice) int { return cmp.Compare(x.Configuration.ScaleOut, y.Configuration.ScaleOut) })
	var below []int
	listsNone := len(r.settings.GetScaleOuts())+len(r.settings.GetConfigurations()) == 0
	if listsNone {
		below = append(below, r.smallestAllowed(smallest.Machine))
	}
	if listsNone && r.studyBaseline.MachineType == smallest.Configuration.MachineType {
		below = append(below, r.studyBaseline.ScaleOut)
	}
	if r.advising() {
		runs = r.past.runs
	}
	for _, run := range runs {
		isMeasurement := run.Outcome == model.OK && (r.advising() || !job.IsProduction(run.Origin))
		if c := run.Configuration; isMeasurement && c.MachineType == smallest.Configuration.MachineType {
			below = append(below, c.ScaleOut)
		}
	}
	slices.Sort(below)
	for i, size := range slices.Compact(below) {
		added := smallest
		added.Configuration.ScaleOut = size
		isBelow := size < smallest.Configuration.ScaleOut && (i == 0 || !r.advising())
		if isBelow || listsNone && !r.advising() && !slices.Contains(configurationsIn(choices), added.Configuration) {
			choices = append(choices, added)
		}
	}
	return choices
}

// curveRuns returns the runs that a study's curve is made of.
func (r request) curveRuns(runs []model.Run) []model.Run {
	if r.advising() {
		runs = history.OneCurve(history.WithWork(runs, r.workload))
	} else { // its session has chosen them by their input, and lists its own trials whatever input they had
		runs = history.WithWork(runs, model.Workload{Arguments: r.workload.Arguments})
	}
	return slices.DeleteFunc(slices.Clone(runs), history.OtherWorkOf(runs, true, r.framework.Style))
}

// smallestAllowed returns the minimum number of nodes of a machine type and of the job's platform.
func (r request) smallestAllowed(m catalog.MachineType) int {
	return max(m.MinNodes, sizing.MinWorkers(r.workload.Infrastructure, model.Configuration{MachineType: m.Name}))
}

func (t *evidence) study(p *search.Problem, forecasts []search.Prediction) study.Study {
	curve := t.curveOf(p, forecasts)
	var offCurve study.Curve
	for _, c := range t.job.AttemptedSizes() {
		if !t.job.Option(c).BoundsStudy() {
			continue
		}
		if size := t.measuredOn(c); c.MachineType == curve.name && !slices.Contains(curve.Curve, size) {
			offCurve = append(offCurve, size)
		}
	}
	return study.New(curve.name, curve.Curve, offCurve, t.goal.MinEfficiency)
}

// studyForecasts returns the engine's forecasts with a study's untried sizes on the job's own curve, once it
// has one. Runs on one size say nothing about scaling, so alone it keeps the curve that it had without them.
func (t *evidence) studyForecasts(p *search.Problem) ([]search.Prediction, error) {
	forecasts := t.job.Predictions(p)
	s := t.study(p, forecasts)
	at := func(size study.Size) int {
		return candidateIndex(p, model.Configuration{MachineType: s.Result().MachineType, ScaleOut: size.Nodes})
	}
	secondsOf := func(size study.Size) float64 { return size.Seconds }
	if !s.OwnCurve {
		if !s.HasResult() || !t.capabilities().FirstRun || t.job.Basis() != forecast.FromPrior {
			return forecasts, nil
		}
		prior, err := t.method.Evaluate(p, nil)
		if err != nil {
			return nil, explained(err)
		}
		level := s.Curve[0].Seconds / prior.Predictions[at(s.Curve[0])].RuntimeSeconds
		secondsOf = func(size study.Size) float64 { return level * prior.Predictions[at(size)].RuntimeSeconds }
	}
	for _, size := range s.Curve {
		if q := &forecasts[at(size)]; size.Runs == 0 {
			factor := secondsOf(size) / q.RuntimeSeconds
			q.RuntimeSeconds, q.LogMean = secondsOf(size), math.Log(secondsOf(size))
			q.LowSeconds, q.HighSeconds = factor*q.LowSeconds, factor*q.HighSeconds
		}
	}
	return t.withoutIdleGain(p, forecasts), nil
}

// studyTrial chooses the next run of a study.
func (t *evidence) studyTrial(p *search.Problem, forecasts []search.Prediction, candidates []int) trial {
	var open []model.Configuration
	for _, i := range candidates {
		open = append(open, p.Candidates[i].Configuration)
	}
	var next study.Trial
	if len(open) > 0 {
		next = t.study(p, forecasts).Next(open, t.claims)
	}
	return trial{Trial: policy.Trial{Next: candidateIndex(p, next.Size), RunnerUp: -1, Stop: next.Stop, Reason: next.Reason}, forecasts: forecasts}
}

// answerStudy ranks the sizes by the job's curve. If the job's search had the same goal and has stopped,
// it is that search's curve.
func (a *Advisor) answerStudy(ctx context.Context, q question, ev *evaluation) (*answer, error) {
	concluded, err := a.concludedSearch(ctx, q, ev)
	if err != nil {
		return nil, err
	}
	if q.stated.Listed.ListsNodes() { // the search had other candidates
		concluded = nil
	}
	cannotStart := ev.job.CannotStart // a search's own evaluation does not know it
	ev = cmp.Or(concluded, ev)
	s := ev.study(ev.problem, ev.result.Predictions)
	alone, err := a.studyAlone(ctx, q, ev, s)
	if err != nil {
		return nil, err
	}
	nodesAlone := 0
	if alone != nil {
		nodesAlone = alone.Configuration.ScaleOut
	}
	sizes, caveats := ev.justifiedSizes(s, nodesAlone)
	isExcluded := func(c model.Configuration) bool {
		return cannotStart(c) || s.HasResult() && c != s.Result() && ev.ruledOut(c)
	}
	if !s.HasResult() { // only peers can warn of a size
		mayWork := slices.DeleteFunc(slices.Clone(sizes), ev.probablyFails)
		sizes = slices.Concat(mayWork, without(sizes, mayWork))
	}
	var ranked ranking
	for _, c := range slices.DeleteFunc(sizes, isExcluded) {
		ranked.considered = append(ranked.considered, candidateIndex(ev.problem, c))
	}
	ranked.options = ev.options(ranked.considered[:min(len(ranked.considered), recommended)])
	if concluded != nil {
		ranked = ranked.ledBy(ev.option(ev.result.Incumbent))
	}
	if repeat, isNeeded := ev.repeatOfIgnoredReference(s); isNeeded {
		ev = ev.repeating(repeat)
	}
	found := &answer{model: ev, ranking: ranked, credits: a.studyCredits(ev), concluded: concluded, caveats: caveats, alone: alone}
	if len(ranked.options) > 0 {
		found.scaling, err = a.scaling(ctx, ev, ranked.options[0].Configuration)
	}
	if curve := found.scaling; curve != nil {
		curve.Points = slices.DeleteFunc(curve.Points, func(p *karasuv1.ScalingSize) bool {
			return s.IsBeyondFailure(int(p.GetNodes())) || cannotStart(model.Configuration{MachineType: curve.GetMachineType(), ScaleOut: int(p.GetNodes())})
		})
	}
	return found, err
}

// pooledJobs returns the other jobs of the program.
func (ev *evaluation) pooledJobs() []search.PooledJob {
	if ev.problem.Pool == nil {
		return nil
	}
	return ev.problem.Pool.Sources().Jobs
}

func (ev *evaluation) poolHasInputBelow(limitBytes float64) bool {
	return slices.ContainsFunc(ev.pooledJobs(), func(j search.PooledJob) bool { return j.InputBytes > 0 && j.InputBytes < limitBytes })
}
