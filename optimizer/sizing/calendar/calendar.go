// Package calendar finds when a job's runs are regularly heavier or lighter than usual, and splits
// its history into peak, ordinary and quiet runs. Tuning treats each class as a job of its own, so
// that runs are compared, and sizes proven, only among their like.
package calendar

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// Calendar is the pattern of a job's load.
type Calendar struct {
	all history.History
	// recent are the runs of the last [params.Window], by the time at which they were due.
	recent       []*history.Run
	loads        map[*history.Run]float64
	peaks, quiet []slot
	// quietOnPeakDays is true if the quiet hours are as light on the days of peaks as on others.
	quietOnPeakDays bool
	// peakLoad is the load from which a run is a peak. Up to quietLoad, a run is quiet.
	peakLoad, quietLoad float64
}

// Of returns the calendar of a history. Without a pattern, all runs are ordinary.
func Of(h history.History) *Calendar {
	runs := calc.Filter(h.Runs, func(r *history.Run) bool { return !r.Start.IsZero() && !r.Ignored() })
	slices.SortStableFunc(runs, func(a, b *history.Run) int { return a.When().Compare(b.When()) })
	c := &Calendar{all: h, recent: history.InWindow(runs), loads: loadsOf(runs, h.Baseline)}
	if len(runs) == 0 {
		return c
	}
	slots := slotsOf(c.recent)
	c.findThresholds()
	var offPeak []*history.Run
	c.peaks, offPeak = c.findPeaks(slots)
	c.quiet = c.findQuiet(slots, offPeak)
	both := calc.Filter(c.recent, func(r *history.Run) bool { return c.Expect(r.When()) == history.QuietPeak })
	c.quietOnPeakDays = len(both) >= params.MinPeakRepeats && calc.All(both, func(r *history.Run) bool { return c.light(r, false) || quietAsForecast(r) })
	if !c.History(history.Ordinary).Latest().Completed() {
		c.peaks, c.quiet = nil, nil
	}
	return c
}

// findThresholds sets the loads that stand out from the job's ordinary variation.
func (c *Calendar) findThresholds() {
	sd := c.noise()
	c.peakLoad = min(max(math.Exp(params.PeakSDs*sd), params.OrdinarySlowdown), params.PeakLoad)
	c.quietLoad = 1 / min(max(math.Exp(params.QuietSDs*sd), params.MinLoadContrast), params.OrdinarySlowdown)
}

// noise returns the standard deviation of log load between runs at the same hour of consecutive
// weeks, which no daily or weekly pattern inflates. Without such runs, it is that around the usual load.
func (c *Calendar) noise() float64 {
	const sdPerDeviation = 1.483 // of a normal distribution, per median absolute deviation
	var weekly []float64
	atHour := map[time.Time]*history.Run{}
	for _, r := range c.recent {
		hour := r.When().Truncate(time.Hour)
		if earlier := atHour[hour.Add(-week)]; earlier != nil {
			weekly = append(weekly, calc.LogDistance(c.loads[r], c.loads[earlier])/math.Sqrt2)
		}
		atHour[hour] = r
	}
	if len(weekly) >= params.MinLoadRuns {
		return sdPerDeviation * stats.Median(weekly)
	}
	return sdPerDeviation * calc.Median(c.recent, func(r *history.Run) float64 { return calc.LogDistance(c.loads[r], 1) })
}

// heavy reports whether a run was a peak. An expected one needs only half the contrast, since it
// may take little longer than usual on the large size that it gets. One that was lost may show no load.
func (c *Calendar) heavy(r *history.Run, expected bool) bool {
	load, known := c.loads[r]
	switch {
	case !known:
		return r.Lost && (r.Class.AtPeak() || c.lostAgain(r))
	case expected:
		return c.raised(r)
	}
	return load >= c.peakLoad
}

// lostAgain reports whether another run was lost a week or a month before or after it.
// Any weaker pattern could be chance, and would free the size that the run failed on.
func (c *Calendar) lostAgain(r *history.Run) bool {
	return slices.ContainsFunc(c.recent, func(other *history.Run) bool {
		apart := r.When().Sub(other.When()).Abs()
		weekApart := (apart - week).Abs() <= params.UsualStartTolerance
		monthApart := (apart - month).Abs() <= monthTolerance
		return other.Lost && (weekApart || monthApart)
	})
}

// findPeaks picks slots until no recurring peak is left, those with the most concentrated peaks first.
// Each further slot must stand out among the rest: the runs that no earlier slot contains.
func (c *Calendar) findPeaks(slots []slot) (found []slot, rest []*history.Run) {
	rest = c.recent
	for {
		peaks := calc.Filter(rest, func(r *history.Run) bool { return c.heavy(r, r.Class.AtPeak()) })
		eligible := calc.Filter(slots, func(s slot) bool {
			evidence := c.withCoinciding(s, peaks)
			return recurs(s, evidence, rest) && standsOut(s, peaks, rest) && c.subsidesBetween(s.occasions(evidence), s.period)
		})
		if len(eligible) == 0 {
			return found, rest
		}
		best := calc.MinBy(eligible, func(s slot) float64 {
			return s.share(rest) - s.share(peaks) - params.CentredSlotBonus*s.middle().share(peaks)
		})
		found = append(found, best)
		rest = calc.Filter(rest, func(r *history.Run) bool { return !best.contains(r.When()) })
	}
}

// withCoinciding adds to a monthly slot's peaks those on the same day of other months. Such a peak
// may have fallen on a weekday whose slot was picked earlier, but it is still evidence for the month end.
func (c *Calendar) withCoinciding(s slot, peaks []*history.Run) []*history.Run {
	if s.period != month {
		return peaks
	}
	return calc.Filter(c.recent, func(r *history.Run) bool {
		onSameDay := func(peak *history.Run) bool { return sameDayOfMonth(r.When(), peak.When()) }
		return c.heavy(r, r.Class.AtPeak()) && slices.ContainsFunc(peaks, onSameDay)
	})
}

// recurs reports whether a slot had a peak on most occasions, or repeatedly on the latest ones.
func recurs(s slot, peaks, runs []*history.Run) bool {
	occasions, withPeak := s.occasions(runs), s.occasions(peaks)
	if len(withPeak) < params.MinPeakRepeats {
		return false
	}
	latest := calc.Last(occasions, params.RecentOccasions)
	repeatedSince := calc.Last(withPeak, params.MinPeakRepeats)[0][0].When()
	return 2*len(withPeak) > len(occasions) || !repeatedSince.Before(latest[0][0].When())
}

// standsOut rejects slots that contain no run or most runs, or that have peaks only because they have many runs.
// Every slot that [Calendar.findPeaks] picks therefore takes runs from the rest, which ends its loop.
func standsOut(s slot, peaks, runs []*history.Run) bool {
	if !slices.ContainsFunc(runs, func(r *history.Run) bool { return s.contains(r.When()) }) {
		return false
	}
	shareOfRuns, shareOfPeaks := s.share(runs), s.share(peaks)
	mostlyPeaks := 2*shareOfPeaks*float64(len(peaks)) >= shareOfRuns*float64(len(runs))
	return shareOfRuns <= params.MaxSlotShare && (mostlyPeaks || shareOfPeaks >= params.PeakConcentration*shareOfRuns)
}

// findQuiet returns the slots that are always quiet. They all get one size, so the runs that a slot
// adds to the largest one must not be much heavier than those.
func (c *Calendar) findQuiet(slots []slot, runs []*history.Run) []slot {
	quiet := calc.Filter(slots, func(s slot) bool { return c.alwaysQuiet(s, runs) })
	if len(quiet) == 0 {
		return nil
	}
	load := func(r *history.Run) float64 { return c.loads[r] }
	largest := calc.MinBy(quiet, func(s slot) float64 { return -s.share(runs) })
	maxLoad := params.QuietSpread * calc.Median(calc.Filter(runs, func(r *history.Run) bool { return largest.contains(r.When()) }), load)
	return calc.Filter(quiet, func(s slot) bool {
		added := calc.Filter(runs, func(r *history.Run) bool { return s.contains(r.When()) && !largest.contains(r.When()) })
		return len(added) == 0 || calc.Median(calc.Last(added, params.QuietOccasions), load) <= maxLoad
	})
}

// alwaysQuiet reports whether all runs were light on a slot's latest occasions. These cover at least
// a week, so that a long weekend does not make an hour quiet.
func (c *Calendar) alwaysQuiet(s slot, runs []*history.Run) bool {
	needed := max(params.QuietOccasions, int(week/s.period))
	latest := calc.Last(s.occasions(runs), needed)
	if len(latest) < needed || s.share(c.recent) > params.MaxSlotShare {
		return false
	}
	return calc.All(slices.Concat(latest...), func(r *history.Run) bool {
		_, known := c.loads[r]
		return !known || c.light(r, r.Class == history.Quiet)
	})
}

// light reports whether a run was quiet. One that was expected to be needs only half the contrast.
func (c *Calendar) light(r *history.Run, expected bool) bool {
	load, known := c.loads[r]
	if expected {
		return !known || load <= math.Sqrt(c.quietLoad) || quietAsForecast(r) || c.onlyComparedOnItsSize(r)
	}
	return known && load <= c.quietLoad
}

// onlyComparedOnItsSize reports whether a run's load is relative to the runs on its own size alone, as for
// a tuned run that has left the ledger. On a size for quiet runs, every run then seems ordinary.
func (c *Calendar) onlyComparedOnItsSize(r *history.Run) bool {
	return r.Input() == 0 && effortOf(r, c.all.Baseline).quantity == runtimeSeconds
}

// quietAsForecast reports whether a run without a log or an input size took its usual time on a size
// for quiet runs. Its load is a rough estimate, since ordinary runs never get so small a size.
func quietAsForecast(r *history.Run) bool {
	onQuietSize := r.Class == history.Quiet && r.Chosen
	tookUsualTime := r.RuntimeSeconds <= params.OrdinarySlowdown*r.Expected.Seconds
	return onQuietSize && r.OnlyRuntimeKnown() && tookUsualTime
}

// Expect returns the class of a run that is due at a time. Near a peak's slot, it is a peak.
func (c *Calendar) Expect(t time.Time) history.Class {
	peak := slices.ContainsFunc(c.peaks, func(s slot) bool { return s.near(t) })
	quiet := slices.ContainsFunc(c.quiet, func(s slot) bool {
		// A peak at a month end can fall on a quiet weekday with its whole load.
		applies := !peak || s.period == params.Day
		return applies && s.middle().contains(t)
	})
	if quiet && c.quietOnPeakDays {
		return history.Quiet
	}
	return history.ClassAt(peak, quiet)
}

// SizeFor returns the class whose size a run at a time gets. At an unusual time of day that is the
// heaviest, because the run may be a delayed peak or a backfill.
func (c *Calendar) SizeFor(t time.Time) history.Class {
	usualTime := slices.ContainsFunc(c.recent, func(r *history.Run) bool {
		return t.Sub(r.When()).Abs() > params.Day/2 && sameTimeOfDay(t, r.When())
	})
	if !usualTime {
		return c.Heaviest()
	}
	return c.Expect(t)
}

// SuspectsPeak reports whether a run at a time may repeat a peak that has come only once. That peak was late a week
// earlier, on a size that tuning had chosen for lighter runs.
func (c *Calendar) SuspectsPeak(t time.Time) bool {
	wasUnforeseenPeak := func(r *history.Run) bool {
		isWeekEarlier := (t.Sub(r.When()) - week).Abs() <= params.UsualStartTolerance
		wasHarmed := r.Chosen && r.Late && cluster.Smaller(r.Configuration, c.all.Baseline)
		return isWeekEarlier && wasHarmed && c.loads[r] >= c.peakLoad
	}
	return !c.Expect(t).AtPeak() && slices.ContainsFunc(c.recent, wasUnforeseenPeak)
}

// Heaviest returns the class whose size is safe for any run.
func (c *Calendar) Heaviest() history.Class {
	if len(c.peaks) > 0 {
		return history.Peak
	}
	return history.Ordinary
}

// ClassOf returns the class that a run of the history turned out to have. Peaks that follow no
// pattern are ordinary, since any ordinary run may be one.
func (c *Calendar) ClassOf(r *history.Run) history.Class {
	expected := func(class history.Class) bool { return r.Class == class || c.Expect(r.When()) == class }
	// A size must stay rejected for the class that it harmed, whatever the run's load seems to be.
	harmed := func(class history.Class) bool { return r.Class == class && r.Chosen && (r.Late || r.Lost) }
	hasPeaks := len(c.peaks) > 0
	switch {
	// Too small a size looks like a peak, but must not be taken for a size that has handled one.
	case harmed(history.Quiet) && r.OnlyRuntimeKnown():
		return history.Quiet
	case hasPeaks && harmed(history.Peak):
		return history.Peak
	case hasPeaks && (harmed(history.QuietPeak) || expected(history.QuietPeak) && !c.light(r, false)):
		return history.QuietPeak
	case hasPeaks && expected(history.Peak) && c.heavy(r, true):
		return history.Peak
	// Even after its slot has ended, a quiet run must not make its size look sufficient for others.
	case harmed(history.Quiet) || (expected(history.Quiet) || expected(history.QuietPeak)) && c.light(r, true):
		return history.Quiet
	}
	return history.Ordinary
}

// History returns the job's history with the runs of one class.
func (c *Calendar) History(class history.Class) history.History {
	h := c.all
	if !c.Varies() {
		return h
	}
	h.Partial, h.Class = true, class
	h.Runs = calc.Filter(h.Runs, func(r *history.Run) bool { return !c.classForgotten(r) && c.ClassOf(r) == class })
	h.Killed = calc.Filter(h.Killed, func(r model.Run) bool { return c.Expect(r.Start) == class })
	return h
}

// classForgotten reports whether a success no longer shows which load its size has handled, nor whether
// it was in time. It still shows when the job has peaks.
func (c *Calendar) classForgotten(r *history.Run) bool {
	return r.Archived && r.Completed() && c.onlyComparedOnItsSize(r)
}

// Classes returns the classes that the job's runs have.
func (c *Calendar) Classes() []history.Class {
	classes := []history.Class{history.Ordinary}
	if len(c.peaks) > 0 {
		classes = append(classes, history.Peak)
	}
	wasQuiet := func(r *history.Run) bool { return r.Class.AtQuietTime() }
	if len(c.quiet) == 0 && !slices.ContainsFunc(c.all.Runs, wasQuiet) {
		return classes
	}
	classes = append(classes, history.Quiet)
	if len(c.peaks) > 0 {
		classes = append(classes, history.QuietPeak)
	}
	return classes
}

// Varies reports whether the job has more than one class of runs.
func (c *Calendar) Varies() bool { return len(c.Classes()) > 1 }

// Peaks describes the peaks, as in "on Sundays and at month ends"; "" is none.
func (c *Calendar) Peaks() string {
	return strings.Join(calc.Map(c.peaks, func(s slot) string { return s.name }), " and ")
}
