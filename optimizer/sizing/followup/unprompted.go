package followup

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
)

// Part is the part of a job that explains most of a change: a stage, or the time outside stages.
type Part struct {
	Stage int
	Site  string
	// Before and After are its median time. Before is 0 if it was not among the longest stages.
	Before, After float64
	// TaskTime is true if those sum its tasks, and false if they are wall time.
	TaskTime bool
}

// ownDrifts returns the job model's change points that are beyond doubt, and that no change of settings explains.
func ownDrifts(j *facts.Job) []job.Change {
	spells := j.Spells()
	all := &Record{Drifts: j.Changes()}
	return calc.Filter(all.Drifts, func(d job.Change) bool {
		for i := 1; i < len(spells); i++ {
			// The job model finds a change point up to a few runs late.
			previous, first := spells[i-1].Runs, calc.First(spells[i].Runs, params.ConfirmingStreak)
			if d.Start.After(previous[len(previous)-1].Start) && !d.Start.After(first[len(first)-1].Start) {
				return false
			}
		}
		before, after := all.around(j, d)
		return len(after) > 0 && !withinNoise(before, after)
	})
}

// around returns the completed runs on each side of a drift that have the setup of its first run.
func (r *Record) around(j *facts.Job, d job.Change) (before, after []*history.Run) {
	runs := history.Completed(j.Counted)
	first := slices.IndexFunc(runs, func(run *history.Run) bool { return run.Start.Equal(d.Start) })
	if first < 0 {
		return nil, nil
	}
	return r.between(alike(j, runs[first]), d.Start)
}

// followDrifts explains the drifts.
func (r *Record) followDrifts(j *facts.Job) {
	for _, d := range r.Drifts {
		before, after := r.around(j, d)
		c := explain(j, before, after)
		c.Drift, c.Runs = &d, d.Runs
		r.Changes = append(r.Changes, c)
	}
}

// alike returns the completed runs on the same setup as one, or else on the same configuration.
func alike(j *facts.Job, run *history.Run) []*history.Run {
	for _, s := range j.Spells() {
		if slices.Contains(s.Runs, run) {
			return history.Completed(s.Runs)
		}
	}
	return history.Completed(j.On(run.Configuration))
}

// followCost finds the rises in cost that the job model does not report, because the input explains
// them or the runtime is unchanged.
func (r *Record) followCost(j *facts.Job) {
	if j.Latest.Log.Kind() != sparklog.KindBatch {
		return
	}
	for _, s := range j.Spells() {
		runs := history.Completed(s.Runs)
		if len(runs) == 0 {
			continue
		}
		runs, last := r.between(runs, runs[len(runs)-1].Start)
		runs = append(runs, last...)
		cost, _ := costOf(j, runs)
		if at := rise(calc.Map(runs, func(run *history.Run) float64 { return math.Log(cost(run)) })); at > 0 {
			r.Changes = append(r.Changes, explain(j, runs[:at], runs[at:]))
		}
	}
}

// rise returns the index from which logarithms are lastingly higher, or 0.
func rise(values []float64) int {
	at, score := bestSplit(values)
	if score < params.RiseSDs {
		return 0
	}
	identity := func(v float64) float64 { return v }
	low, high := calc.Median(values[:at], identity), calc.Median(values[at:], identity)
	middle, streak, longest := (low+high)/2, 0, 0
	for _, v := range values[:at] {
		if streak++; v < middle {
			streak = 0
		}
		longest = max(longest, streak)
	}
	// Steady growth has no date, and a busy period that the job has had before is part of its rhythm.
	next, previous := values[at:at+params.ConfirmingStreak], values[at-params.ConfirmingStreak:at]
	sudden := slices.Min(next) > middle && calc.Median(next, identity)-calc.Median(previous, identity) > (high-low)/2
	lasting := calc.Median(calc.Last(values, params.ConfirmingStreak), identity) > middle && len(values)-at >= longest+params.ConfirmingStreak
	if high-low < math.Log(params.OrdinarySlowdown) || !sudden || !lasting {
		return 0
	}
	return at
}

// bestSplit returns the split with the highest two-sample t statistic for a rise.
func bestSplit(values []float64) (at int, score float64) {
	var total, squares, head float64
	for _, v := range values {
		total, squares = total+v, squares+v*v
	}
	for i, v := range values {
		n, m := float64(i), float64(len(values)-i)
		if min(n, m) >= params.ConfirmingStreak {
			tail := total - head
			residuals := max(0, squares-head*head/n-tail*tail/m)
			variance := (residuals + params.PriorNoiseRuns*square(params.PriorNoise)) / (n + m - 2 + params.PriorNoiseRuns)
			if t := (tail/m - head/n) / math.Sqrt(variance*(1/n+1/m)); t > score {
				at, score = i, t
			}
		}
		head += v
	}
	return at, score
}

// explain describes how a job changed by itself between completed runs. There must be a later one.
func explain(j *facts.Job, before, after []*history.Run) *Change {
	c := &Change{Start: after[0].Start, Cause: Unknown, Runs: len(after)}
	before, after = calc.Last(before, params.RecentRuns), calc.First(after, params.RecentRuns)
	c.Before, c.After = sideOf(j, before), sideOf(j, after)
	if len(before) == 0 {
		c.Verdict = Incomparable
		return c
	}
	cost, _ := costOf(j, slices.Concat(before, after))
	costChange := math.Log(calc.Median(after, cost) / calc.Median(before, cost))
	inputChange := math.Log(calc.Ratio(c.After.InputBytes, c.Before.InputBytes))
	m := compare(j, before, after)
	if m.verdict == Incomparable || inputChange/costChange >= params.MinExplainedShare && math.Abs(inputChange) >= math.Log(params.PeakMargin) {
		if c.Cause, c.Verdict = Input, Costlier; costChange < 0 {
			c.Verdict = Cheaper
		}
		return c
	}
	c.Verdict, c.Before, c.After = m.verdict, m.before, m.after
	c.Cause, c.Part = largestPart(calc.Filter(before, (*history.Run).Profiled), calc.Filter(after, (*history.Run).Profiled))
	return c
}

// largestPart returns the part whose time changed most, if it explains enough. If the runtime is
// unchanged, it compares task time.
func largestPart(before, after []*history.Run) (cause Cause, part *Part) {
	if len(before) == 0 || len(after) == 0 {
		return Unknown, nil
	}
	taskTime := calc.LogDistance(calc.Median(before, seconds), calc.Median(after, seconds)) < math.Log(params.MaxExtraLateness)
	whole := seconds
	if taskTime {
		whole = func(r *history.Run) float64 { return r.Log.TaskSeconds }
	}
	total := calc.Median(after, whole) - calc.Median(before, whole)
	cause, best := Unknown, params.MinExplainedShare
	consider := func(c Cause, p Part, of measure) {
		p.Before, p.After, p.TaskTime = calc.Median(before, of), calc.Median(after, of), taskTime
		if explained := (p.After - p.Before) / total; total != 0 && explained > best && calc.LogDistance(p.Before+1, p.After+1) > params.MinResponse {
			cause, part, best = c, &p, explained
		}
	}
	if !taskTime {
		consider(Driver, Part{}, func(r *history.Run) float64 { return r.Log.Profile.DriverSeconds })
	}
	slowest := after[len(after)-1]
	if total < 0 {
		slowest = before[len(before)-1]
	}
	for _, s := range slowest.Log.Trail.Stages {
		consider(Stage, Part{Stage: s.ID, Site: s.Site}, func(r *history.Run) float64 { return timeOf(r, s, slowest, taskTime) })
	}
	return cause, part
}

// timeOf returns the time of a run's counterpart to another run's stage, or 0. If an edit has moved
// the stage's line, the counterpart has its ID and a place that the other run lacks.
func timeOf(r *history.Run, stage sparklog.StageTime, other *history.Run, taskTime bool) float64 {
	at := func(run *history.Run, p sparklog.Place) int {
		return slices.IndexFunc(run.Log.Trail.Stages, func(s sparklog.StageTime) bool { return s.Place == p })
	}
	stages, i := r.Log.Trail.Stages, at(r, stage.Place)
	if i < 0 {
		i = slices.IndexFunc(stages, func(s sparklog.StageTime) bool { return s.ID == stage.ID && at(other, s.Place) < 0 })
	}
	switch {
	case i < 0:
		return 0
	case taskTime:
		return stages[i].TaskSeconds
	}
	return stages[i].Seconds
}
