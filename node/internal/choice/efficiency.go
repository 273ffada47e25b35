package choice

import (
	"math"
)

// Size is one number of nodes on a [Curve].
type Size struct {
	Nodes int
	// Seconds is the median of Runs completed runs, or a forecast if there are none.
	Seconds float64
	Runs    int
}

// Curve is a job's runtime on sizes of one machine type, smallest first. Speed-up and parallel efficiency
// are relative to the first.
type Curve []Size

// SpeedUp returns how many times faster a size is than the first.
func (c Curve) SpeedUp(i int) float64 { return c[0].Seconds / c[i].Seconds }

// Efficiency returns a size's share of linear speed-up.
func (c Curve) Efficiency(i int) float64 {
	return c.SpeedUp(i) * float64(c[0].Nodes) / float64(c[i].Nodes)
}

// roundingError keeps a size whose efficiency is exactly the minimum.
const roundingError = 1e-9

// Offers describes the sizes for the goal of the largest size with a minimum efficiency. [Rank] then puts
// those that reach it first, largest first, and the others after them by their efficiency.
func (c Curve) Offers(minEfficiency float64) []Offer {
	offers := make([]Offer, len(c))
	for i, size := range c {
		reached := c.Efficiency(i)/minEfficiency + roundingError
		offers[i] = Offer{LogObjective: -math.Log(float64(size.Nodes)), Chance: min(reached, 1), Bar: 1}
	}
	return offers
}
