package peerindex

import (
	"cmp"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/search"
)

// VotesOf returns each job's share of its organisation's one vote.
func VotesOf(jobs []search.Support) []float64 {
	counts := map[string]float64{}
	for i := range jobs {
		counts[jobs[i].OwnerID()]++
	}
	votes := make([]float64, len(jobs))
	for i := range jobs {
		votes[i] = 1 / counts[jobs[i].OwnerID()]
	}
	return votes
}

// VoteTolerance absorbs the rounding of sums of votes.
const VoteTolerance = 1e-9

// MedianByVote returns the weighted median of values. If the votes split evenly, it is the mean of the two
// middle values.
func MedianByVote(values, votes []float64) float64 {
	order, total := make([]int, len(values)), 0.0
	for i := range order {
		order[i], total = i, total+votes[i]
	}
	slices.SortFunc(order, func(i, k int) int { return cmp.Compare(values[i], values[k]) })
	below, middle := votes[order[0]], 0
	for ; below < total/2-VoteTolerance; below += votes[order[middle]] {
		middle++
	}
	if isEven := below < total/2+VoteTolerance; isEven {
		return (values[order[middle]] + values[order[middle+1]]) / 2
	}
	return values[order[middle]]
}

// AcceleratedByVote reports whether most votes are for jobs that mostly ran with accelerators. known is
// false without jobs.
func AcceleratedByVote(jobs []search.Support) (accelerated, known bool) {
	lead := 0.0
	for i, vote := range VotesOf(jobs) {
		switch {
		case mostlyAccelerated(&jobs[i].Summary):
			lead += vote
		case !jobs[i].Summary.HasUnknownAccelerators():
			lead -= vote
		}
	}
	return lead > VoteTolerance, len(jobs) > 0
}

// TypeVotes returns the votes of the jobs that completed on each machine type.
func TypeVotes(jobs []search.Support) map[string]float64 {
	out := map[string]float64{}
	var counted []string
	for i, vote := range VotesOf(jobs) {
		counted = counted[:0]
		for _, p := range jobs[i].Summary.Points {
			if name := p.Configuration.MachineType; p.Outcome() == model.OK && !slices.Contains(counted, name) {
				counted = append(counted, name)
				out[name] += vote
			}
		}
	}
	return out
}

// mostlyAccelerated reports whether more than half of a workload's configurations have
// accelerators.
func mostlyAccelerated(s *model.Summary) bool {
	n := 0
	for i := range s.Points {
		if s.Points[i].Resources.Accelerated {
			n++
		}
	}
	return 2*n > len(s.Points)
}
