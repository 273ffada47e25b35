package tuning

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/sizing"
	"github.com/karasu-project/karasu/optimizer/sizing/calendar"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	"github.com/karasu-project/karasu/optimizer/sizing/savings"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// view is a ledger as the engine sees it. The engine assesses each class of the job's runs on its own.
type view struct {
	all      history.History
	calendar *calendar.Calendar
	// stored has the runs of the history by their stored IDs.
	stored map[string]*history.Run
	// request is the question about the job, without its history and goal.
	request sizing.Request
	// classes has the assessments of [view.class], and upToDate those of [view.current].
	classes, upToDate map[history.Class]*sizing.Assessment

	// job is the heaviest class, and decision is for a run that may belong to it. [ledger.review] sets these.
	job      *sizing.Assessment
	guard    policy.Guard
	decision *policy.Decision
}

func (l *ledger) view(ctx context.Context) (*view, error) {
	l.storeReports()
	return l.viewOf(ctx, l.comparableRuns())
}

func (l *ledger) viewOf(ctx context.Context, selected []model.Run) (*view, error) {
	runs, err := l.jobs.WithLogs(ctx, selected)
	if err != nil {
		return nil, err
	}
	v := &view{all: jobs.Assemble(runs, l.state, true), stored: map[string]*history.Run{}}
	v.classes, v.upToDate = map[history.Class]*sizing.Assessment{}, map[history.Class]*sizing.Assessment{}
	if v.all.Killed, err = l.jobs.Killed(ctx, l.status.GetJob()); err != nil {
		return nil, err
	}
	if v.all, err = l.jobs.WithSearch(ctx, v.all, l.state); err != nil {
		return nil, err
	}
	v.all.Goal.Bill = jobs.Rebilled(v.all.Goal.Bill, l.billing)
	for i := range selected {
		v.stored[selected[i].ID()] = v.all.Runs[i]
	}
	v.calendar = calendar.Of(v.all)
	w, _ := l.workload()
	v.request.Machines = platform.ApplyPricing(l.state.GetSettings().GetPricing(), jobs.Machines(l.advisor.Catalog, w.Infrastructure))
	v.request.Labels = l.advisor.Labels
	v.request.Related, err = l.advisor.Related(ctx, w)
	return v, err
}

// comparableRuns returns the stored runs of the job's current version, including the tuned ones whatever their labels.
func (l *ledger) comparableRuns() []model.Run {
	selected := l.job().RunsOf(l.tunedWorkload())
	if len(selected) == len(l.runs) {
		return selected
	}
	keep := l.linked()
	maps.DeleteFunc(keep, func(_ string, e *karasuv1.TunedRun) bool { return l.isOfEarlierWork(e) })
	for i := range selected {
		keep[selected[i].ID()] = nil
	}
	return slices.DeleteFunc(slices.Clone(l.runs), func(r model.Run) bool { _, ok := keep[r.ID()]; return !ok })
}

// assess asks the engine about a history of the job. inputBytes 0 covers any input.
func (v *view) assess(h history.History, inputBytes float64) *sizing.Assessment {
	r := v.request
	r.History, r.Goal = h, facts.Goal{Goal: pursued(goalOf(h).Goal), InputBytes: inputBytes, Stance: facts.Experimental}
	return sizing.Assess(r)
}

// class returns the assessment of one class of runs.
func (v *view) class(c history.Class) *sizing.Assessment {
	if v.classes[c] == nil {
		v.classes[c] = v.assess(v.calendar.History(c), 0)
	}
	return v.classes[c]
}

// current is [view.class] without the runs that a change of the job has outdated. Ordinary runs reveal
// a change long before the next peak does, which then starts from the baseline again.
func (v *view) current(c history.Class) *sizing.Assessment {
	if c == history.Ordinary {
		return v.class(c)
	}
	if v.upToDate[c] == nil {
		h := v.calendar.History(c)
		if outdated := v.class(history.Ordinary).Outdates; slices.ContainsFunc(h.Runs, outdated) {
			h.Runs = slices.DeleteFunc(slices.Clone(h.Runs), outdated)
			v.upToDate[c] = v.assess(h, 0)
		} else {
			v.upToDate[c] = v.class(c)
		}
		// A baseline that is too slow for ordinary runs is not measured at a peak. Peaks then get the size for any run.
		isUnmeasuredPeak := c == history.Peak && !v.upToDate[c].Tuned()
		if isUnmeasuredPeak && v.class(history.Ordinary).LaterThanNow(v.all.Baseline) {
			v.upToDate[c] = v.assess(v.all, 0)
		}
	}
	return v.upToDate[c]
}

// assessRun returns the assessment for a run that is due at a time. An unusual input is planned for
// with all of the job's runs, since it says more about the run than its time does.
func (v *view) assessRun(due time.Time, inputBytes float64) *sizing.Assessment {
	if whole := v.ifOutgrown(inputBytes); whole != nil {
		return whole
	}
	j := v.current(v.calendar.SizeFor(due))
	switch {
	case inputBytes == 0:
		return j
	case j.Runs() > 0 && j.SimilarInput(inputBytes) && v.class(history.Ordinary).SimilarInput(inputBytes):
		return v.assess(j.History, inputBytes)
	}
	return v.assess(v.all, inputBytes)
}

// ifOutgrown returns the assessment of all runs if they show that the job has outgrown the result of its search, and else
// nil. Each class would otherwise lose runs of its own to find that out.
func (v *view) ifOutgrown(inputBytes float64) *sizing.Assessment {
	if !v.guard.BaselineFromSearch || !v.calendar.Varies() {
		return nil
	}
	if whole := v.assess(v.all, inputBytes); whole.HasOutgrownBaseline() {
		return whole
	}
	return nil
}

// expect stores an entry's class and forecast. The entry's result must not be in the view.
func (v *view) expect(e *karasuv1.TunedRun, j *sizing.Assessment, due time.Time, c model.Configuration) {
	class := v.calendar.Expect(due)
	e.Peak, e.Quiet = class.AtPeak(), class.AtQuietTime()
	x := j.Expect(c)
	if x.BaselineSeconds == 0 {
		return
	}
	e.Expected = &karasuv1.RunExpectation{RuntimeSeconds: x.Seconds, BaselineSeconds: x.BaselineSeconds, LateFactor: x.LateFactor, InputBytes: x.InputBytes}
	// The forecasts of another class would confirm that class for any run that is given it.
	if j.InputBytes == 0 {
		j = v.class(history.Ordinary)
	}
	e.Expected.Slowdown = v.slowdown(j, c)
}

// slowdown returns [history.Expectation.Slowdown] from an assessment of ordinary runs, or of one input; 0 is unknown.
func (v *view) slowdown(j *sizing.Assessment, c model.Configuration) float64 {
	ordinary := j.Expect(c)
	if ordinary.BaselineSeconds == 0 {
		return 0
	}
	factor := ordinary.Seconds / ordinary.BaselineSeconds
	if c.MachineType != v.all.Baseline.MachineType { // its cores may be slower
		return factor
	}
	return min(factor, v.maxSlowdown(j, c, ordinary.BaselineSeconds))
}

// maxSlowdown bounds a size by Amdahl's law through the baseline and each smaller size. A size seems slower
// than that if a peak on it was taken for an ordinary run, and would then hide the next peak too.
func (v *view) maxSlowdown(j *sizing.Assessment, c model.Configuration, baselineSeconds float64) float64 {
	// addedWork is how much more of the parallel work each worker has than on the baseline.
	addedWork := func(size model.Configuration) float64 {
		return max(0, float64(v.all.Baseline.ScaleOut)/float64(max(size.ScaleOut, 1))-1)
	}
	parallelShare := 1.0
	for _, tried := range j.TriedSizes {
		if tried.MachineType == c.MachineType && addedWork(tried) > addedWork(c) {
			addedTime := max(0, j.Expect(tried).Seconds/baselineSeconds-1)
			parallelShare = min(parallelShare, addedTime/addedWork(tried))
		}
	}
	return 1 + parallelShare*addedWork(c)
}

// comparisons returns how the history's completed runs compare with baseline runs of their class.
func (v *view) comparisons() map[*history.Run]savings.Comparison {
	out := make(map[*history.Run]savings.Comparison, len(v.all.Runs))
	for _, class := range v.calendar.Classes() {
		j := v.class(class)
		compared := j.Compare()
		for i, original := range j.History.Runs {
			out[original] = compared[&j.All[i]]
		}
	}
	return out
}
