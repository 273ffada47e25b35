package years

import (
	"math"
	"slices"
	"time"
)

const day = 24 * time.Hour

type event struct {
	name        string
	probability float64
	apply       func(generator)
}

// events lists what may happen in a year. Those that depend on the load come after those that change it.
func events() []event {
	return []event{
		{"growth", 0.25, generator.grow},
		{"code-change", 0.25, generator.changeCode},
		{"weekly-peak", 0.2, generator.addWeeklyPeak},
		{"moving-peak", 0.07, generator.addMovingPeak},
		{"monthly-peak", 0.15, generator.addMonthlyPeak},
		{"irregular-peaks", 0.15, generator.addIrregularPeaks},
		{"light-weekends", 0.15, generator.lightenWeekends},
		{"holiday", 0.25, generator.addHoliday},
		{"edited-settings", 0.2, generator.editSettings},
		{"memory-cliff", 0.25, generator.addCliff},
		{"late-starts", 0.3, generator.delayStarts},
		{"slow-days", 0.2, generator.addSlowDays},
		{"crashes", 0.2, func(g generator) { g.scatter(Crash, g.uniform(0.005, 0.02)) }},
		{"preemption", 0.15, func(g generator) { g.scatter(Preemption, g.uniform(0.005, 0.03)) }},
		{"lost-reports", 0.15, func(g generator) { g.scatter(LostReport, 0.005) }},
		{"restarts", 0.5, func(g generator) { g.scatter(Restart, 0.03) }},
		{"outage", 0.2, func(g generator) { g.during(1, 4, func(r *Run) { r.Trouble = Outage }) }},
		{"full-disk", 0.1, func(g generator) { g.during(2, 6, func(r *Run) { r.Trouble = FullDisk }) }},
		{"backfill", 0.2, generator.addBackfill},
		{"peers", 0.25, generator.addPeers},
	}
}

func (g generator) each(change func(*Run)) {
	for i := range g.Runs {
		change(&g.Runs[i])
	}
}

// someDay returns a time after the first weeks and before the last.
func (g generator) someDay() time.Time {
	return g.Runs[0].Due.Add(time.Duration(20+g.random.IntN(daysPerYear-50)) * day)
}

// during changes the runs of a period whose length in days is in a range.
func (g generator) during(minDays, maxDays float64, change func(*Run)) {
	from := g.someDay()
	until := from.Add(time.Duration(g.uniform(minDays, maxDays)) * day)
	g.each(func(r *Run) {
		if !r.Due.Before(from) && r.Due.Before(until) {
			change(r)
		}
	})
}

func (g generator) fromSomeDay(change func(*Run)) { g.during(daysPerYear, daysPerYear, change) }

func (g generator) scatter(t Trouble, rate float64) {
	g.each(func(r *Run) {
		if g.chance(rate) {
			r.Trouble = t
		}
	})
}

func (g generator) grow() {
	factor := g.uniform(1.5, 3)
	for i := range g.Runs {
		g.Runs[i].Load *= math.Pow(factor, float64(i)/float64(len(g.Runs)))
	}
}

func (g generator) changeCode() {
	factor := math.Pow(g.uniform(1.5, 3), pick(g, -1.0, 1.0))
	g.fromSomeDay(func(r *Run) { r.Code = factor })
}

// addPeak multiplies the load of the runs for which a function of the local time returns a name.
func (g generator) addPeak(name func(due time.Time) string) {
	factor := g.uniform(3, 6)
	g.each(func(r *Run) {
		if peak := name(r.Due); peak != "" && r.Peak == "" {
			r.Load, r.Peak = r.Load*factor, peak
		}
	})
}

func onWeekday(due time.Time, weekday int) string {
	if due.Weekday() != time.Weekday(weekday%7) {
		return ""
	}
	return due.Weekday().String()
}

func (g generator) addWeeklyPeak() {
	weekday := g.random.IntN(7)
	g.addPeak(func(due time.Time) string { return onWeekday(due, weekday) })
}

func (g generator) addMovingPeak() {
	weekday, moved, shift := g.random.IntN(7), g.someDay(), 1+g.random.IntN(6)
	g.addPeak(func(due time.Time) string {
		if due.Before(moved) {
			return onWeekday(due, weekday)
		}
		return onWeekday(due, weekday+shift)
	})
}

func (g generator) addMonthlyPeak() {
	firstDay := func(t time.Time) bool { return t.Day() == 1 }
	lastDay := func(t time.Time) bool { return t.AddDate(0, 0, 1).Day() == 1 }
	firstWorkingDay := func(t time.Time) bool {
		afterFirstWeekend := t.Weekday() == time.Monday && t.Day() <= 3
		return afterFirstWeekend || firstDay(t) && !isWeekend(t)
	}
	matches := pick(g, firstDay, lastDay, firstWorkingDay)
	g.addPeak(func(due time.Time) string {
		if !matches(due) {
			return ""
		}
		return "monthly"
	})
}

func (g generator) addIrregularPeaks() {
	for range 1 + g.random.IntN(4) {
		factor := g.uniform(3, 5)
		g.during(1, 3, func(r *Run) {
			if r.Peak == "" {
				r.Load *= factor
			}
		})
	}
}

func isWeekend(t time.Time) bool { return t.Weekday() == time.Saturday || t.Weekday() == time.Sunday }

func (g generator) lightenWeekends() {
	factor := g.uniform(0.2, 0.5)
	g.each(func(r *Run) {
		if isWeekend(r.Due) && r.Peak == "" {
			r.Load *= factor
		}
	})
}

func (g generator) addHoliday() { g.during(7, 15, func(r *Run) { r.Load *= 0.2 }) }

func (g generator) editSettings() {
	edited := g.Runs[0].Own
	if g.Mode.logged() && g.chance(0.3) {
		edited.HeapGiB += 4
	} else {
		edited.Nodes += edited.Nodes / 4
	}
	g.fromSomeDay(func(r *Run) { r.Own = edited })
}

// addCliff places a cliff that the user's own size stays clear of, even on the heaviest run.
func (g generator) addCliff() {
	heaviest := 0.0
	g.each(func(r *Run) { heaviest = max(heaviest, r.Load) })
	g.CliffNodes = g.uniform(0.3, 0.8) * float64(g.Runs[0].Own.Nodes) / heaviest
	g.CliffSlowdown = pick(g, 0, g.uniform(2, 4))
}

func (g generator) delayStarts() {
	g.each(func(r *Run) {
		if g.chance(0.05) {
			r.Start = r.Due.Add(time.Duration(g.uniform(5, 75)) * time.Minute)
		}
	})
}

func (g generator) addSlowDays() {
	rate := g.uniform(0.005, 0.02)
	g.each(func(r *Run) {
		if g.chance(rate) {
			r.Slowdown = 1.8
		}
	})
}

// addBackfill repeats some earlier runs at once, on a cluster that they contend for.
func (g generator) addBackfill() {
	const contention = 1.6
	count := 6 + g.random.IntN(7)
	at := 40 + g.random.IntN(len(g.Runs)-80)
	repeated := slices.Clone(g.Runs[at-30:][:count])
	for i := range repeated {
		r, latest := &repeated[i], g.Runs[at-1]
		r.Start = latest.Start.Add(4*time.Hour + time.Duration(i)*time.Second)
		r.Backfill, r.Slowdown, r.Trouble, r.Code, r.Own = true, contention, NoTrouble, latest.Code, latest.Own
	}
	g.Runs = slices.Insert(g.Runs, at, repeated...)
}

// addPeers gives one to four organisations a program like the job's. In one year of four, they
// agree on a program that is mostly serial, and so are wrong about the job.
func (g generator) addPeers() {
	wrong := g.chance(0.25)
	for range 1 + g.random.IntN(4) {
		p := g.Program
		p.WideSeconds *= g.logUniform(0.7, 1.4)
		if wrong {
			p.WideSeconds, p.CliffNodes = p.WideSeconds/10, 0
		}
		g.Peers = append(g.Peers, p)
	}
}
