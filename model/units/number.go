// Package units parses numbers, durations, sizes, times and outcomes as people and their
// tools write them. Flags, configuration, run tables and catalogs all use it, so they accept
// the same forms.
//
// Parsers check syntax only; callers check the range, including NaN and infinity. An error
// completes a sentence that starts with the name of the field or flag.
package units

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"golang.org/x/text/unicode/norm"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

// ErrAmbiguous is wrapped by errors about a value that has two plausible meanings.
var ErrAmbiguous = errors.New("is ambiguous")

// Decimal says how to read a number such as 1.812 or 1,812, whose only mark could be a
// decimal mark or a thousands separator. All other numbers are unambiguous.
type Decimal int

const (
	// DecimalDefault reads 1.812 as a fraction and rejects 1,812.
	DecimalDefault Decimal = iota
	// DecimalPoint reads 1.812 as a fraction and 1,812 as 1812.
	DecimalPoint
	// DecimalComma reads 1,812 as a fraction and 1.812 as 1812.
	DecimalComma
	// DecimalUnknown rejects both.
	DecimalUnknown
)

// Locale resolves forms that differ between countries. The zero value is usable.
type Locale struct {
	Decimal   Decimal
	DateOrder DateOrder
	// Zone applies to times that have none; nil is UTC.
	Zone *time.Location
}

// maxValue bounds the text of one value, in bytes.
const maxValue = 512

var (
	// The integer part is plain, or in groups of three digits.
	pointNumber = lazyregexp.New(`^[+-]?(\d*|[1-9]\d{0,2}([, '’]\d{3})+)(\.\d*)?([eE][+-]?\d+)?$`)
	commaNumber = lazyregexp.New(`^[+-]?(\d*|[1-9]\d{0,2}([. '’]\d{3})+)(,\d+)?([eE][+-]?\d+)?$`)
	fromPoint   = strings.NewReplacer(",", "", " ", "", "'", "", "’", "")
	fromComma   = strings.NewReplacer(".", "", " ", "", "'", "", "’", "", ",", ".")
)

// fold trims a value and replaces no-break spaces and full-width characters. An overlong
// value is clipped, which makes it invalid for every parser.
func fold(s string) string {
	if len(s) > maxValue {
		return model.Clip(s) + "?"
	}
	if strings.ContainsAny(s, "⁰¹²³⁴⁵⁶⁷⁸⁹") { // 10⁹ must not become 109
		return s
	}
	return strings.TrimSpace(norm.NFKC.String(s))
}

func parseFloat(s string) (float64, bool) {
	v, err := strconv.ParseFloat(s, 64)
	return v, err == nil || errors.Is(err, strconv.ErrRange)
}

// ParseNumber is [Locale.Number] of the zero locale.
func ParseNumber(s string) (float64, error) { return Locale{}.Number(s) }

// Number parses 812.4, 812,4, 1,234.5, 1.234,5, 1 234,5 or 1.5e9.
func (l Locale) Number(s string) (float64, error) {
	s = fold(s)
	if v, ok := parseFloat(s); ok && (l.Decimal <= DecimalPoint || !strings.Contains(s, ".")) {
		return v, nil
	}
	var point, comma float64
	var isPoint, isComma bool
	if pointNumber.MatchString(s) {
		point, isPoint = parseFloat(fromPoint.Replace(s))
	}
	if commaNumber.MatchString(s) {
		comma, isComma = parseFloat(fromComma.Replace(s))
	}
	switch {
	case isPoint && (!isComma || point == comma || l.Decimal == DecimalPoint):
		return point, nil
	case isComma && (!isPoint || l.Decimal == DecimalComma):
		return comma, nil
	case isPoint:
		return 0, fmt.Errorf("%w: %q may mean %g or %g", ErrAmbiguous, s, max(point, comma), min(point, comma))
	}
	return 0, fmt.Errorf("is not a number: %q", model.Clip(s))
}

// DecimalOf returns the convention that a number, with or without a unit, reveals:
// [DecimalUnknown] if it is ambiguous, and [DecimalDefault] if it has no mark.
func DecimalOf(s string) Decimal {
	number, _ := cutUnit(fold(s))
	if !strings.ContainsAny(number, ".,") {
		return DecimalDefault
	}
	switch point, comma := pointNumber.MatchString(number), commaNumber.MatchString(number); {
	case point && comma:
		return DecimalUnknown
	case point:
		return DecimalPoint
	case comma:
		return DecimalComma
	}
	return DecimalDefault
}

// cutUnit splits a value after its last digit or point.
func cutUnit(s string) (number, unit string) {
	i := strings.LastIndexAny(s, "0123456789.") + 1
	return s[:i], strings.TrimSpace(s[i:])
}

// Share parses 0.85 or 85%.
func (l Locale) Share(s string) (float64, error) {
	number, percent := strings.CutSuffix(fold(s), "%")
	v, err := l.Number(number)
	if percent {
		v /= 100
	}
	return v, err
}

// IsNull reports whether s is how a common tool writes a missing number or time.
func IsNull(s string) bool {
	switch strings.ToLower(strings.TrimSpace(s)) {
	case "", "-", "–", "—", "na", "n/a", "#n/a", "<na>", "nan", "nat", "null", "none", "nil", `\n`, "unknown":
		return true
	}
	return false
}
