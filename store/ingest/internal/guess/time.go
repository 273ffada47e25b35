package guess

import (
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

const (
	// documentedTime is the name that leaves no choice.
	documentedTime = "runtime_s"
	// maxFlatSpread is the ratio within which the times of runs that end at a time limit lie.
	maxFlatSpread = 1.05
	// maxEquivalentSpread bounds how far the ratio of two columns varies if both give the same curve.
	maxEquivalentSpread = 1.15
)

// timer is a column that may hold the times.
type timer struct {
	name   string
	fit    heading.Timer
	values numbers
}

func (t timer) isRate() bool { return t.fit == heading.WorkRate || t.fit == heading.BareRate }

// Time returns the name of the column with the runs' times or rates. Its error is an [*UndecidedError].
func Time(columns []Column) (string, error) {
	var timers []timer
	for _, c := range columns {
		fit := heading.TimerOf(c.Name)
		if IsMinimum(c.Name, columns) {
			fit = min(fit, heading.ExtremeTime)
		}
		if fit == heading.NoTime || c.isTimeOfDay(columns) || c.isSpeedup(columns) {
			continue
		}
		if values := c.Times(); values != nil {
			timers = append(timers, timer{c.Name, fit, values})
		}
	}
	if len(timers) == 0 {
		return "", &UndecidedError{fallingColumns(columns)}
	}
	timers = preferring(timers, func(t timer) bool { return t.values.varies() })
	showsProgress := func(t timer) bool { return t.values.spread() > maxFlatSpread }
	if slices.ContainsFunc(timers, func(t timer) bool { return t.isRate() && showsProgress(t) }) {
		timers = preferring(timers, showsProgress) // the others are time limits
	}
	timers = preferring(timers, func(t timer) bool { return strings.EqualFold(t.name, documentedTime) })
	if size, err := SizeOf(columns, nil); err == nil {
		timers = withoutRising(timers, size)
	}
	best := slices.MaxFunc(timers, func(a, b timer) int { return int(a.fit - b.fit) })
	rivals := []string{best.name}
	for _, t := range timers {
		if t.fit == best.fit && !t.isEquivalent(best) {
			rivals = append(rivals, t.name)
		}
	}
	if len(rivals) > 1 {
		// The first is the example in the question. Beside another time, a duration often includes the wait in a queue.
		if strings.HasPrefix(heading.Spaced(rivals[0]), "duration") {
			rivals[0], rivals[1] = rivals[1], rivals[0]
		}
		return "", &UndecidedError{rivals}
	}
	return best.name, nil
}

// withoutRising drops the times that grow quickly with the size, as a latency does, provided that another one falls.
func withoutRising(timers []timer, size Size) []timer {
	falls := func(t timer) bool { return !t.isRate() && exponent(size.values, t.values) <= fallingExponent }
	if !slices.ContainsFunc(timers, falls) {
		return timers
	}
	return preferring(timers, func(t timer) bool { return exponent(size.values, t.values) < workExponent })
}

// isEquivalent reports whether two columns measure the same, as a mean and a median do. Two phases or
// programs may scale alike, so their values must be close too.
func (t timer) isEquivalent(other timer) bool {
	ratios := t.values.combine(other.values, quotient)
	if t.fit == heading.PhaseTime {
		ratios = append(ratios, 1)
	}
	return ratios.spread() <= maxEquivalentSpread
}

// IsMinimum reports whether the "min" that ends a name is a statistic and not minutes, as beside "time_max".
func IsMinimum(name string, columns []Column) bool {
	subject, endsInMin := strings.CutSuffix(heading.Spaced(name), "min")
	return endsInMin && slices.ContainsFunc(columns, func(c Column) bool {
		statistic, sameSubject := strings.CutPrefix(heading.Spaced(c.Name), subject)
		return sameSubject && slices.Contains([]string{"max", "mean", "avg", "median"}, statistic)
	})
}

// minutesAndSeconds matches a duration such as 12:30, which may also be hours and minutes.
var minutesAndSeconds = lazyregexp.New(`^\d+:\d\d(\.\d+)?$`)

// Times returns values in proportion to the runs' times, or nil if the column holds neither durations nor rates.
func (c Column) Times() []float64 {
	rate, isRate := heading.RateOf(c.Name)
	locale := c.locale()
	return c.parse(func(cell string) float64 {
		if minutesAndSeconds.MatchString(cell) {
			cell = "0:" + cell
		}
		v, err := locale.Seconds(cell)
		switch {
		case err != nil:
			return 0
		case isRate && !rate.Inverse:
			return 1 / v
		}
		return v
	})
}

var (
	clockTime = lazyregexp.New(`^([01]?\d|2[0-3]):[0-5]\d(:[0-5]\d(\.\d+)?)?$`)
	unixTime  = lazyregexp.New(`^[12]\d{9}(\d{3})?(\.\d+)?$`)
)

// isTimeOfDay reports whether a column that is only called "time" says when the runs took place: it has the form
// of a clock, and stands beside a date or never goes back.
func (c Column) isTimeOfDay(columns []Column) bool {
	if heading.Spaced(c.Name) != "time" {
		return false
	}
	if c.mostlyMatches(unixTime) {
		return true
	}
	hasDates := slices.ContainsFunc(columns, func(other Column) bool { return strings.Contains(heading.Spaced(other.Name), "date") })
	return c.mostlyMatches(clockTime) && (hasDates || slices.IsSorted(c.Times()))
}

// isSpeedup reports whether a column that is only called "S" rises with the size, as seconds would not.
func (c Column) isSpeedup(columns []Column) bool {
	if heading.Spaced(c.Name) != "s" {
		return false
	}
	size, err := SizeOf(columns, nil)
	return err == nil && exponent(size.values, c.Times()) >= -fallingExponent
}

// isEfficiency reports whether a column is only called "E", and has the reference value of 1 or 100%.
func (c Column) isEfficiency() bool {
	values := c.Times()
	return heading.Spaced(c.Name) == "e" && (slices.Contains(values, 1) || slices.Contains(values, 100))
}

func (c Column) mostlyMatches(pattern *lazyregexp.Regexp) bool {
	matchLength := func(cell string) float64 { return float64(len(pattern.FindString(cell))) }
	return c.parse(matchLength) != nil
}

// fallingColumns lists the columns that behave like times, whatever they are called: they fall as the size grows.
func fallingColumns(columns []Column) (names []string) {
	size, err := SizeOf(columns, nil)
	if err != nil {
		return nil
	}
	columns = columns[:min(len(columns), maxTrendColumns)]
	for _, c := range columns {
		if heading.KindOf(c.Name) == heading.Unknown && !c.isEfficiency() && size.Shortens(c.Times(), columns) {
			names = append(names, c.Name)
		}
	}
	return names
}
