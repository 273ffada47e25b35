package units

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
)

// SizeUnit returns the bytes in a unit, in any letter case: G and GB are 10^9, Gi and GiB 2^30.
func SizeUnit(name string) (float64, bool) {
	name = strings.ToLower(name)
	for _, suffix := range []string{"bytes", "byte", "b"} {
		if prefix, ok := strings.CutSuffix(name, suffix); ok {
			if name = prefix; name == "" {
				return 1, true
			}
			break
		}
	}
	for i, prefix := range []string{"kilo", "mega", "giga", "tera", "peta", "exa"} {
		switch name {
		case prefix, prefix[:1]:
			return math.Pow(1000, float64(i+1)), true
		case prefix[:1] + "i", prefix[:2] + "bi":
			return math.Pow(1024, float64(i+1)), true
		}
	}
	return 0, false
}

// FormatMemory writes bytes in binary units up to GiB, rounded to three digits or a whole number and
// without trailing zeros: 512 MiB, 7.5 GiB, 384 GiB, 1900 GiB.
func FormatMemory(bytes float64) string {
	value, unit := bytes, "B"
	for _, larger := range []string{"KiB", "MiB", "GiB"} {
		if math.Round(value) >= 1024 {
			value, unit = value/1024, larger
		}
	}
	scale := 1.
	switch {
	case value < 10:
		scale = 100
	case value < 100:
		scale = 10
	}
	rounded := math.Round(value*scale) / scale
	return strconv.FormatFloat(rounded, 'f', -1, 64) + " " + unit
}

// ErrSizeRange is wrapped by the error for a size that is well formed, but negative or too large.
var ErrSizeRange = errors.New("must be between 0 and 16 EiB")

// ParseBytes parses a size in a flag or setting into whole bytes. 1,5GB is 1.5 GB, and
// 1,500MB is 1500 MB.
func ParseBytes(s string) (uint64, error) {
	v, err := Locale{Decimal: DecimalPoint}.Bytes(s)
	if err != nil {
		return 0, err
	}
	if !(v >= 0 && v < math.MaxUint64) {
		return 0, fmt.Errorf("%w: %q", ErrSizeRange, model.Clip(s))
	}
	const roundingError = 0.01 // 4.1 x 10^9 is computed as just below 4100000000
	return uint64(v + roundingError), nil
}

// Bytes parses a size: 20000000000 (bytes), 20G, 20 GB, 20Gi or 20GiB.
func (l Locale) Bytes(s string) (float64, error) {
	number, unit := cutUnit(fold(s))
	factor, ok := 1.0, true
	if unit != "" {
		factor, ok = SizeUnit(unit)
	}
	v, err := l.Number(number)
	if !ok || err != nil && !errors.Is(err, ErrAmbiguous) {
		return 0, fmt.Errorf("is not a size: %q; use bytes or a form such as 20GB or 20GiB", model.Clip(s))
	}
	return v * factor, err
}
