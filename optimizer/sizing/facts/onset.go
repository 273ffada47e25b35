package facts

import (
	"math"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// onset is the beginning of a slowdown that has made a tuned job miss its target twice. The zero value is none.
//
// The job model needs three runs on known sizes to see a change. It may never get them, because
// tuning moves a late job to other sizes.
type onset struct {
	// end is zero while the slowdown lasts.
	start, end time.Time
	// size is the first known one that was slow. It used to take formerSeconds, and then took extraSeconds more.
	size                        model.Configuration
	formerSeconds, extraSeconds float64
}

func (o onset) exists() bool { return !o.start.IsZero() }

func (o onset) lasts() bool { return o.exists() && o.end.IsZero() }

// onsets are those of one job, newest first.
type onsets []onset

func (all onsets) latest() onset {
	if len(all) == 0 {
		return onset{}
	}
	return all[0]
}

// times returns when the slowdowns began and ended.
func (all onsets) times() (out []time.Time) {
	for _, o := range all {
		out = append(out, o.start, o.end)
	}
	return out
}

// findOnsets returns the onsets among chronological runs, except those that turned out to be only a few slow days.
func (j *Job) findOnsets(runs []*history.Run) (all onsets) {
	runs = calc.Filter(runs, func(r *history.Run) bool { return r.Completed() || r.LateAnyway })
	for range params.MaxFollowedChanges {
		first, found := firstSlowRun(runs)
		if !found {
			break
		}
		before := withoutLateTrials(runs[:first], runs[first].Configuration)
		if o := j.onsetBetween(before, runs[first:]); o.exists() {
			o.start = runs[len(before)].Start
			all = append(all, o)
		}
		runs = before
	}
	return all
}

// withoutLateTrials removes the unexpectedly late runs on new sizes from the end of those before a slow run
// on a known size. They were part of the slowdown, but could not reveal it.
func withoutLateTrials(runs []*history.Run, known model.Configuration) []*history.Run {
	for i, r := range slices.Backward(runs) {
		isNew := r.Configuration != known && len(runsLike(r, runs[:i])) == 0
		if !isNew || !missedTarget(r) || r.Surprise() < params.MinOnsetSlowdown {
			return runs[:i+1]
		}
	}
	return nil
}

func (j *Job) onsetBetween(before, slow []*history.Run) onset {
	r := slow[0]
	former := latestLevel(runsLike(r, before))
	o := onset{start: r.Start, size: r.Configuration, formerSeconds: former, extraSeconds: r.RuntimeSeconds - former}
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
		isRepeated := slices.ContainsFunc(calc.First(runs[i+1:], params.ConfirmingStreak), unexpectedlyLate)
		continues := isRepeated && unexpectedlySlow(runs[i+1])
		followsLateTrial := missedTarget(r) && len(withoutLateTrials(runs[:i], r.Configuration)) < i
		if (continues || followsLateTrial) && lateAndSlowerThanEver(r, runs[:i]) {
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
				return params.MinOnsetSlowdown*r.RuntimeSeconds < calc.Median(like, runtimeOf)
			}
			return r != runs[i] && params.ClearlySlower*r.RuntimeSeconds < r.Expected.Seconds
		}
		if calc.All(runs[i:i+params.ConfirmingStreak], isFast) {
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
	beyondNoise := r.RuntimeSeconds > params.ClearlySlower*slices.Max(calc.Map(like, runtimeOf))
	return beyondNoise && r.RuntimeSeconds > params.MinOnsetSlowdown*calc.Median(like, runtimeOf)
}

// runsLike returns the latest of some runs that had the size and the input of r, newest first.
func runsLike(r *history.Run, runs []*history.Run) (like []*history.Run) {
	for _, other := range slices.Backward(runs) {
		if other.Configuration == r.Configuration && other.HadInput(r.Input()) {
			like = append(like, other)
		}
		if len(like) == params.UsualRuns {
			break
		}
	}
	return like
}

// latestLevel returns the typical runtime among runs, newest first. If the latest ones
// repeatedly missed the target, the older ones may precede an earlier slowdown.
func latestLevel(like []*history.Run) float64 {
	if misses := slices.IndexFunc(like, func(r *history.Run) bool { return !missedTarget(r) }); misses >= params.MinRepeats {
		like = like[:misses]
	}
	return calc.Median(like, runtimeOf)
}

func runtimeOf(r *history.Run) float64 { return r.RuntimeSeconds }

// parallelTime returns how long parallel work takes on a size, relative to that of an onset.
func (j *Job) parallelTime(o onset, c model.Configuration) float64 {
	// Job.Cores needs the latest counted run, which depends on the onset.
	cores := func(c model.Configuration) float64 {
		return j.catalog(c.MachineType).WorkingCores() * float64(c.ScaleOut)
	}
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
		if r.HadInput(since[0].Input()) {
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
			seconds = calc.Median(runsLike(latest, since), runtimeOf)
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
		return latestLevel(like)
	}
	share := j.parallelTime(o, r.Configuration)
	linear := o.formerSeconds * min(1, share)
	others := calc.Filter(before, func(other *history.Run) bool {
		differsEnough := calc.LogDistance(j.parallelTime(o, other.Configuration), 1) > math.Log(params.OrdinarySlowdown)
		return differsEnough && other.HadInput(r.Input())
	})
	if len(others) == 0 {
		return linear
	}
	// Two similar sizes would multiply their noise on the way to a distant one.
	farEnough := calc.Filter(others, func(other *history.Run) bool {
		return math.Abs(share-1) <= params.MaxExtrapolation*math.Abs(j.parallelTime(o, other.Configuration)-1)
	})
	if len(farEnough) > 0 {
		others = farEnough
	}
	nearest := calc.MinBy(others, func(other *history.Run) float64 { return math.Abs(j.parallelTime(o, other.Configuration) - share) })
	there := runsLike(nearest, before)
	if missedTarget(there[0]) { // the job has left that size, perhaps because of an earlier slowdown
		there = there[:1]
	}
	parallelSeconds := (latestLevel(there) - o.formerSeconds) / (j.parallelTime(o, nearest.Configuration) - 1)
	return max(linear, o.formerSeconds+parallelSeconds*(share-1))
}

// limitByOnset limits the present runtime of an earlier run on a larger size. The job model slows all
// sizes alike, which would hide the one that is still in time.
func (j *Job) limitByOnset(r *history.Run, seconds float64) float64 {
	o := j.onsets.latest()
	isLarger := o.lasts() && j.parallelTime(o, r.Configuration) < 1
	isEarlier := r.Start.Before(o.start)
	hadPlannedWork := r.HadInput(j.Input()) && len(j.Goal.Arguments) == 0
	if !isLarger || !isEarlier || !hadPlannedWork {
		return seconds
	}
	slowdown := 1 + o.extraSeconds/o.formerSeconds
	return min(seconds, seconds/slowdown+j.extraOn(o, r.Configuration))
}

// admit counts the late runs that were excused as slow days, but are part of a lasting slowdown.
func (all onsets) admit(runs []*history.Run) {
	for _, r := range runs {
		covers := func(o onset) bool { return !r.Start.Before(o.start) && (o.lasts() || r.Start.Before(o.end)) }
		if r.Verdict == history.Excused && r.LateAnyway && slices.ContainsFunc(all, covers) {
			r.Verdict = history.Counts
		}
	}
}

// superseded reports whether a run precedes the onset, on a tuned size that has been measured again since.
func (j *Job) superseded(r *history.Run) bool {
	o := j.onsets.latest()
	if !r.Start.Before(o.start) || r.Configuration == j.History.Baseline {
		return false
	}
	return slices.ContainsFunc(j.On(r.Configuration), func(other *history.Run) bool { return other.Completed() && other.Start.After(o.start) })
}
