package study

import (
	"slices"
)

// Size is one number of nodes on a [Curve].
type Size struct {
	Nodes int
	// Seconds is the median of Runs completed runs, or a forecast if there are none.
	Seconds float64
	Runs    int
}

// Curve is a job's runtime on sizes of one machine type, smallest first. Speed-up and parallel efficiency
// are relative to the first, which is the reference.
type Curve []Size

// SpeedUp returns how many times faster a size is than the first.
func (c Curve) SpeedUp(i int) float64 { return c[0].Seconds / c[i].Seconds }

// Efficiency returns a size's share of linear speed-up.
func (c Curve) Efficiency(i int) float64 { return c[0].nodeSeconds() / c[i].nodeSeconds() }

// LongestEfficient returns the longest runtime in seconds with which a number of nodes has an efficiency.
func (c Curve) LongestEfficient(nodes int, efficiency float64) float64 {
	return c[0].nodeSeconds() / (float64(nodes) * (efficiency - roundingError))
}

func (s Size) nodeSeconds() float64 { return float64(s.Nodes) * s.Seconds }

func (c Curve) where(keep func(Size) bool) Curve {
	return slices.DeleteFunc(slices.Clone(c), func(s Size) bool { return !keep(s) })
}

// at estimates a size above the first of at least two measured ones. By Amdahl's law, node time is linear
// in the nodes. The line joins the size's neighbours or, beyond the largest, that and the reference.
func (c Curve) at(nodes int) Size {
	slope := func(a, b Size) float64 { return (b.nodeSeconds() - a.nodeSeconds()) / float64(b.Nodes-a.Nodes) }
	from := c[len(c)-1]
	perNode := max(slope(c[0], from), 0) // a superlinear speed-up does not continue
	if above := slices.IndexFunc(c, func(s Size) bool { return s.Nodes >= nodes }); above > 0 {
		from, perNode = c[above], slope(c[above-1], c[above])
	}
	return Size{Nodes: nodes, Seconds: (from.nodeSeconds() + perNode*float64(nodes-from.Nodes)) / float64(nodes)}
}
