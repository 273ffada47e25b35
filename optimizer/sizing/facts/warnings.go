package facts

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
)

// Killed returns the applications whose log just stops, and after which the job has started again.
// The others may still be running.
func (j *Job) Killed() (out []*history.Run) {
	if len(j.History.Killed) == 0 || len(j.Window) == 0 {
		return nil
	}
	lastStart := j.Window[len(j.Window)-1].Start
	for _, r := range j.History.Killed {
		if r.Start.After(lastStart) {
			lastStart = r.Start
		}
	}
	for _, r := range history.Wrap(j.History.Killed) {
		startedAgain := lastStart.After(r.Start.Add(r.Runtime()))
		if startedAgain && lastStart.Sub(r.Start) <= params.Window {
			r.Outcome = model.Timeout
			out = append(out, r)
		}
	}
	return out
}

// recentFailures returns the logged runs of the last [params.SpendDays] that did not succeed.
func (j *Job) recentFailures() []*history.Run {
	return calc.Filter(j.Window, func(r *history.Run) bool {
		recent := j.Window[len(j.Window)-1].Start.Sub(r.Start) < params.SpendDays*params.Day
		return recent && r.Outcome != model.OK && r.Logged()
	})
}

// Failures returns the causes of the recent failed runs that have logs, the most frequent first.
func (j *Job) Failures() (out []finding.Finding) {
	index := map[sparklog.Cause]int{}
	for _, r := range slices.Backward(j.recentFailures()) {
		if i, seen := index[r.Log.Failure.Cause]; seen {
			out[i].Figures[0]++
			continue
		}
		index[r.Log.Failure.Cause] = len(out)
		out = append(out, finding.New(finding.Failure, 1, float64(r.Start.Unix())).With(r.Log.Failure.String()))
	}
	slices.SortStableFunc(out, func(a, b finding.Finding) int { return cmp.Compare(b.Figures[0], a.Figures[0]) })
	return out
}

// LostWork returns the number and the cost in USD of the recent runs that failed after completing a
// stage, so that a checkpoint could have shortened their retries. Failed trials and a lack of
// memory have other remedies.
func (j *Job) LostWork() (runs int, usd float64) {
	for _, r := range j.recentFailures() {
		otherRemedy := r.Chosen || r.Trial || r.RanOutOfMemory()
		if otherRemedy || r.Log.Stages == 0 || r.Log.Kind() != sparklog.KindBatch {
			continue
		}
		runs++
		if spent := j.Machine(r.Configuration).Spent(&r.Run); spent != nil {
			usd += *spent
		}
	}
	return runs, usd
}

// Warnings returns what the job's recent runs show that no proposal addresses.
func (j *Job) Warnings() []finding.Finding {
	out := j.failing()
	if killed := j.Killed(); len(killed) > 0 {
		out = append(out, finding.New(finding.Killed, float64(len(killed))))
	}
	if v := j.Latest.Log; v != nil && v.LostExecutors > 0 && j.Latest.Outcome == model.OK {
		out = append(out, finding.New(finding.LostExecutors, float64(v.LostExecutors)))
	}
	if v := j.Latest.Log; v != nil && v.GPUs && !j.OnNodes() {
		out = append(out, finding.New(finding.GPUUnpriced))
	}
	return slices.Concat(out, j.grantedLess(), j.inputGrowth(), j.inputFall())
}

// LatestFailures returns the production runs since the last that succeeded, oldest first. Without dates, there are none.
func (j *Job) LatestFailures() []*history.Run {
	runs := history.Chronological(slices.Concat(history.Production(j.Window), j.Killed()))
	first := len(runs)
	for first > 0 && runs[first-1].Outcome != model.OK {
		first--
	}
	if first < len(runs) && runs[len(runs)-1].Start.IsZero() {
		return nil
	}
	return runs[first:]
}

// WhyFailing returns a clause for users if several of those had the size on which the job last completed, or "".
func (j *Job) WhyFailing() string {
	if j.Runs() == 0 {
		return ""
	}
	count := calc.Count(j.LatestFailures(), func(r *history.Run) bool { return r.Configuration == j.Current() })
	if count < params.ConclusiveFailures {
		return ""
	}
	return fmt.Sprintf("the job's last %d runs on %s failed", count, j.Current())
}

func (j *Job) failing() []finding.Finding {
	runs := j.LatestFailures()
	switch streak := len(runs); {
	case streak > 1:
		f := finding.New(finding.Failing, float64(streak))
		if last := runs[len(runs)-1]; last.Logged() {
			f.Remedy = last.Log.Failure.String()
		}
		return []finding.Finding{f}
	case streak == 1 && j.Runs() > 0:
		return []finding.Finding{finding.New(finding.LatestFailed)}
	}
	return nil
}

func (j *Job) grantedLess() []finding.Finding {
	short := calc.Filter(calc.Last(j.Cases, params.RecentRuns), func(r *history.Run) bool { return r.Logged() && r.Log.GrantedLess() })
	if len(short) == 0 {
		return nil
	}
	worst := calc.MinBy(short, func(r *history.Run) float64 { return float64(r.Log.Cluster.MaxExecutors) }).Log
	return []finding.Finding{finding.New(finding.GrantedLess, float64(len(short)), float64(worst.Instances), float64(worst.Cluster.MaxExecutors))}
}

// inputGrowth compares the first and the last quarter of the runs.
func (j *Job) inputGrowth() []finding.Finding {
	n := len(j.Cases)
	if n < params.TrendRuns || j.InputBytes > 0 {
		return nil
	}
	early, middle, late := j.Cases[:n/4], j.Cases[n/4:n-n/4], j.Cases[n-n/4:]
	from, via, to := calc.Median(early, (*history.Run).Input), calc.Median(middle, (*history.Run).Input), calc.Median(late, (*history.Run).Input)
	days := late[len(late)/2].Start.Sub(early[len(early)/2].Start) / params.Day
	grewSteadily := from > 0 && via > from && to > params.NotableGrowth*from
	if !grewSteadily || days < params.NotableGrowthDays {
		return nil
	}
	return []finding.Finding{finding.New(finding.InputGrowth, from, to, float64(days))}
}

// PlansForFormerInput reports whether a target must hold for an input far above all in the later half of the job's runs.
func (j *Job) PlansForFormerInput() bool {
	if len(j.Cases) < params.TrendRuns || j.InputBytes > 0 || j.Deadline == 0 {
		return false
	}
	inputs := calc.Map(j.Cases, (*history.Run).Input)
	earlier, later := inputs[:len(inputs)/2], inputs[len(inputs)/2:]
	hasFallen := stats.Median(earlier) > params.NotableGrowth*stats.Median(later)
	return hasFallen && j.Latest.Input() > 0 && j.PeakInput > params.MaxInputGrowth*slices.Max(later)
}

func (j *Job) inputFall() []finding.Finding {
	if !j.PlansForFormerInput() {
		return nil
	}
	return []finding.Finding{finding.New(finding.InputFall, j.Latest.Input(), j.PeakInput)}
}
