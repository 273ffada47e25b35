package heading

import (
	"slices"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/model/units"
)

// Rate is the unit of a column that relates work to time.
type Rate struct {
	// Work is the unit of work, such as "ns" or "images"; empty if the name states no unit.
	Work string
	// Period is the unit of time; 0 if the name states no unit.
	Period time.Duration
	// Inverse is set for time per work, such as hours/ns.
	Inverse bool
	// PerNode is set for the rate of one node, core or GPU.
	PerNode bool
	// Implied is set if the name does not spell out a rate, as "tok_s" does not.
	Implied bool
	// subject is the name without its unit of time.
	subject string
}

// GivesSeconds reports whether the rate is that of a whole job and has a unit, as [Rate.Seconds] needs.
func (r Rate) GivesSeconds() bool { return r.Period > 0 && !r.PerNode }

// Seconds returns how long an amount of work takes at a positive value of the rate.
func (r Rate) Seconds(work, value float64) float64 {
	if r.Inverse {
		return work * value * r.Period.Seconds()
	}
	return work / value * r.Period.Seconds()
}

const (
	timeWords = `t time times runtime runtimes walltime wallclock wall clock duration elapsed`
	stepWords = `step timestep it iter iteration epoch batch cycle`
	// workUnits are units of work that are neither plurals nor units of time or size.
	workUnits = `it iter step op img tok req tau flop mflop gflop tflop pflop`
)

// perSecond matches the abbreviations that end in "per second".
var perSecond = lazyregexp.New(`^([kmgtp]?flop)s$|^([mg]f?lup)s$|^([fqt])ps$`)

// abbreviatedWork spells out the units of work that perSecond abbreviates to a letter.
var abbreviatedWork = map[string]string{"f": "frames", "q": "queries", "t": "transactions"}

// bracketedRatio matches a slash inside brackets.
var bracketedRatio = lazyregexp.New(`[(\[][^)\]]*[^\s(\[/] */`)

// RateOf reads the unit of a name such as "Performance (ns/day)" or "images_per_sec".
// A quantity that is divided by its unit, as in "Time/s" or "Solver/min", is no rate.
func RateOf(name string) (Rate, bool) {
	w := words(name)
	rate, ok := spelledRate(name, withoutClock(w))
	if !ok {
		rate, ok = impliedRate(name)
	}
	if !ok {
		rate, ok = abbreviatedRate(w)
	}
	rate.PerNode = dividedByNodes(w)
	return rate, ok
}

// MeasuresProgress reports whether a column is a rate of work, unlike "USD per hour" or "disk MB/s".
func MeasuresProgress(name string) bool {
	rate, isRate := RateOf(name)
	harmless := "speed"
	if strings.HasPrefix(rate.Work, "tok") { // tokens are a language model's work, whereas other output is a side effect
		harmless += " output " + typicalWords
	}
	return isRate && !containsAny(without(words(rate.subject), harmless), incidentalWords)
}

// IsSpeedup reports whether a column holds speed-ups or efficiencies.
func IsSpeedup(name string) bool {
	w := words(name)
	namesRatio := containsAny(w, "speedup speedups efficiency") || strings.Contains(strings.Join(w, " "), "speed up")
	return namesRatio && !MentionsTime(name)
}

// MentionsTime reports whether a name has a word for time or a unit of it.
func MentionsTime(name string) bool { return mentionsTime(words(name)) }

func mentionsTime(w []string) bool {
	return containsAny(w, timeWords) || slices.ContainsFunc(w, isDurationUnit)
}

// TimeUnitPerStep returns the unit of time in a name such as "ms/step", or "".
func TimeUnitPerStep(name string) string {
	w := words(name)
	per := slices.Index(w, "per")
	if isBetweenWords := per >= 1 && per+1 < len(w); !isBetweenWords {
		return ""
	}
	unit, denominator := w[per-1], w[per+1]
	if !isDurationUnit(unit) || !containsAny([]string{denominator}, stepWords) {
		return ""
	}
	return unit
}

// clockedSecond matches a period that names its clock, as in "cycles/cpu_second". In "cells per core (s)", the unit is that of the column.
var clockedSecond = lazyregexp.New(`\bper (?:(?:cpu|wall|clock|wallclock|real|elapsed|core|node|gpu) )+(sec|second|minute|hour|day)\b`)

func withoutClock(w []string) []string {
	return strings.Fields(clockedSecond.ReplaceAllString(strings.Join(w, " "), "per $1"))
}

func spelledRate(name string, w []string) (Rate, bool) {
	slashOnly := !strings.Contains(strings.ToLower(name), "per") && !bracketedRatio.MatchString(name)
	for i := 1; i+1 < len(w); i++ {
		period, isPeriod := units.DurationUnit(w[i+1])
		work := w[i-1]
		if w[i] != "per" || !isPeriod || containsAny([]string{work}, timeWords) {
			continue
		}
		if slashOnly && (!isWorkUnit(work) || containsAny(w[:i], timeWords)) {
			continue
		}
		subject := strings.Join(slices.Concat(w[:i], w[i+2:]), " ")
		if simulated, ok := units.DurationUnit(work); ok && simulated >= time.Second && period < time.Millisecond {
			return Rate{Work: w[i+1], Period: simulated, Inverse: true, subject: subject}, true
		}
		return Rate{Work: work, Period: period, subject: subject}, true
	}
	return Rate{}, false
}

func abbreviatedRate(w []string) (Rate, bool) {
	if mentionsTime(w) {
		return Rate{}, false
	}
	subject := strings.Join(w, " ")
	for _, word := range w {
		m := perSecond.FindStringSubmatch(word)
		if m == nil {
			continue
		}
		work := m[1] + m[2] + abbreviatedWork[m[3]]
		return Rate{Work: work, Period: time.Second, subject: subject}, true
	}
	return Rate{subject: subject}, slices.Contains(w, "throughput") || subject == "performance"
}

func isWorkUnit(word string) bool {
	_, isSize := units.SizeUnit(word)
	isPlural := strings.HasSuffix(word, "s") && !strings.HasSuffix(word, "ss") && !strings.HasSuffix(word, "is")
	return isSize || isPlural || isDurationUnit(word) || containsAny([]string{word}, workUnits)
}
