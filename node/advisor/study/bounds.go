package study

import (
	"slices"
)

// Bounds returns the range of runtimes that at least one measured size, in any order, suggests for a number of nodes.
// Where they give no curve, it reaches from no effect of the size to a proportional one.
func Bounds(measured []Size, nodes int) (low, high float64) {
	curve := Curve(slices.SortedFunc(slices.Values(measured), func(a, b Size) int { return a.Nodes - b.Nodes }))
	if len(curve) > 1 && nodes > curve[0].Nodes {
		seconds := curve.at(nodes).Seconds
		return seconds, seconds
	}
	flat, proportional := curve[0].Seconds, curve[0].nodeSeconds()/float64(nodes)
	return min(flat, proportional), max(flat, proportional)
}
