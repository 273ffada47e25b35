package facts

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/calc"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/seq"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
)

// slot is a recurring period, in UTC.
type slot struct {
	name string
	// period is the time after which it recurs.
	period   time.Duration
	contains func(time.Time) bool
}

func slots() []slot {
	// The first working day of a month can be its fourth.
	out := []slot{{"at month ends", 30 * params.Day, func(t time.Time) bool { return t.Day() <= 4 || t.AddDate(0, 0, 3).Day() <= 3 }}}
	for d := range time.Weekday(7) {
		out = append(out, slot{fmt.Sprintf("on %ss", d), 7 * params.Day, func(t time.Time) bool { return t.Weekday() == d }})
	}
	for h := range 24 {
		// The neighbouring hours allow for daylight saving time.
		out = append(out, slot{fmt.Sprintf("around %02d:00 UTC", h), params.Day, func(t time.Time) bool { return (t.Hour()-h+25)%24 <= 2 }})
	}
	return out
}

// occasions counts the separate times that a slot contains one of the chronological runs.
func (s slot) occasions(runs []*history.Run) (n int) {
	var last time.Time
	for _, r := range runs {
		if t := r.When(); s.contains(t) && t.Sub(last).Abs() > s.period/2 {
			n, last = n+1, t
		}
	}
	return n
}

// share returns the share of the runs that the slot contains.
func (s slot) share(runs []*history.Run) float64 {
	return float64(seq.Count(runs, func(r *history.Run) bool { return s.contains(r.When()) })) / float64(len(runs))
}

// middle returns the slot without its first and last hour.
func (s slot) middle() slot {
	return slot{contains: func(t time.Time) bool { return s.contains(t.Add(-time.Hour)) && s.contains(t.Add(time.Hour)) }}
}

// bestSlot returns, of the slots that mostly have a peak, the one in which peaks are most concentrated.
func bestSlot(runs, peaks []*history.Run) (_ slot, found bool) {
	eligible := seq.Filter(slots(), func(s slot) bool {
		withPeak := s.occasions(peaks)
		mostlyPeaks := withPeak > 1 && 2*withPeak > s.occasions(runs)
		return mostlyPeaks && s.share(runs) <= params.MaxPeakSlotShare
	})
	return seq.MinBy(eligible, func(s slot) float64 {
		return s.share(runs) - s.share(peaks) - params.CentredSlotBonus*s.middle().share(peaks)
	}), len(eligible) > 0
}

// Calendar is the pattern of a job's peaks.
type Calendar struct {
	slots []slot
	// Light is the history without the runs of those slots. Peaks that follow no pattern stay in it.
	Light history.History
}

// Calendar finds the weekdays, hours and month ends on which peaks have repeated. It returns nil
// if there are none.
func (j *Job) Calendar() *Calendar {
	runs := seq.Filter(j.Window, func(r *history.Run) bool { return r.Completed() && !r.Start.IsZero() })
	peaks, c := j.peaks(runs), &Calendar{Light: j.History}
	for len(peaks) > 1 {
		best, found := bestSlot(runs, peaks)
		if !found {
			break
		}
		c.slots = append(c.slots, best)
		peaks = seq.Filter(peaks, func(r *history.Run) bool { return !best.contains(r.When()) })
	}
	c.Light.OffPeak = true
	c.Light.Killed = seq.Filter(j.History.Killed, func(r model.Run) bool { return !c.Peak(r.Start) })
	c.Light.Runs = seq.Filter(j.History.Runs, func(r *history.Run) bool { return !c.Peak(r.When()) })
	if len(c.slots) == 0 || !c.Light.Latest().Completed() {
		return nil
	}
	return c
}

// peaks returns the runs with an unusual input, task time or, without a log, runtime.
func (j *Job) peaks(runs []*history.Run) []*history.Run {
	work := func(r *history.Run) float64 {
		if !r.Logged() {
			return 0
		}
		return r.Log.TaskSeconds * j.ChangeSince(r)
	}
	usual := func(runs []*history.Run, measure func(*history.Run) float64) float64 {
		known := seq.Filter(seq.Map(runs, measure), func(v float64) bool { return v > 0 })
		return stats.Quantile(known, params.UsualLoadQuantile)
	}
	usualInput, usualWork, usualSeconds := usual(runs, (*history.Run).Input), usual(runs, work), map[model.Configuration]float64{}
	for c, there := range j.on {
		usualSeconds[c] = usual(seq.Filter(there, func(r *history.Run) bool { return r.Completed() && !r.Peak }), j.SecondsToday)
	}
	return seq.Filter(runs, func(r *history.Run) bool {
		load := max(calc.Ratio(r.Input(), usualInput), calc.Ratio(work(r), usualWork))
		if !r.Logged() {
			load = max(load, calc.Ratio(j.SecondsToday(r), usualSeconds[r.Configuration]))
		}
		return load >= params.PeakLoad
	})
}

// Peak reports whether a time falls on a recurring peak. c may be nil.
func (c *Calendar) Peak(t time.Time) bool {
	return c != nil && slices.ContainsFunc(c.slots, func(s slot) bool { return s.contains(t.UTC()) })
}

// OffPeak reports whether a run at a time is known to be light. One at an unusual time is not:
// it may be a delayed peak or a backfill. c may be nil.
func (c *Calendar) OffPeak(t time.Time) bool {
	return c != nil && !c.Peak(t) && slices.ContainsFunc(c.Light.Runs, func(r *history.Run) bool {
		apart := t.Sub(r.When()).Abs()
		sameTimeOfDay := (apart - apart.Round(params.Day)).Abs() <= params.UsualStartTolerance
		return r.Completed() && apart > params.Day/2 && sameTimeOfDay
	})
}

// String describes the peaks, as in "on Sundays and at month ends". c may be nil.
func (c *Calendar) String() string {
	if c == nil {
		return ""
	}
	return strings.Join(seq.Map(c.slots, func(s slot) string { return s.name }), " and ")
}

// Exceeds reports whether an input is larger than those of the light runs.
func (c *Calendar) Exceeds(inputBytes float64) bool {
	return calc.Ratio(inputBytes, slices.Max(seq.Map(c.Light.Runs, (*history.Run).Input))) > params.MaxInputGrowth
}
