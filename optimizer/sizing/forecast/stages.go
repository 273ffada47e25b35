package forecast

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// stageModel joins the stages of one typical run per tried size.
type stageModel struct {
	job *facts.Job
	// runs are those typical runs, smallest size first.
	runs    []*history.Run
	curve   *scaling.Curve
	bySlots map[float64]scaling.Estimate
}

// newStageModel returns nil if no run's stages apply.
func newStageModel(j *facts.Job, anchors []*anchor) *stageModel {
	m, usable := &stageModel{job: j, bySlots: map[float64]scaling.Estimate{}}, replayableRuns(j)
	var profiles []*scaling.Profile
	for _, a := range anchors {
		there := calc.Last(calc.Filter(usable, func(r *history.Run) bool { return r.Configuration == a.on }), params.RecentRuns)
		if len(there) == 0 {
			continue
		}
		slices.SortStableFunc(there, history.ByWork)
		typical := there[len(there)/2]
		m.runs = append(m.runs, typical)
		profiles = append(profiles, typical.Log.Profile.Scaled(a.seconds/typical.Log.Profile.RuntimeSeconds))
	}
	if len(profiles) == 0 {
		return nil
	}
	m.curve = scaling.NewCurve(profiles...)
	return m
}

// replayableRuns returns the runs on the current machine type that are nearest in input, since
// the job last changed if there are any.
func replayableRuns(j *facts.Job) []*history.Run {
	runs := calc.Filter(history.Completed(j.Window), func(r *history.Run) bool {
		return r.Profiled() && r.Configuration.MachineType == j.Current().MachineType && r.Covers(j.Input())
	})
	nearest := calc.MinBy(runs, func(r *history.Run) float64 { return calc.LogDistance(r.Input(), j.Input()) })
	runs = calc.Filter(runs, func(r *history.Run) bool { return j.Similar(r) || r == nearest })
	changed := j.Changed()
	if since := calc.Filter(runs, func(r *history.Run) bool { return !r.Start.Before(changed) }); len(since) > 0 {
		return since
	}
	return runs
}

func (m *stageModel) has(c model.Configuration) bool {
	return slices.ContainsFunc(m.runs, func(r *history.Run) bool { return r.Configuration == c })
}

// near returns the run that is nearest in size.
func (m *stageModel) near(c model.Configuration) *history.Run {
	return calc.MinBy(m.runs, func(r *history.Run) float64 { return calc.LogDistance(m.job.Cores(r.Configuration), m.job.Cores(c)) })
}

func (m *stageModel) predict(c model.Configuration) scaling.Estimate {
	slots := m.job.Slots(m.near(c), c)
	e, known := m.bySlots[slots]
	if !known {
		e = m.curve.Predict(slots)
		m.bySlots[slots] = e
	}
	return e
}

// replay returns a profiled run's runtime on a configuration, relative to its logged runtime.
func (m *stageModel) replay(r *history.Run, c model.Configuration) scaling.Estimate {
	return r.Log.Slowdown(m.job.Slots(r, c))
}

// ReplayedSlowdown returns how many times as long one run would take on a configuration as on the job's
// own. It does not depend on that run's luck. The job must have stages.
func (f *Forecaster) ReplayedSlowdown(c model.Configuration) float64 {
	own := f.job.Own()
	r := f.stages.near(own)
	return f.stages.replay(r, c).Seconds / f.stages.replay(r, own).Seconds
}

// BusySlowdown returns how many times as long the job's stages would take on a configuration as on
// the largest size tried, so that slowdowns do not compound. The job must have stages.
func (f *Forecaster) BusySlowdown(c model.Configuration) float64 {
	r := f.stages.near(f.anchors[len(f.anchors)-1].on)
	p := r.Log.Profile
	return (f.stages.replay(r, c).Seconds*p.RuntimeSeconds - p.DriverSeconds) / r.Log.BusySeconds()
}

// Slowdown returns the factor by which a configuration changes a stored run's runtime, and the
// factor by which that may be too low.
func (f *Forecaster) Slowdown(r *history.Run, c model.Configuration) (factor, margin float64) {
	if c == r.Configuration {
		return 1, 1
	}
	j, from, to := f.job, f.Of(r.Configuration), f.Of(c)
	typical := to.Seconds / from.Seconds
	// heavyShare is the part of the run's time that an ordinary run does not have.
	heavyShare := max(0, 1-params.OrdinarySlowdown*from.Seconds/j.SecondsToday(r))
	margin = 1
	fewPeaks := j.History.Class.AtPeak() && len(j.Cases) < params.UsualRuns
	if (heavyShare > 0 || fewPeaks) && j.Deadline > 0 {
		margin = params.PeakMargin
	}
	otherInputPlanned := j.InputBytes > 0 && !j.Similar(r)
	if !f.HasStages() || !r.Profiled() || otherInputPlanned {
		if j.History.Class.AtPeak() && to.Source != FromRuns {
			// A peak is mostly parallel work, and too rare to learn that from late trials.
			a := f.nearest(c)
			typical = max(typical, a.seconds*j.Cores(a.on)/j.Cores(c)/from.Seconds)
		}
		if heavyShare > 0 && !r.HadInput(j.Input()) {
			if measured, found := f.measuredSlowdown(r, c); found {
				return measured, margin
			}
		}
		// Without stages, a heavy run's extra time is assumed to be parallel work.
		linear := j.Cores(r.Configuration) / j.Cores(c)
		return (1-heavyShare)*typical + heavyShare*max(typical, linear), margin
	}
	// The forecast also knows what a replay does not: measurements and the machine type.
	replayed, like := f.stages.replay(r, c), f.stages.near(r.Configuration)
	correction := typical * f.stages.replay(like, r.Configuration).Seconds / f.stages.replay(like, c).Seconds
	if !j.Similar(r) && c.MachineType == r.Configuration.MachineType {
		correction = max(correction, 1)
	}
	if to.Source != FromRuns || !j.Similar(r) {
		margin *= math.Sqrt(replayed.High / replayed.Seconds)
	}
	return correction * replayed.Seconds, margin
}
