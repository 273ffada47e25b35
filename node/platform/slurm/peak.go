package slurm

import (
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// peakMiB returns a job's memory on its fullest node: the highest sum over steps that ran on one node at the same time.
func peakMiB(steps []step) int {
	// The sum rises only when a step starts, so it is enough to look at those moments.
	byStart := slices.SortedStableFunc(slices.Values(steps), func(a, b step) int { return a.start.Compare(b.start) })
	running := map[string][]*step{}
	peak := 0.0
	for i, hosts := range hostsOfSteps(byStart) {
		next := &byStart[i]
		for _, host := range hosts {
			running[host] = append(slices.DeleteFunc(running[host], func(s *step) bool { return s.hasEndedBy(next.start) }), next)
			sum := 0.0
			for _, s := range running[host] {
				sum += s.fullestNodeMiB()
			}
			peak = max(peak, sum)
		}
	}
	return int(math.Ceil(min(peak, math.MaxInt32)))
}

// hostsOfSteps returns the nodes of each step. If any are unknown, all steps get the same one, which can only overstate the peak.
func hostsOfSteps(steps []step) (all [][]string) {
	const maxPlacements = 1 << 20
	left := maxPlacements
	for _, s := range steps {
		hosts, ok := expandHosts(s.nodeList, left)
		if !ok {
			return slices.Repeat([][]string{{""}}, len(steps))
		}
		all, left = append(all, hosts), left-len(hosts)
	}
	return all
}

// hasEndedBy treats a step that starts within the second in which this one ends as its successor.
func (s step) hasEndedBy(moment time.Time) bool {
	return s.kind == launchedStep && !s.end.IsZero() && !s.end.After(moment)
}

// fullestNodeMiB returns the lower of two upper bounds. The total divided by the nodes would miss a heavy first rank.
func (s step) fullestNodeMiB() float64 {
	byTasks := s.taskMiB * float64(ceilDiv(s.tasks, s.nodes))
	return lowerLimit(s.totalMiB, byTasks)
}

var usedAmount = lazyregexp.New(`^(\d{1,18}(?:\.\d{1,6})?)([KMGT]?)$`)

// parseUsedMiB reads a measured amount of memory, or returns 0. Unlike a request, it is in bytes without a suffix.
func parseUsedMiB(text string) float64 {
	m := usedAmount.FindStringSubmatch(text)
	if m == nil {
		return 0
	}
	number, _ := strconv.ParseFloat(m[1], 64) // only digits
	factors := map[string]float64{"": 1.0 / (1 << 20), "K": 1.0 / 1024, "M": 1, "G": 1024, "T": 1 << 20}
	return number * factors[m[2]]
}

// GrantedMiB returns the job's memory on each node, or 0 if the site does not count it.
func (r *Record) GrantedMiB() int { return int(r.MemoryGiB*1024) / max(r.Nodes, 1) }

// ExceededMemory reports whether the job was measured above its grant. Without cgroups, Slurm kills such a job, but does not
// call it OUT_OF_MEMORY. The record may be nil.
func (r *Record) ExceededMemory() bool {
	return r != nil && r.GrantedMiB() > 0 && r.PeakMiB > r.GrantedMiB()
}
