package advisor

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/choice"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
)

// maxGrowthForSpeed limits an answer that seeks speed, as a multiple of the largest size that has run.
const maxGrowthForSpeed = 2

// reach is how large an answer may be. Its zero value is no limit.
type reach struct {
	// cores is a total of [model.Resources.WorkingCores].
	cores float64
	// caveat explains the limit to users.
	caveat string
}

// reachOf keeps an answer near the evidence if speed decides it. Forecasts assume that more cores never hurt, so the largest
// candidate would always win. Such an answer does not go beyond a largest run that was not the fastest. If no sizes are listed,
// it is also within [maxGrowthForSpeed], unless it needs a larger size for a target that is reachable.
//
// allowed are the candidates that no rule objects to. Trials, advice from logs and the growth of a late tuned job have limits of their own.
func (ev *evaluation) reachOf(offers []choice.Offer, allowed []int) reach {
	measured := ev.comparableSizes()
	isInTime := func(c model.Configuration) bool { return ev.typicalSeconds(c) <= ev.goal.Deadline }
	isLate := ev.goal.Deadline > 0 && ev.job.Runs() > 0 && !ev.job.Tuned() && !slices.ContainsFunc(measured, isInTime)
	seeksSpeed := ev.goal.Objective() == search.Runtime && !ev.goal.IsFront()
	if !ev.advising() || ev.job.Logged() || !seeksSpeed && !isLate {
		return reach{}
	}
	r, hasPeaked := ev.peakAmong(measured)
	if !hasPeaked {
		r = reach{maxGrowthForSpeed * ev.largestRunCores(), "the answer is at most twice the largest size on which the job or a related one has run; to consider more, pass --nodes"}
	}
	near := slices.DeleteFunc(slices.Clone(allowed), func(i int) bool { return ev.exceeds(r, ev.configuration(i)) })
	reaches := func(i int) bool { return offers[i].Chance >= reachingChance(len(measured)) }
	needsLarger := slices.ContainsFunc(allowed, reaches) && (!seeksSpeed || !slices.ContainsFunc(near, reaches))
	if len(near) == 0 || !hasPeaked && (ev.listsNodes || needsLarger) {
		return reach{}
	}
	return r
}

// reachingChance is the probability that some size must have for a target to count as reachable, although the job has missed it
// on all of its measured sizes. Runs on one size say nothing about scaling, so no forecast could be confident after them.
func reachingChance(measuredSizes int) float64 {
	if measuredSizes < 2 {
		return likelierThanNot
	}
	return confident
}

// exceeds reports whether a size is beyond a reach. One on which the job has completed never is.
func (t *evidence) exceeds(r reach, c model.Configuration) bool {
	return r.cores > 0 && t.job.Cores(c) > r.cores && t.job.Tried(c) == 0
}

// peakAmong returns the reach of a job whose largest measured size was slower than a smaller one of its machine type.
func (t *evidence) peakAmong(measured []model.Configuration) (_ reach, hasPeaked bool) {
	if len(measured) == 0 {
		return reach{}, false
	}
	largest := slices.MaxFunc(measured, func(a, b model.Configuration) int { return cmp.Compare(t.job.Cores(a), t.job.Cores(b)) })
	for _, c := range measured {
		if c.MachineType == largest.MachineType && t.typicalSeconds(c) < t.typicalSeconds(largest) {
			return reach{t.job.Cores(largest), fmt.Sprintf("no larger size is considered, because the job is already slower on %s than on %s", largest, c)}, true
		}
	}
	return reach{}, false
}

// largestRunCores returns the largest size on which the job or another of its program has completed, or 0. A run with less
// input than is planned for counts in proportion.
func (ev *evaluation) largestRunCores() (cores float64) {
	p := ev.problem
	growthSince := func(inputBytes float64) float64 { return max(1, p.InputBytes/cmp.Or(inputBytes, math.Inf(1))) }
	for _, r := range history.Completed(ev.job.Counted) {
		cores = max(cores, ev.job.Cores(r.Configuration)*growthSince(r.Input()))
	}
	for i := range p.Supports {
		if s := &p.Supports[i]; s.SameProgram(p.Topic) && s.Author != search.PredictionAuthor {
			cores = max(cores, completedRange(p.Supports[i:i+1], p.MostlyAccelerated()).high*growthSince(s.Summary.InputBytes()))
		}
	}
	return cores
}
