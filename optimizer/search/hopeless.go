package search

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model/ensemble"
)

// hopelessChance is the probability that any open candidate keeps to the limits below which a
// search without an answer advises to stop.
const hopelessChance = 0.05

// anyKeeps is the probability that a run on at least one open candidate ends within its
// limit. Within a hypothesis candidates mostly rise and fall together with the level, so
// it is that of the best one there; it is 1 where nothing limits a candidate.
//
// A level that is borrowed of others must not end a search by itself: where the
// hypotheses with the search's own guess are more hopeful, theirs counts.
func (s *state) anyKeeps(m *ensemble.Mixture, noiseSD float64) float64 {
	var sum, weight [2]float64 // own level, borrowed level
	for h, w := range m.Weight {
		if w == 0 {
			continue
		}
		k := 0
		if m.Borrowed != nil && m.Borrowed[h] {
			k = 1
		}
		best := 0.
		for i, open := range s.open {
			if !open {
				continue
			}
			p := s.history.success[i]
			if !math.IsInf(s.limit[i], 1) {
				p *= ensemble.NormalCDF((s.limit[i] - m.Mean[h][i]) / math.Sqrt(m.Variance[h][i]+noiseSD*noiseSD))
			}
			best = max(best, p)
		}
		sum[k] += w * best
		weight[k] += w
	}
	p := sum[0] + sum[1]
	if weight[0] > 0 {
		p = max(p, sum[0]/weight[0])
	}
	return min(p, 1)
}

const (
	// minTimedRuns is the number of runs with a runtime that a search needs before it calls its limits hopeless.
	minTimedRuns = 2
	// rescueChancePerFailure, times the failures of a job that has only failed, is the probability of success that
	// some open candidate needs.
	rescueChancePerFailure = 0.02
	// maxFailedRuns limits the cost of a job that only fails, whatever sizes are left.
	maxFailedRuns = 10
	// minSuccessOfUntriedGPU keeps a search from going on only to try GPUs that probably lack the memory for the job.
	minSuccessOfUntriedGPU = 0.5
)

// giveUpIfBroken advises to stop if every run has failed, and no open candidate is likely to do better. It
// reports whether it did.
func (s *state) giveUpIfBroken(e *Evaluation) bool {
	h, bestChance := s.history, 0.0
	for _, t := range h.tallies {
		if t.failed < t.runs {
			return false
		}
	}
	for i, isOpen := range s.open {
		if isOpen {
			bestChance = max(bestChance, h.success[i])
		}
	}
	isHopeless := h.runs >= minRuns && bestChance < rescueChancePerFailure*float64(h.runs)
	if !isHopeless && h.runs < maxFailedRuns {
		return false
	}
	e.Stop = true
	largest := slices.MaxFunc(h.tallies, func(a, b tally) int { return cmp.Compare(a.memoryGiB, b.memoryGiB) })
	e.Reason = fmt.Sprintf("all %d runs failed, on sizes up to %s; read the job's logs and fix it, or list only sizes that suit it", h.runs, largest.configuration)
	return true
}

// giveUp advises to stop where, after minRuns runs without an answer, it is unlikely that
// any candidate keeps to the limits, and names the likeliest. It first tries each kind of GPU that may be faster.
func (s *state) giveUp(e *Evaluation, m *ensemble.Mixture, noiseSD float64) {
	if e.Next < 0 || e.Incumbent >= 0 || s.history.runs < minRuns {
		return
	}
	if s.giveUpIfBroken(e) || s.history.timedRuns() < minTimedRuns { // failures say nothing about the runtime
		return
	}
	anyKeeps := s.anyKeeps(m, noiseSD)
	for i, o := range s.open {
		if o && !math.IsInf(s.limit[i], 1) { // as it is stated
			anyKeeps = max(anyKeeps, e.Predictions[i].MeetsTarget)
		}
	}
	if anyKeeps >= hopelessChance {
		return
	}
	// Of equally hopeless ones, the one that is nearest to its limit.
	open := make([]int, 0, len(s.open))
	for i, o := range s.open {
		if o {
			open = append(open, i)
		}
	}
	excess := func(i int) float64 {
		if math.IsInf(s.limit[i], 1) {
			return -math.Log(s.history.success[i])
		}
		return e.Predictions[i].LogMean - s.limit[i] - math.Log(s.history.success[i])
	}
	byExcess := func(a, b int) int { return cmp.Compare(excess(a), excess(b)) }
	onUntriedGPUs := slices.DeleteFunc(slices.Clone(open), func(i int) bool {
		return !s.limited(i) || s.history.success[i] < minSuccessOfUntriedGPU || !s.mayHaveFasterGPUs(&s.problem.Candidates[i])
	})
	if len(onUntriedGPUs) > 0 {
		e.Next = slices.MinFunc(onUntriedGPUs, byExcess)
		e.Stop, e.Reason = false, "the job has not run on this kind of GPU, which may be several times faster than predicted"
		return
	}
	closest := slices.MinFunc(open, byExcess)
	wanted := "meets the limits"
	if math.IsInf(s.limit[closest], 1) {
		wanted = "completes"
	}
	chance := "less than 1%"
	if anyKeeps >= .01 {
		chance = fmt.Sprintf("%.0f%%", 100*anyKeeps)
	}
	e.Stop = true
	e.Reason = fmt.Sprintf("probably no candidate %s: the probability that any of the remaining %d does is %s, and of those %s comes closest",
		wanted, len(open), chance, s.problem.Candidates[closest].Configuration)
}
