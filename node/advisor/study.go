package advisor

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/choice"
	"github.com/karasu-project/karasu/node/internal/sizing"
	"github.com/karasu-project/karasu/node/internal/sizing/policy"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A study is a search or a recommendation whose goal is the largest size with a minimum parallel efficiency.

func (r request) isStudy() bool { return r.settings.GetMinEfficiency() > 0 }

// checkEfficiency rejects an efficiency that is out of range, or that competes with another goal.
func checkEfficiency(s *karasuv1.SearchSettings) error {
	switch e := s.GetMinEfficiency(); {
	case e == 0:
		return nil
	case !(e > 0 && e <= 1):
		return badInput("efficiency", fmt.Sprintf("must be above 0 and at most 1: %g", e))
	case isLimited(s) || !minimisesCost(s):
		return badInput("efficiency", "is a goal of its own; omit the target, the budget and the objective")
	}
	return nil
}

// minimisesCost reports whether settings have the default objective, or what replaces it without prices.
func minimisesCost(s *karasuv1.SearchSettings) bool {
	return slices.Contains([]search.Objective{"", search.Cost, search.CoreHours}, search.Objective(s.GetObjective()))
}

// aimedAtStudy gives a study of a job with runs its own machine type and all sizes that it has run on,
// unless the user lists others.
func (a *Advisor) aimedAtStudy(r request) request {
	latest := r.latestRun()
	if !r.isStudy() || latest == nil || len(r.settings.GetConfigurations()) > 0 {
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
			if namesMachineType(s, run.Configuration.MachineType) {
				s.ScaleOuts = append(s.ScaleOuts, uint32(run.Configuration.ScaleOut))
			}
		}
		slices.Sort(s.ScaleOuts)
		s.ScaleOuts = slices.Compact(s.ScaleOuts)
	})
}

// withReference adds to a study's candidates the size that efficiency is relative to. It is the smallest
// that is allowed or, if sizes are listed, the smallest on which the job has completed.
func (r request) withReference(choices []catalog.Choice) []catalog.Choice {
	if len(choices) == 0 {
		return choices
	}
	smallest := slices.MinFunc(choices, func(x, y catalog.Choice) int { return cmp.Compare(x.Configuration.ScaleOut, y.Configuration.ScaleOut) })
	reference := smallest
	if listsNone := len(r.settings.GetScaleOuts())+len(r.settings.GetConfigurations()) == 0; listsNone {
		reference.Configuration.ScaleOut = r.smallestAllowed(smallest.Machine)
	}
	for _, run := range r.past.runs {
		if c := run.Configuration; run.Outcome == model.OK && c.MachineType == smallest.Configuration.MachineType {
			reference.Configuration.ScaleOut = min(reference.Configuration.ScaleOut, c.ScaleOut)
		}
	}
	if reference.Configuration.ScaleOut >= smallest.Configuration.ScaleOut {
		return choices
	}
	return append(choices, reference)
}

// smallestAllowed returns the minimum number of nodes of a machine type and of the job's platform.
func (r request) smallestAllowed(m catalog.MachineType) int {
	return max(m.MinNodes, sizing.MinWorkers(r.workload.Infrastructure, model.Configuration{MachineType: m.Name}))
}

// study is what a job's runs say about its largest efficient size.
type study struct {
	scalingCurve
	minEfficiency float64
	offers        []choice.Offer
	// efficient is the index of the largest measured size that reaches the minimum, or -1.
	efficient int
	// beyond is the next larger candidate that the job has run on, completed or not; the zero value is none.
	beyond model.Configuration
}

func (t *evidence) study(p *search.Problem, forecasts []search.Prediction) study {
	s := study{scalingCurve: t.curveOf(p, forecasts), minEfficiency: t.settings.GetMinEfficiency(), efficient: -1}
	s.offers = s.Offers(s.minEfficiency)
	measured := slices.DeleteFunc(indices(len(s.Curve)), func(i int) bool { return s.Curve[i].Runs == 0 })
	if len(measured) == 0 {
		return s
	}
	s.efficient = choice.Rank(s.offers, measured)[0]
	isBeyond := func(c search.Candidate) bool {
		return c.Configuration.ScaleOut > s.Curve[s.efficient].Nodes && t.has(c.Configuration)
	}
	if i := slices.IndexFunc(p.Candidates, isBeyond); i >= 0 {
		s.beyond = p.Candidates[i].Configuration
	}
	return s
}

// result returns the largest measured size that reaches the minimum, or the zero value.
func (s study) result() model.Configuration {
	if s.efficient < 0 {
		return model.Configuration{}
	}
	return s.configuration(s.efficient)
}

// undecided returns the indices of the untried sizes that could still be the answer.
func (s study) undecided() []int {
	return slices.DeleteFunc(indices(len(s.Curve)), func(i int) bool {
		isExcluded := s.beyond.ScaleOut > 0 && s.Curve[i].Nodes >= s.beyond.ScaleOut
		return i <= s.efficient || isExcluded
	})
}

// ranked returns the result and the sizes that could replace it, best first.
func (s study) ranked() []model.Configuration {
	among := s.undecided()
	if s.efficient >= 0 {
		among = append(among, s.efficient)
	}
	var sizes []model.Configuration
	for _, i := range choice.Rank(s.offers, among) {
		sizes = append(sizes, s.configuration(i))
	}
	return sizes
}

// conclusion says why no untried size can be the answer. The study must have a result.
func (s study) conclusion() string {
	text := fmt.Sprintf("%s is the largest size with a parallel efficiency of at least %s", s.result(), report.Percent(s.minEfficiency))
	next := slices.IndexFunc(s.Curve, func(size choice.Size) bool { return size.Nodes == s.beyond.ScaleOut })
	switch {
	case s.beyond.ScaleOut == 0:
		return text + ", and no larger candidate is left; to see how much further the job scales, list larger ones with --nodes"
	case next < 0:
		return fmt.Sprintf("%s; the job did not complete on %s", text, s.beyond)
	}
	return fmt.Sprintf("%s; %s has %s", text, s.beyond, report.Percent(s.Efficiency(next)))
}

// studyTrial chooses the next run of a study. The smallest size comes first, because efficiency is relative
// to it. Each further trial is the expected answer among the sizes that the runs leave undecided.
func (t *evidence) studyTrial(p *search.Problem, forecasts []search.Prediction) trial {
	s, open := t.study(p, forecasts), t.openTrials(p)
	next := trial{Trial: policy.Trial{Next: -1, RunnerUp: -1}, forecasts: forecasts}
	if len(open) == 0 {
		return next
	}
	if lacksReference := s.efficient < 0 || p.Candidates[open[0]].Configuration.ScaleOut < s.Curve[0].Nodes; lacksReference {
		next.Next, next.Reason = open[0], "speed-up and efficiency are relative to the smallest size"
		return next
	}
	for _, c := range s.ranked() {
		if i := candidateIndex(p, c); slices.Contains(open, i) {
			next.Next = i
			next.Reason = fmt.Sprintf("%s may also have a parallel efficiency of at least %s", c, report.Percent(s.minEfficiency))
			return next
		}
	}
	next.Next, next.Stop, next.Reason = t.leastCovered(p, open), true, t.studyConclusion(s)
	return next
}

// studyConclusion is that of a study with a result, unless a run in progress may change it.
func (t *evidence) studyConclusion(s study) string {
	if slices.ContainsFunc(s.ranked(), func(c model.Configuration) bool { return slices.Contains(t.claims, c) }) {
		return "the remaining sizes that could be the answer are claimed or unavailable"
	}
	return s.conclusion()
}

// leastCovered returns the open candidate that adds most to a curve: the one with the largest ratio of nodes
// to the nearest size that is tried or claimed.
func (t *evidence) leastCovered(p *search.Problem, open []int) int {
	covered := slices.Concat(t.job.AttemptedSizes(), t.claims)
	distance := func(i int) float64 {
		nearest := math.Inf(1)
		for _, c := range covered {
			nearest = min(nearest, math.Abs(math.Log(float64(p.Candidates[i].Configuration.ScaleOut)/float64(c.ScaleOut))))
		}
		return nearest
	}
	return slices.MaxFunc(open, func(i, k int) int { return cmp.Compare(distance(i), distance(k)) })
}

// studyStake says what depends on a study's trial on a size, or returns "" if nothing does.
func (ev *evaluation) studyStake(c model.Configuration) string {
	switch s := ev.study(ev.problem, ev.result.Predictions); c {
	case s.result(), s.beyond:
		return "it decides the result"
	case s.configuration(0):
		return "efficiency is measured against it"
	}
	return ""
}

// answerStudy ranks the sizes by the job's curve. If the job's search had the same goal and has stopped,
// it is that search's curve.
func (a *Advisor) answerStudy(ctx context.Context, q question, ev *evaluation) (*answer, error) {
	concluded, err := a.concludedSearch(ctx, q, ev)
	if err != nil {
		return nil, err
	}
	if q.listsSizes() { // the search had other candidates
		concluded = nil
	}
	ev = cmp.Or(concluded, ev)
	var ranked ranking
	for _, c := range ev.study(ev.problem, ev.result.Predictions).ranked() {
		ranked.considered = append(ranked.considered, candidateIndex(ev.problem, c))
	}
	ranked.options = ev.options(ranked.considered[:min(len(ranked.considered), recommended)])
	if concluded != nil {
		ranked = ranked.ledBy(ev.option(ev.result.Incumbent))
	}
	wholeCurve := ev.options(indices(len(ev.problem.Candidates))) // the answer shows a forecast for each
	found := &answer{model: ev, ranking: ranked, credits: a.credits(ev, wholeCurve), concluded: concluded}
	if len(ranked.options) > 0 {
		found.scaling, err = a.scaling(ctx, ev, ranked.options[0].Configuration)
	}
	return found, err
}

// studyInSweep answers a sweep's question as a recommendation, if it takes the goal of the job's study.
// Otherwise it returns nil.
func (a *Advisor) studyInSweep(ctx context.Context, req *karasuv1.SweepRequest, f *predictions) (*karasuv1.Scaling, error) {
	if f.job == nil || f.target.GetMethod() != "" {
		return nil, nil
	}
	q, err := a.newQuestion(ctx, &karasuv1.SearchSettings{
		Workload: f.job.settings.GetWorkload(), Solo: f.job.settings.GetSolo(),
		MachineTypes: req.GetMachineTypes(), ScaleOuts: req.GetNodes(), TargetSeconds: req.GetDeadlineSeconds(),
	}, nil)
	if err != nil || q.settings.GetMinEfficiency() == 0 {
		return nil, err
	}
	found, err := a.answer(ctx, q)
	if err != nil {
		return nil, err
	}
	return found.scaling, nil
}
