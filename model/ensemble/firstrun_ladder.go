package ensemble

import (
	"cmp"
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"
)

// Input sizes are rounded to the rungs of a ladder. Three rungs fit into each power of two that peers publish.
const rungsPerDoubling = 3

// maxStartBytes is the largest input from which the ladder is followed downwards. A larger one may be
// gigabytes typed as terabytes, and would force all ordinary inputs onto the smallest candidate.
const maxStartBytes = 10e12

func rungOf(inputBytes float64) int { return int(math.Round(rungsPerDoubling * math.Log2(inputBytes))) }

func bytesAt(rung int) float64 { return math.Exp2(float64(rung) / rungsPerDoubling) }

// choose returns the candidate for an input size, given the excesses at that size. The choice for more
// input always [question.covers] that for less.
//
// The choice is free at the pool's median input, where most is known. From there, it follows the ladder, and
// on each rung takes the best candidate that does not step back from the previous rung's.
func (q *question) choose(inputBytes float64, excess []float64) int {
	if inputBytes == 0 {
		return floats.MinIdx(excess)
	}
	start, goal := rungOf(q.pool.frame.inputBytes), rungOf(inputBytes)
	if q.pool.frame.inputBytes > maxStartBytes {
		start = rungOf(referenceInputBytes)
	}
	direction := cmp.Compare(goal, start)
	allowed := make([]int, len(q.sites))
	for i := range allowed {
		allowed[i] = i
	}
	previous := -1
	for rung := start; rung != goal && len(allowed) > 1; rung += direction {
		choice := bestOf(allowed, q.expectedExcess(q.outlookAt(bytesAt(rung))))
		if choice == previous {
			continue
		}
		previous = choice
		allowed = slices.DeleteFunc(allowed, func(i int) bool {
			if direction > 0 {
				return !q.covers(i, choice)
			}
			return !q.covers(choice, i)
		})
	}
	return bestOf(allowed, excess)
}

func bestOf(candidates []int, excess []float64) int {
	best := candidates[0]
	for _, i := range candidates {
		if excess[i] < excess[best] {
			best = i
		}
	}
	return best
}

// covers reports whether a candidate may be chosen for more input than another was. It needs at least the
// other's memory and vCPUs. If no candidate with its memory has that many vCPUs, the most that there are
// suffice, because too little memory does more harm.
func (q *question) covers(larger, smaller int) bool {
	const tolerance = 1e-9
	x, other, mostCores := &q.sites[larger], &q.sites[smaller], math.Inf(-1)
	if x.memory < other.memory-tolerance {
		return false
	}
	for i := range q.sites {
		if q.sites[i].memory >= x.memory-tolerance {
			mostCores = max(mostCores, q.sites[i].cores)
		}
	}
	return x.cores >= min(other.cores, mostCores)-tolerance
}
