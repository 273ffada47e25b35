package units

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

const day = 24 * time.Hour

// DurationUnit returns the length of a unit such as "ms", "min" or "hours".
func DurationUnit(name string) (time.Duration, bool) {
	switch strings.ToLower(name) {
	case "ns", "nanos", "nanosecond", "nanoseconds":
		return time.Nanosecond, true
	case "us", "µs", "μs", "micros", "microsecond", "microseconds":
		return time.Microsecond, true
	case "ms", "msec", "msecs", "millis", "millisecond", "milliseconds":
		return time.Millisecond, true
	case "s", "sec", "secs", "second", "seconds":
		return time.Second, true
	case "m", "min", "mins", "minute", "minutes":
		return time.Minute, true
	case "h", "hr", "hrs", "hour", "hours":
		return time.Hour, true
	case "d", "day", "days":
		return day, true
	case "w", "week", "weeks":
		return 7 * day, true
	}
	return 0, false
}

var (
	// clockDuration allows days as pandas ("0 days "), Python ("1 day, "), Slurm ("1-"),
	// .NET ("1.") and Spark ("1 ") write them.
	clockDuration = lazyregexp.New(`^(?:(\d+)(?: ?d(?:ays?)?,? |[-. ]))?(\d+):([0-5]?\d):([0-5]?\d(?:[.,]\d+)?)$`)
	isoDuration   = lazyregexp.New(`^p(?:(\d+(?:[.,]\d+)?)d)?(?:t(?:(\d+(?:[.,]\d+)?)h)?(?:(\d+(?:[.,]\d+)?)m)?(?:(\d+(?:[.,]\d+)?)s)?)?$`)
	shortClock    = lazyregexp.New(`^\d+:[0-5]\d$`)
	durationTerm  = lazyregexp.New(`^([\d.][\d.,' ]*(?:e[+-]?\d+)?) *(\pL+)(?:\.$|\. |,? and |,)? *`)
)

// ParseSeconds is [Locale.Seconds] of the zero locale.
func ParseSeconds(s string) (float64, error) { return Locale{}.Seconds(s) }

// ParseDuration is [ParseSeconds] for values that must fit a [time.Duration].
func ParseDuration(s string) (time.Duration, error) {
	v, err := ParseSeconds(s)
	if err != nil {
		return 0, err
	}
	if !(math.Abs(v) <= (36525 * day).Seconds()) {
		return 0, fmt.Errorf("must be at most 100 years: %q", model.Clip(s))
	}
	return time.Duration(math.Round(v * 1e9)), nil
}

// Seconds parses a duration: 5400 (seconds), 1h30m, 90 min, 1:30:00, 0 days 01:30:00 or PT1H30M.
func (l Locale) Seconds(s string) (float64, error) {
	text := strings.ToLower(fold(s))
	if v, err := l.Number(text); err == nil || errors.Is(err, ErrAmbiguous) {
		return v, err
	}
	if shortClock.MatchString(text) {
		return 0, fmt.Errorf("%w: %[2]q may be hours or minutes; write %[2]s:00 or 0:%[2]s", ErrAmbiguous, text)
	}
	text = strings.TrimSuffix(strings.TrimPrefix(text, "interval '"), "' day to second")
	text, negative := strings.CutPrefix(strings.TrimPrefix(text, "+"), "-")
	v, err := l.unsignedSeconds(text)
	if err != nil && !errors.Is(err, ErrAmbiguous) {
		return 0, fmt.Errorf("is not a duration: %q; use seconds or a form such as 13m20s or 0:13:20", model.Clip(s))
	}
	if negative {
		v = -v
	}
	return v, err
}

var errSyntax = errors.New("invalid syntax")

func (l Locale) unsignedSeconds(text string) (float64, error) {
	if !strings.ContainsAny(text, "0123456789") {
		return 0, errSyntax
	}
	total := 0.0
	for _, form := range []*lazyregexp.Regexp{clockDuration, isoDuration} {
		if m := form.FindStringSubmatch(text); m != nil {
			for i, unit := range []float64{86400, 3600, 60, 1} {
				v, _ := parseFloat(strings.Replace(m[i+1], ",", ".", 1)) // an absent part is 0
				total += v * unit
			}
			return total, nil
		}
	}
	for text != "" {
		m := durationTerm.FindStringSubmatch(text)
		if m == nil {
			return 0, errSyntax
		}
		unit, ok := DurationUnit(m[2])
		if !ok {
			return 0, errSyntax
		}
		v, err := l.Number(m[1])
		if err != nil {
			return 0, err
		}
		total, text = total+InSeconds(v, unit), text[len(m[0]):]
	}
	return total, nil
}

// InSeconds converts a number of units, so that 812000 ms is exactly 812.
func InSeconds(v float64, unit time.Duration) float64 {
	if unit < time.Second {
		return v / float64(time.Second/unit)
	}
	return v * unit.Seconds()
}

// Days writes a long duration as 4d6h, 50d or 3.1y. The result is false for under 100 hours, which read better as hours.
func Days(seconds float64) (text string, isLong bool) {
	hours := seconds / time.Hour.Seconds()
	switch {
	case hours >= 1000*24:
		return fmt.Sprintf("%.3gy", hours/(365*24)), true
	case hours >= 1000:
		return fmt.Sprintf("%.0fd", hours/24), true
	case hours >= 100:
		whole := int(math.Round(hours))
		return fmt.Sprintf("%dd%dh", whole/24, whole%24), true
	}
	return "", false
}
