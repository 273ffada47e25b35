package facts

import (
	"math"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/calc"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/seq"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
)

// onset is the beginning of a slowdown that has made a tuned job miss its target twice. The zero value is none.
//
// The job model needs three runs on known sizes to see a change. It may never get them, because
// tuning moves a late job to other sizes.
type onset struct {
	// end is zero while the slowdown lasts.
	start, end time.Time
	// size is that of the first slow run. It used to take formerSeconds, and then took extraSeconds more.
	size                        model.Configuration
	formerSeconds, extraSeconds float64
}

func (o onset) exists() bool { return !o.start.IsZero() }

func (o onset) lasts() bool { return o.exists() && o.end.IsZero() }

// findOnset returns the latest onset among chronological runs, unless later runs show that it was only a few slow days.
func (j *Job) findOnset(runs []*history.Run) onset {
	runs = seq.Filter(runs, func(r *history.Run) bool { return r.Completed() || r.LateAnyway })
	first, found := firstSlowRun(runs)
	if !found {
		return onset{}
	}
	before, r := runs[:first], runs[first]
	former := seq.Median(runsLike(r, before), runtimeOf)
	o := onset{start: r.Start, size: r.Configuration, formerSeconds: former, extraSeconds: r.RuntimeSeconds - former}
	slow := runs[first:]
	if last, ended := firstFastRun(slow); ended {
		slow, o.end = slow[:last], slow[last].Start
	}
	if j.hasRecovered(o, before, slow) {
		return onset{}
	}
	return o
}

// firstSlowRun returns the index at which the latest series of unexpectedly late runs began.
func firstSlowRun(runs []*history.Run) (first int, found bool) {
	for i, r := range slices.Backward(runs) {
		if found && first-i > params.ConfirmingStreak {
			break
		}
		isRepeated := slices.ContainsFunc(seq.First(runs[i+1:], params.ConfirmingStreak), unexpectedlyLate)
		if isRepeated && lateAndSlowerThanEver(r, runs[:i]) && unexpectedlySlow(runs[i+1]) {
			first, found = i, true
		}
	}
	return first, found
}

// firstFastRun returns the index at which a slowdown ended, among the runs since its onset.
func firstFastRun(runs []*history.Run) (first int, found bool) {
	for i := params.ConfirmingStreak; i+params.ConfirmingStreak <= len(runs); i++ {
		isFast := func(r *history.Run) bool {
			if like := runsLike(r, runs[:i]); len(like) > 0 {
				return params.MinOnsetSlowdown*r.RuntimeSeconds < seq.Median(like, runtimeOf)
			}
			return r != runs[i] && params.ClearlySlower*r.RuntimeSeconds < r.Expected.Seconds
		}
		if seq.All(runs[i:i+params.ConfirmingStreak], isFast) {
			return i, true
		}
	}
	return 0, false
}

func missedTarget(r *history.Run) bool { return r.Late && r.Deadline > 0 }

func unexpectedlySlow(r *history.Run) bool {
	expected := r.Expected.Seconds * r.Expected.Growth(r.Input())
	return expected > 0 && r.RuntimeSeconds > params.ClearlySlower*expected
}

func unexpectedlyLate(r *history.Run) bool { return missedTarget(r) && unexpectedlySlow(r) }

func lateAndSlowerThanEver(r *history.Run, earlier []*history.Run) bool {
	if !missedTarget(r) {
		return false
	}
	like := runsLike(r, earlier)
	if len(like) == 0 {
		return false
	}
	beyondNoise := r.RuntimeSeconds > params.ClearlySlower*slices.Max(seq.Map(like, runtimeOf))
	return beyondNoise && r.RuntimeSeconds > params.MinOnsetSlowdown*seq.Median(like, runtimeOf)
}

// runsLike returns the latest of some runs that had the size and the input of r, newest first.
func runsLike(r *history.Run, runs []*history.Run) (like []*history.Run) {
	for _, other := range slices.Backward(runs) {
		if other.Configuration == r.Configuration && hadInput(other, r.Input()) {
			like = append(like, other)
		}
		if len(like) == params.UsualRuns {
			break
		}
	}
	return like
}

func hadInput(r *history.Run, bytes float64) bool {
	return calc.LogDistance(r.Input(), bytes) <= math.Log(params.SameInput)
}

func runtimeOf(r *history.Run) float64 { return r.RuntimeSeconds }

// parallelTime returns how long parallel work takes on a size, relative to that of an onset.
func (j *Job) parallelTime(o onset, c model.Configuration) float64 {
	// Job.Cores needs the latest counted run, which depends on the onset.
	cores := func(c model.Configuration) float64 { return j.catalog(c.MachineType).VCPUs * float64(c.ScaleOut) }
	return calc.Ratio(cores(o.size), cores(c))
}

// extraOn returns the time that a slowdown adds on a size at a minimum, which it does if it is parallel work.
func (j *Job) extraOn(o onset, c model.Configuration) float64 {
	return o.extraSeconds * min(1, j.parallelTime(o, c))
}

// hasRecovered reports whether some size is nearer to its former runtime than to what a slowdown would make of it.
func (j *Job) hasRecovered(o onset, before, since []*history.Run) bool {
	latestOn := map[model.Configuration]*history.Run{}
	for _, r := range since {
		if hadInput(r, since[0].Input()) {
			latestOn[r.Configuration] = r
		}
	}
	for c, latest := range latestOn {
		if isOverruled := latest.Start.Before(latestOn[o.size].Start); isOverruled {
			continue
		}
		former := j.formerSeconds(o, latest, before)
		halfway := former + j.extraOn(o, c)/2
		seconds := latest.RuntimeSeconds
		if c != o.size { // a smaller contrast needs more runs
			seconds = seq.Median(runsLike(latest, since), runtimeOf)
		}
		if isDecisive := halfway > params.ClearlySlower*former; isDecisive && seconds < halfway {
			return true
		}
	}
	return false
}

// formerSeconds estimates what a run would have taken before an onset. For a new size, it applies Amdahl's
// law to the onset's size and the nearest other one. Without another, it assumes linear scaling.
func (j *Job) formerSeconds(o onset, r *history.Run, before []*history.Run) float64 {
	if like := runsLike(r, before); len(like) > 0 {
		return seq.Median(like, runtimeOf)
	}
	share := j.parallelTime(o, r.Configuration)
	linear := o.formerSeconds * min(1, share)
	others := seq.Filter(before, func(other *history.Run) bool {
		differsEnough := calc.LogDistance(j.parallelTime(o, other.Configuration), 1) > math.Log(params.OrdinarySlowdown)
		return differsEnough && hadInput(other, r.Input())
	})
	if len(others) == 0 {
		return linear
	}
	nearest := seq.MinBy(others, func(other *history.Run) float64 { return math.Abs(j.parallelTime(o, other.Configuration) - share) })
	parallelSeconds := (seq.Median(runsLike(nearest, before), runtimeOf) - o.formerSeconds) / (j.parallelTime(o, nearest.Configuration) - 1)
	return max(linear, o.formerSeconds+parallelSeconds*(share-1))
}

// limitByOnset limits the present runtime of an earlier run on a larger size. The job model slows all
// sizes alike, which would hide the one that is still in time.
func (j *Job) limitByOnset(r *history.Run, seconds float64) float64 {
	isLarger := j.onset.lasts() && j.parallelTime(j.onset, r.Configuration) < 1
	isEarlier := r.Start.Before(j.onset.start)
	hadPlannedWork := hadInput(r, j.Input()) && len(j.Goal.Arguments) == 0
	if !isLarger || !isEarlier || !hadPlannedWork {
		return seconds
	}
	slowdown := 1 + j.onset.extraSeconds/j.onset.formerSeconds
	return min(seconds, seconds/slowdown+j.extraOn(j.onset, r.Configuration))
}

// admitSinceOnset counts the late runs that were excused as slow days, but are part of a lasting slowdown.
func (j *Job) admitSinceOnset(runs []*history.Run) {
	if !j.onset.exists() {
		return
	}
	for _, r := range runs {
		beforeEnd := j.onset.lasts() || r.Start.Before(j.onset.end)
		if r.LateAnyway && beforeEnd && !r.Start.Before(j.onset.start) {
			r.Excluded = false
		}
	}
}

// superseded reports whether a run precedes the onset, on a tuned size that has been measured again since.
func (j *Job) superseded(r *history.Run) bool {
	if !r.Start.Before(j.onset.start) || r.Configuration == j.History.Baseline {
		return false
	}
	return slices.ContainsFunc(j.On(r.Configuration), func(other *history.Run) bool { return other.Completed() && other.Start.After(j.onset.start) })
}
