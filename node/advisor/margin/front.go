package margin

import "slices"

// OfFront judges a Pareto front, and its result as [OfSearch] does. front and result are indices into the sizes.
// All sizes of the front decide, and so do those that may belong to it.
func OfFront(sizes []Size, front []int, result int) Margin {
	m, spread := OfSearch(sizes, result), noiseOf(sizes)
	for i, s := range sizes {
		isOnFront := slices.Contains(front, i)
		rival, objective, hasRival := nearestRival(sizes, front, i)
		var lead CloseCall
		if hasRival {
			lead = spread.ratio(Front, s, rival, objective)
		}
		isDominated := hasRival && s.Objectives[objective] >= rival.Objectives[objective]
		switch {
		case isOnFront:
			m.addDeciding(s.Configuration)
			if call, isClose := spread.mayBeLate(s); isClose {
				m.addCloseCall(call)
			}
			if lead.mayLose() {
				m.addCloseCall(lead)
			}
		case s.lateness() <= 1:
			if lead.mayWin() {
				m.addCloseCall(lead)
			}
		case !isDominated: // only its limit keeps it from the front
			if call, isClose := spread.mayBeTimely(s); isClose {
				m.addCloseCall(call)
			}
		}
	}
	return m
}

// nearestRival returns the other size of a front that comes nearest to dominating a size, or dominates it by the most,
// and the objective in which the size compares best with it. All objectives of a run grow with its runtime, so noise
// moves them together, and that one ratio decides whether the size is dominated.
func nearestRival(sizes []Size, front []int, size int) (rival Size, objective int, found bool) {
	highest := 0.0
	for _, other := range front {
		if other == size {
			continue
		}
		ratios := slices.Clone(sizes[size].Objectives)
		for k := range ratios {
			ratios[k] /= sizes[other].Objectives[k]
		}
		if lowest := slices.Min(ratios); lowest > highest {
			rival, objective, highest, found = sizes[other], slices.Index(ratios, lowest), lowest, true
		}
	}
	return rival, objective, found
}
