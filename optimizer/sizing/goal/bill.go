package goal

import "github.com/karasu-project/karasu/model"

// Unit is what an answer states its costs in. The values are part of the API.
type Unit string

// The units.
const (
	USD          Unit = "usd"
	BillingHours Unit = "billing-hours"
	GPUHours     Unit = "gpu-hours"
	CoreHours    Unit = "core-hours"
)

// Bill is a job's table of rates: the billing that Slurm records for each of its sizes. Times the runtime in
// hours, a rate gives billing hours. A bill is never modified, and is empty if core hours stand for the cost.
type Bill map[model.Configuration]float64

// With returns the bill with newer rates, which replace all others of their machine types.
func (b Bill) With(newer Bill) Bill {
	out, isReplaced := Bill{}, map[string]bool{}
	for size, rate := range newer {
		out[size], isReplaced[size.MachineType] = rate, true
	}
	for size, rate := range b {
		if !isReplaced[size.MachineType] {
			out[size] = rate
		}
	}
	return out
}

// Rate returns that of a size, which is unknown if the bill lacks its machine type. Between two listed sizes it is
// linear, and beyond them it is proportional to the size.
func (b Bill) Rate(c model.Configuration) (rate float64, isKnown bool) {
	if rate, isListed := b[c]; isListed {
		return rate, true
	}
	var below, above model.Configuration
	for size := range b {
		switch n := size.ScaleOut; {
		case size.MachineType != c.MachineType:
		case n < c.ScaleOut && n > below.ScaleOut:
			below = size
		case n > c.ScaleOut && (above.ScaleOut == 0 || n < above.ScaleOut):
			above = size
		}
	}
	switch {
	case above.ScaleOut > 0: // a missing size below has the scale-out and the rate 0
		position := float64(c.ScaleOut-below.ScaleOut) / float64(above.ScaleOut-below.ScaleOut)
		return b[below] + position*(b[above]-b[below]), true
	case below.ScaleOut > 0:
		return b[below] * float64(c.ScaleOut) / float64(below.ScaleOut), true
	}
	return 0, false
}
