package ensemble

import (
	"cmp"
	"math"

	"gonum.org/v1/gonum/floats"
)

// Input sizes are rounded to the rungs of a ladder. Three rungs fit into each power of two that peers publish.
const rungsPerDoubling = 3

// maxStartBytes is the largest input from which the ladder is followed downwards. A larger one may be
// gigabytes typed as terabytes, and would force all ordinary inputs onto the smallest candidate.
const maxStartBytes = 10e12

func rungOf(inputBytes float64) int { return int(math.Round(rungsPerDoubling * math.Log2(inputBytes))) }

func bytesAt(rung int) float64 { return math.Exp2(float64(rung) / rungsPerDoubling) }

// choose returns the candidate for an input size, given the excesses at that size. More input never gets
// fewer vCPUs or less memory.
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
	for rung := start; rung != goal && len(allowed) > 1; rung += direction {
		choice := bestOf(allowed, q.expectedExcess(q.outlookAt(bytesAt(rung))))
		allowed = q.beyond(allowed, choice, float64(direction))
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

// beyond returns the candidates that have at least the vCPUs and the memory of one of them, or at most if
// the direction is negative.
func (q *question) beyond(candidates []int, from int, direction float64) (out []int) {
	const tolerance = 1e-9
	for _, i := range candidates {
		cores, memory := q.sites[i].cores-q.sites[from].cores, q.sites[i].memory-q.sites[from].memory
		if direction*cores >= -tolerance && direction*memory >= -tolerance {
			out = append(out, i)
		}
	}
	return out
}
