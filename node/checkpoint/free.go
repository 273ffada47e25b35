package checkpoint

import (
	optimizer "github.com/karasu-project/karasu/optimizer/checkpoint"
)

// A cut is free if it writes nothing new: it follows a write that a retry can skip, releases the
// shuffle files of a finished query, or needs only outputs that are already persisted. The goal
// limits writes, so free cuts do not count towards its number of cuts.

// freeRounds bounds how often a plan is solved again with more cuts for those that turned
// out to be free.
const freeRounds = 4

// paid finds at most a.limit cuts that are not free, with the free ones among them, and what up
// to wide ones of any kind reach. For a mix or the peak, there is one cut in any case.
func (v *solver) paid(a attempt, wide int, free func(optimizer.Cut) bool) (*solution, error) {
	k := a.limit
	s, err := v.cuts(a, wide)
	for asked, round := k, 0; err == nil && round < freeRounds && !singleCut(v.goal.message.GetObjective()); round++ {
		n := min(k+s.free(free), optimizer.MaxCuts)
		if n <= asked {
			break
		}
		var wider *solution
		if wider, err = v.cuts(attempt{limit: n, chargesWrites: a.chargesWrites}, max(n, wide)); err != nil {
			return nil, err
		}
		if len(wider.cuts)-wider.free(free) > k {
			break // it found another way to spend them
		}
		asked, s = n, wider
	}
	return s, err
}

// free counts the cuts that are.
func (s *solution) free(is func(optimizer.Cut) bool) int {
	n := 0
	for _, c := range s.cuts {
		if is(c) {
			n++
		}
	}
	return n
}

// unwritten says that a cut writes nothing: it is free where nothing is persisted yet. An
// output without bytes, such as a broadcast, is computed again.
func unwritten(c optimizer.Cut) bool { return c.DurableBytes == 0 }
