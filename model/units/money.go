package units

import (
	"fmt"
	"math"
	"strconv"

	"github.com/dustin/go-humanize"
)

// Dollars formats an amount with more decimals the smaller it is, so that no cost looks like zero.
func Dollars(v float64) string {
	switch a := math.Abs(v); {
	case a >= 1000:
		return "$" + humanize.CommafWithDigits(math.Round(v), 0)
	case a >= 0.9995:
		return fmt.Sprintf("$%.2f", v)
	case a >= 0.00995:
		return fmt.Sprintf("$%.3f", v)
	case a == 0:
		return "$0"
	case a < 1e-6:
		return "<$0.000001"
	}
	digits := 1 - int(math.Floor(math.Log10(math.Abs(v)))) // two that are not zero
	return "$" + strconv.FormatFloat(v, 'f', digits, 64)
}
