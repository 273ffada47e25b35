package units

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

// DateOrder says how to read a date such as 03/04/2026. The zero value rejects it.
type DateOrder int

// Orders of day and month.
const (
	DayFirst DateOrder = iota + 1
	MonthFirst
)

var (
	// dateAndClock captures date, clock, AM or PM, zone, and the year that date(1) puts last.
	dateAndClock = lazyregexp.New(`^(.+?)(?:T|,? +|_)(\d\d?:\d\d(?::\d\d(?:[.,]\d+)?)?|\d{6}) ?([AaPp][Mm]\b)? *(.*?)( \d{4})?$`)
	yearLast     = lazyregexp.New(`^(\d\d?)[/-](\d\d?)[/-](\d{4})\b`)
	weekday      = lazyregexp.New(`^(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun)[a-z]*,? `)
	zoneOffset   = lazyregexp.New(`^(?:UTC|GMT)?([+-])([01]?\d)(?::?([0-5]\d))?(?:$| [A-Z(]|\[)`)
	zoneName     = lazyregexp.New(`^[A-Z][A-Za-z]+(?:/[A-Za-z_-]+){1,2}$`)
)

// ParseTime is [Locale.Time] of the zero locale.
func ParseTime(s string) (time.Time, error) { return Locale{}.Time(s) }

// Time parses a date with an optional clock time and zone, or a Unix time in seconds,
// milliseconds, microseconds or nanoseconds. The result is in UTC.
func (l Locale) Time(s string) (time.Time, error) {
	t, err := l.time(fold(s))
	if errors.Is(err, errSyntax) {
		err = fmt.Errorf("is not a time: %q; use a form such as 2026-03-01T12:00:00Z", model.Clip(s))
	}
	return t.UTC(), err
}

// IsDate reports whether a time that [ParseTime] accepts names a whole day, without a clock time.
func IsDate(s string) bool {
	_, err := Locale{}.date(weekday.ReplaceAllString(fold(s), ""))
	return err == nil
}

func (l Locale) time(s string) (time.Time, error) {
	zone := cmp.Or(l.Zone, time.UTC)
	for _, layout := range []string{time.RFC3339, time.DateTime} {
		if t, err := time.ParseInLocation(layout, s, zone); err == nil {
			return t, nil
		}
	}
	if v, ok := parseFloat(strings.Replace(s, ",", ".", 1)); ok {
		return numericTime(s, v, zone)
	}
	s = weekday.ReplaceAllString(s, "")
	m := dateAndClock.FindStringSubmatch(s)
	if m == nil {
		m = []string{s, s, "0:00", "", "", ""}
	}
	date, err := l.date(m[1] + m[5])
	if err != nil {
		return time.Time{}, err
	}
	clock, err := firstLayout(m[2]+strings.ToUpper(m[3]), "15:04:05", "15:04", "3:04:05PM", "3:04PM", "150405")
	if err != nil {
		return time.Time{}, err
	}
	in := func(zone *time.Location) time.Time {
		return time.Date(date.Year(), date.Month(), date.Day(), clock.Hour(), clock.Minute(), clock.Second(), clock.Nanosecond(), zone)
	}
	if abbreviation, _ := in(zone).Zone(); m[4] != "" && m[4] != abbreviation {
		if zone, err = parseZone(m[4]); err != nil {
			return time.Time{}, err
		}
	}
	return in(zone), nil
}

func firstLayout(s string, layouts ...string) (time.Time, error) {
	for _, layout := range layouts {
		if t, err := time.Parse(layout, s); err == nil {
			return t, nil
		}
	}
	return time.Time{}, errSyntax
}

func numericTime(s string, v float64, zone *time.Location) (time.Time, error) {
	const compact = "20060102150405"
	if n := len(s); (n == 8 || n == 12 || n == 14) && strings.HasPrefix(s, "20") {
		if t, err := time.ParseInLocation(compact[:n], s, zone); err == nil {
			return t, nil
		}
	}
	for _, perSecond := range []float64{1, 1e3, 1e6, 1e9} {
		if seconds := v / perSecond; seconds >= 1e9 && seconds < 1e11 {
			return time.UnixMicro(int64(math.Round(seconds * 1e6))), nil
		}
	}
	if v > 30_000 && v < 80_000 {
		return time.Time{}, fmt.Errorf("looks like a spreadsheet serial date: %q; format the cells as dates", s)
	}
	return time.Time{}, errSyntax
}

// DateOrderOf returns the order that a date such as 31/01/2026 reveals, or zero.
func DateOrderOf(s string) DateOrder {
	if m := yearLast.FindStringSubmatch(s); m != nil {
		for i, order := range []DateOrder{DayFirst, MonthFirst} {
			if n, err := strconv.Atoi(m[i+1]); err == nil && n > 12 {
				return order
			}
		}
	}
	return 0
}

func (l Locale) date(s string) (time.Time, error) {
	m := yearLast.FindStringSubmatch(s)
	if m == nil {
		return firstLayout(strings.ReplaceAll(s, ",", ""), "2006-1-2", "2006/1/2", "2006.1.2", "20060102", "2.1.2006",
			"2 Jan 2006", "2 January 2006", "2-Jan-2006", "2-Jan-06", "Jan 2 2006", "January 2 2006")
	}
	switch order := cmp.Or(l.DateOrder, DateOrderOf(s)); {
	case order == MonthFirst:
		return firstLayout(s, "1/2/2006", "1-2-2006")
	case order == DayFirst, m[1] == m[2]:
		return firstLayout(s, "2/1/2006", "2-1-2006")
	}
	return time.Time{}, fmt.Errorf("%w: %q may start with the day or the month", ErrAmbiguous, model.Clip(s))
}

// zoneHours has the abbreviations with one common meaning, unlike CST, IST or BST.
var zoneHours = map[string]int{
	"Z": 0, "UTC": 0, "GMT": 0, "Z[UTC]": 0, "WET": 0, "WEST": 1, "CET": 1, "CEST": 2, "EET": 2, "EEST": 3,
	"MSK": 3, "HKT": 8, "SGT": 8, "JST": 9, "KST": 9, "AEST": 10, "AEDT": 11, "NZST": 12, "NZDT": 13,
	"EDT": -4, "EST": -5, "CDT": -5, "MDT": -6, "MST": -7, "PDT": -7, "PST": -8,
}

func parseZone(s string) (*time.Location, error) {
	if hours, ok := zoneHours[strings.ToUpper(s)]; ok {
		return time.FixedZone("", hours*3600), nil
	}
	if m := zoneOffset.FindStringSubmatch(s); m != nil {
		offset, err := time.ParseDuration(m[1] + m[2] + "h0" + m[3] + "m")
		return time.FixedZone("", int(offset.Seconds())), err
	}
	if zoneName.MatchString(s) {
		if zone, err := time.LoadLocation(s); err == nil {
			return zone, nil
		}
	}
	return nil, fmt.Errorf("%w: the time zone %q has no single known offset", ErrAmbiguous, model.Clip(s))
}
