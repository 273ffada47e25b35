package heading

import (
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// Timer says how well a name fits the time of a whole run.
type Timer int

// The fits, from the worst to the best.
const (
	// NoTime is a name of something else, such as a deviation, a limit or a timestamp.
	NoTime Timer = iota
	// SideTime is a time that rarely stands for the run, such as a serial baseline or the CPU time.
	SideTime
	// BareStatistic does not say what it measures, as "mean".
	BareStatistic
	// BareRate is a throughput without a unit, of which only the ratios are known.
	BareRate
	// PhaseTime has a word of unknown meaning, as "solve time".
	PhaseTime
	// WorkRate is a rate from which a time can be computed.
	WorkRate
	// ExtremeTime is the fastest or slowest of several runs.
	ExtremeTime
	// PlainTime has no other word, as "time" and "seconds".
	PlainTime
	// WholeTime says that it covers the run, as "wall time".
	WholeTime
)

const (
	wholeWords   = `total tot overall wall wallclock clock elapsed real run running execution exec duration makespan solution e2e job completion`
	typicalWords = `mean avg average median med p50`
	extremeWords = `min max minimum maximum best worst fastest slowest`
	sideWords    = `serial sequential seq baseline base ref reference t1 cpu user sys system init setup startup comm communication io gc overhead`
	notTimeWords = priceWords + ` std stddev stdev sd dev deviation var variance err error sem stderr ci cv iqr stamp start end finish submit date limit out queue wait
		ideal expected predicted theoretical speedup speed efficiency ratio fraction percent pct % steps id core node`
)

// gluedTime matches words such as "walltime" and "timesec".
var gluedTime = lazyregexp.New(`^(\pL*?)(?:time|timing)(?:s|(.*))$`)

// TimerOf rates a name as that of a run's time.
func TimerOf(name string) Timer {
	if rate, isRate := RateOf(name); isRate {
		switch {
		case rate.PerNode, !MeasuresProgress(name):
		case rate.GivesSeconds():
			return WorkRate
		case slices.Contains(words(name), "throughput"): // a "performance" may also be a time
			return BareRate
		}
		return NoTime
	}
	w := splitTime(words(name))
	isStepSize := strings.Join(w, " ") == "time step"
	isFrequency := containsAny(w, "mhz ghz") || len(w) == 2 && w[1] == "clock" && containsAny(w[:1], "gpu sm boost memory mem")
	if isStepSize || isFrequency || containsAny(w, notTimeWords) {
		return NoTime
	}
	// "min" is a unit only at the end of a longer name, and a single letter is more often a variable.
	endsInUnit := len(w) > 0 && isDurationUnit(w[len(w)-1]) && (len(w) > 1 || !containsAny(w, "min m h d w day week"))
	if endsInUnit {
		w = w[:len(w)-1]
	}
	saysTime := endsInUnit || containsAny(w, timeWords+" latency makespan real seconds sec secs ms") || TimeUnitPerStep(name) != ""
	others := without(w, timeWords+" "+wholeWords+" "+typicalWords+" in to per taken measured parallel latency seconds sec secs s ms hh mm ss")
	switch {
	case slices.Equal(w, []string{"total"}):
		return PlainTime
	case !saysTime && len(others) == 0 && containsAny(w, typicalWords):
		return BareStatistic
	case !saysTime:
		return NoTime
	case containsAny(others, sideWords):
		return SideTime
	case len(without(others, extremeWords)) > 0:
		return PhaseTime
	case len(others) > 0:
		return ExtremeTime
	case containsAny(w, wholeWords):
		return WholeTime
	}
	return PlainTime
}

// splitTime makes "time" a word of its own.
func splitTime(w []string) (split []string) {
	for _, word := range w {
		if parts := gluedTime.FindStringSubmatch(word); parts != nil {
			word = parts[1] + " time " + parts[2]
		}
		split = append(split, strings.Fields(word)...)
	}
	return split
}

// Spaced returns a name as lower-case words, such as "wall time ms" for "WallTimeMs".
func Spaced(name string) string { return strings.Join(splitTime(words(name)), " ") }
