package study

import (
	"math"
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

// AtBest returns the runtime that at least one measured size allows an untried number of nodes. It follows the slope of the
// nearest two sizes in log space. Outside their range, more nodes are never slower, and never faster than in proportion.
func (c Curve) AtBest(nodes int) float64 {
	growth := func(from Size) float64 { return float64(nodes) / float64(from.Nodes) }
	if len(c) == 1 {
		return c[0].Seconds / max(1, growth(c[0]))
	}
	above, _ := slices.BinarySearchFunc(c, nodes, func(s Size, n int) int { return s.Nodes - n })
	upper := min(max(above, 1), len(c)-1)
	small, large := c[upper-1], c[upper]
	slope := math.Log(large.Seconds/small.Seconds) / math.Log(float64(large.Nodes)/float64(small.Nodes))
	if isOutside := above != upper; isOutside {
		slope = min(max(slope, -1), 0)
	}
	from := c[max(above-1, 0)]
	return from.Seconds * math.Pow(growth(from), slope)
}
