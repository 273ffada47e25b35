package search

import (
	"maps"
	"math"
	"slices"
)

const (
	// inputGap is the ratio between neighbouring input sizes that separates two groups of jobs. A wrong
	// unit causes a wider gap, and one model cannot describe both sides of it.
	inputGap = 128
	// ordinaryInputBytes decides between groups with equally many organisations.
	ordinaryInputBytes = 100e9
)

// inputGroup is a range of input sizes without a gap.
type inputGroup struct {
	low, high float64
	owners    map[string]bool
}

// admits reports whether an input size is in the range, or unknown.
func (g inputGroup) admits(inputBytes float64) bool {
	return inputBytes == 0 || g.low <= inputBytes && inputBytes <= g.high
}

func (g inputGroup) isBetterThan(other inputGroup) bool {
	if len(g.owners) != len(other.owners) {
		return len(g.owners) > len(other.owners)
	}
	distance := func(g inputGroup) float64 {
		return max(math.Log(g.low/ordinaryInputBytes), math.Log(ordinaryInputBytes/g.high))
	}
	return distance(g) < distance(other)
}

// usualInputs returns the group of the supports' input sizes in which most organisations have a job.
func usualInputs(supports []Support) (best inputGroup) {
	owners := map[float64][]string{}
	for i := range supports {
		if size := supports[i].Summary.InputBytes(); size > 0 {
			owners[size] = append(owners[size], supports[i].OwnerID())
		}
	}
	var groups []inputGroup
	for _, size := range slices.Sorted(maps.Keys(owners)) {
		if len(groups) == 0 || size >= inputGap*groups[len(groups)-1].high {
			groups = append(groups, inputGroup{low: size, owners: map[string]bool{}})
		}
		last := &groups[len(groups)-1]
		last.high = size
		for _, owner := range owners[size] {
			last.owners[owner] = true
		}
	}
	for _, g := range groups {
		if g.isBetterThan(best) {
			best = g
		}
	}
	return best
}
