package equalwork

import (
	"cmp"
	"math"
	"slices"

	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

const (
	// maxFlatSpeedup is the speed-up over the smallest size below which a runtime is flat.
	maxFlatSpeedup = 1.15
	// maxLimitSpread is the ratio within which runs that end at one time limit lie.
	maxLimitSpread = 1.05
	// minGrowth admits the edge of a cube whose volume doubles, which grows by 1.26.
	minGrowth = 1.25
	// minGrowthExponent admits the same edge over many sizes, where the exponent is 1/3.
	minGrowthExponent = 0.3
)

// findGrowth looks for work that changes with the nodes while the runtime does not fall.
// The sizes are in ascending order.
func findGrowth(kind heading.Kind, timing Timing, sizes [][]Row) (Finding, bool) {
	if len(sizes) < 2 || !allNumbers(sizes) {
		return Finding{}, false
	}
	typical := make([]Row, len(sizes))
	for i, rows := range sizes {
		typical[i] = median(rows, number)
	}
	speedup := bestSpeedup(sizes)
	fallShowsEqualWork := timing == Measured || kind == heading.Throughput
	if fallShowsEqualWork && speedup >= maxFlatSpeedup {
		return Finding{}, false
	}
	switch kind {
	case heading.Throughput:
		return findRateChange(sizes, typical, speedup)
	case heading.Work, heading.WorkPerNode, heading.Unknown:
		found := Finding{Reason: WorkGrows, A: typical[0], B: typical[len(typical)-1], Evidence: Named}
		if kind == heading.Unknown {
			found.Evidence = Weak
		}
		if growsWithNodes(kind, sizes, typical) {
			return found, true
		}
	default:
	}
	return Finding{}, false
}

// namesStudies reports whether every value is a kind of study. Otherwise "weak" may be a verdict.
func namesStudies(sizes [][]Row) bool {
	return !slices.ContainsFunc(slices.Concat(sizes...), func(r Row) bool { return heading.StudyOf(r.Text) == "" })
}

// findDeclaredWeak looks for rows of weak scaling on several sizes.
func findDeclaredWeak(sizes [][]Row) (Finding, bool) {
	weak := slices.DeleteFunc(slices.Concat(sizes...), func(r Row) bool { return heading.StudyOf(r.Text) != heading.WeakScaling })
	if len(weak) == 0 {
		return Finding{}, false
	}
	smallest, largest := weak[0], weak[len(weak)-1]
	if smallest.Nodes == largest.Nodes {
		return Finding{}, false
	}
	return Finding{Reason: DeclaredWeak, A: smallest, B: largest, Evidence: Named}, true
}

func findRateChange(sizes [][]Row, typical []Row, speedup float64) (Finding, bool) {
	byRate := func(a, b Row) int { return cmp.Compare(a.Number, b.Number) }
	lowest, highest := slices.MinFunc(typical, byRate), slices.MaxFunc(typical, byRate)
	shortest, longest := bounds(slices.Concat(sizes...), seconds)
	if longest/shortest <= maxLimitSpread && highest.Number/lowest.Number >= minGrowth {
		return Finding{Reason: RateChanges, A: lowest, B: highest, Evidence: Named}, true
	}
	// Repeats whose rates overlap differ by noise.
	_, firstHigh := bounds(sizes[0], number)
	peakLow, _ := bounds(sizes[slices.Index(typical, highest)], number)
	if peakLow/firstHigh >= minGrowth*speedup {
		return Finding{Reason: RateChanges, A: typical[0], B: highest, Evidence: Named}, true
	}
	return Finding{}, false
}

// growsWithNodes reports whether the total work never falls from one size to the next, and grows
// enough from the smallest size to the largest.
func growsWithNodes(kind heading.Kind, sizes [][]Row, typical []Row) bool {
	total := number
	if kind == heading.WorkPerNode {
		total = func(r Row) float64 { return r.Number * float64(r.Nodes) }
	}
	if !slices.IsSortedFunc(typical, func(a, b Row) int { return cmp.Compare(total(a), total(b)) }) {
		return false
	}
	smallest, largest := sizes[0], sizes[len(sizes)-1]
	_, from := bounds(smallest, total)
	to, _ := bounds(largest, total)
	nodeRatio := float64(largest[0].Nodes) / float64(smallest[0].Nodes)
	return to/from >= max(minGrowth, math.Pow(nodeRatio, minGrowthExponent))
}

// bestSpeedup is the maximum speed-up of a size over the smallest one, which is at least 1.
func bestSpeedup(sizes [][]Row) float64 {
	base, best := median(sizes[0], seconds).Seconds, 1.0
	for _, rows := range sizes {
		best = max(best, base/median(rows, seconds).Seconds)
	}
	return best
}

// median returns the row with the median of a value, or the upper of the two.
func median(rows []Row, value func(Row) float64) Row {
	sorted := slices.Clone(rows)
	slices.SortStableFunc(sorted, func(a, b Row) int { return cmp.Compare(value(a), value(b)) })
	return sorted[len(sorted)/2]
}
