package chart

import (
	"math"
	"slices"

	"gonum.org/v1/plot"
)

// padLog returns the range of a logarithmic axis for the range of its positive values.
func (e extent) padLog() extent {
	margin := max(math.Pow(e.high/e.low, 0.04), 1.05)
	return extent{e.low / margin, e.high * margin}
}

func (u Unit) makeLog(a *plot.Axis) {
	a.Scale, a.Tick.Marker = plot.LogScale{}, plot.TickerFunc(u.logTicks)
}

// logTicks returns round values in about equal ratios. A range with too few of them gets linear ticks.
func (u Unit) logTicks(low, high float64) (ticks []plot.Tick) {
	const minTicks = 3
	values := slices.DeleteFunc(u.ladder(low, high), func(v float64) bool { return v < low || v > high })
	if len(values) < minTicks {
		return u.Ticks(low, high)
	}
	stride := (len(values) + maxIntervals) / (maxIntervals + 1)
	for group := range slices.Chunk(values, stride) {
		ticks = append(ticks, plot.Tick{Value: group[0], Label: u.label(group[0], group[0])})
	}
	return ticks
}

// ladder returns the unit's round values, rising over at least a range.
func (u Unit) ladder(low, high float64) (values []float64) {
	if u == Count {
		for v := 1.0; v <= high; v *= 2 {
			values = append(values, v)
		}
		return values
	}
	// The factor skips steps that are too close to label, such as 15 after 10.
	for v := u.step(low); v <= high; v = u.step(1.9 * v) {
		values = append(values, v)
	}
	return values
}
