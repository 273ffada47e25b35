package chart

import (
	"math"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
	"gonum.org/v1/plot"
	"gonum.org/v1/plot/font"
	"gonum.org/v1/plot/text"
)

// Unit is what an axis measures. Axes of amounts start at zero.
type Unit int

// The units.
const (
	Number Unit = iota
	Count
	Seconds
	Dollars
	Time // seconds since 1970, labelled in UTC
	Row  // 0, -1, -2 and so on, without labels
)

const (
	maxIntervals      = 6
	minute, hour, day = 60, 3600, 86400
)

type extent struct{ low, high float64 }

func (e extent) with(v float64) extent { return extent{min(e.low, v), max(e.high, v)} }

func (e extent) finite() bool { return math.Abs(e.high-e.low) <= math.MaxFloat32 }

// pad returns the range of an axis for the range of its values.
func (u Unit) pad(e extent) extent {
	switch {
	case u == Row:
		return extent{e.low - 0.6, 0.6}
	case u == Time:
		margin := max((e.high-e.low)/30, minute)
		return extent{e.low - margin, e.high + margin}
	case e.high <= 0:
		return extent{0, 1}
	}
	return extent{0, 1.04 * e.high}
}

// roundUp extends an axis of amounts to its next tick, so that no value is above the grid.
func (u Unit) roundUp(e extent) extent {
	if u != Row {
		step := u.step(e.high / maxIntervals)
		e.high = math.Ceil(e.high/step) * step
	}
	return e
}

func (u Unit) configure(a *plot.Axis, e extent, out *canvas) {
	a.Min, a.Max, a.Tick.Marker = e.low, e.high, u
	a.Width, a.Tick.Width, a.Padding, a.Label.Padding = 0, 0, 4, 4
	for _, style := range []*text.Style{&a.Label.TextStyle, &a.Tick.Label} {
		// Space is reserved for the largest size that the style sheet uses.
		style.Font = font.Font{Typeface: "Liberation", Variant: "Sans", Size: 15}
		style.Handler = labels{style.Handler, out}
	}
}

// Ticks implements [plot.Ticker] with round values of the unit.
func (u Unit) Ticks(low, high float64) (ticks []plot.Tick) {
	if u == Row {
		return nil
	}
	step := u.step((high - low) / (maxIntervals + 1e-9))
	for i := range maxIntervals + 1 {
		if v := (math.Ceil(low/step) + float64(i)) * step; v <= high {
			ticks = append(ticks, plot.Tick{Value: v, Label: u.label(v, step)})
		}
	}
	return ticks
}

// step returns the smallest round interval that is at least the given one.
func (u Unit) step(least float64) float64 {
	if u == Count {
		least = max(least, 1)
	}
	if u == Time || u == Seconds && least > 10 {
		for _, step := range []float64{15, 30, minute, 2 * minute, 5 * minute, 10 * minute, 15 * minute, 30 * minute, hour, 2 * hour, 3 * hour, 6 * hour, 12 * hour, day, 2 * day, 4 * day, 7 * day, 14 * day} {
			if step >= least && (u != Time || step >= minute) {
				return step
			}
		}
		return day * Number.step(least/day)
	}
	power := math.Pow(10, math.Floor(math.Log10(least)))
	for _, digit := range []float64{1, 2, 5} {
		if digit*power >= least {
			return digit * power
		}
	}
	return 10 * power
}

func (u Unit) label(v, step float64) string {
	decimals := max(0, int(math.Ceil(-math.Log10(step)-1e-9)))
	switch {
	case u == Time:
		layout := "15:04"
		if step >= 50*day {
			layout = "2006-01"
		} else if math.Mod(v, day) == 0 {
			layout = "Jan 2"
		}
		return time.Unix(int64(v), 0).UTC().Format(layout)
	case u == Seconds:
		return secondsLabel(v)
	case u == Dollars && decimals > 0:
		return "$" + fixed(v, max(2, decimals))
	case u == Dollars:
		return "$" + fixed(v, 0)
	}
	return fixed(v, decimals)
}

// secondsLabel uses one unit, the largest of which the value is a multiple of a quarter, so that labels stay short.
func secondsLabel(v float64) string {
	amount, unit := v, "s"
	switch {
	case v >= hour && math.Mod(v, hour/4) == 0:
		amount, unit = v/hour, "h"
	case v >= minute && math.Mod(v, minute/4) == 0:
		amount, unit = v/minute, "min"
	}
	return humanize.Ftoa(amount) + " " + unit
}

func fixed(v float64, decimals int) string {
	return humanize.FormatFloat("#,###."+strings.Repeat("#", min(decimals, 9)), v)
}
