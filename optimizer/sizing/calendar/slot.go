package calendar

import (
	"fmt"
	"time"

	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// slot is a recurring period on the job's clock.
type slot struct {
	name string
	// period is the time after which it recurs.
	period   time.Duration
	contains func(time.Time) bool
}

// slotsOf returns the month ends, weekdays and hours of a job.
func slotsOf(runs []*history.Run) []slot {
	start := dayStart(runs)
	date := func(t time.Time) time.Time { return t.UTC().Add(-start) }
	monthEnd := func(t time.Time) bool { return history.AtMonthEnd(date(t)) }
	out := []slot{{"at month ends", month, monthEnd}}
	for d := range time.Weekday(7) {
		out = append(out, slot{fmt.Sprintf("on %ss", d), week, func(t time.Time) bool { return date(t).Weekday() == d }})
	}
	for h := range 24 {
		// The neighbouring hours allow for daylight saving time.
		out = append(out, slot{fmt.Sprintf("around %02d:00 UTC", h), params.Day, func(t time.Time) bool { return (t.UTC().Hour()-h+25)%24 <= 2 }})
	}
	return out
}

const (
	week, month = 7 * params.Day, 30 * params.Day
	// monthTolerance allows for months of different lengths, and for working days.
	monthTolerance = 3*params.Day + params.UsualStartTolerance
)

// dayStart returns when the job's day begins, relative to midnight UTC: at the nearest hour at which
// the job does not run. A clock change or a delay then moves no run to another day.
func dayStart(runs []*history.Run) time.Duration {
	midnight := runs[0].When().Truncate(params.Day)
	for distance := time.Duration(0); distance < params.Day/2; distance += time.Hour {
		for _, start := range []time.Duration{-distance, distance} {
			near := calc.Count(runs, func(r *history.Run) bool { return sameTimeOfDay(r.When(), midnight.Add(start)) })
			if near == 0 {
				return start
			}
		}
	}
	return 0
}

func sameTimeOfDay(a, b time.Time) bool {
	apart := a.Sub(b).Abs()
	return (apart - apart.Round(params.Day)).Abs() <= params.UsualStartTolerance
}

// sameDayOfMonth treats the last days of all months as the same day.
func sameDayOfMonth(a, b time.Time) bool {
	isLast := func(t time.Time) bool { return t.UTC().AddDate(0, 0, 1).Day() == 1 }
	return a.UTC().Day() == b.UTC().Day() || isLast(a) && isLast(b)
}

// occasions groups the chronological runs in the slot by the separate times that it recurred.
func (s slot) occasions(runs []*history.Run) (out [][]*history.Run) {
	var began time.Time
	for _, r := range runs {
		t := r.When()
		if !s.contains(t) {
			continue
		}
		if len(out) == 0 || t.Sub(began) > s.period/2 {
			out, began = append(out, nil), t
		}
		out[len(out)-1] = append(out[len(out)-1], r)
	}
	return out
}

// share returns the share of the runs that the slot contains.
func (s slot) share(runs []*history.Run) float64 {
	return float64(calc.Count(runs, func(r *history.Run) bool { return s.contains(r.When()) })) / float64(len(runs))
}

// near reports whether a time is in the slot, or would be if the run were somewhat early or late.
// A slot of hours already includes that margin.
func (s slot) near(t time.Time) bool {
	if s.period == params.Day {
		return s.contains(t)
	}
	return s.contains(t.Add(-params.UsualStartTolerance)) || s.contains(t.Add(params.UsualStartTolerance))
}

// middle returns the slot without its first and last hour.
func (s slot) middle() slot {
	return slot{s.name, s.period, func(t time.Time) bool { return s.contains(t.Add(-time.Hour)) && s.contains(t.Add(time.Hour)) }}
}
