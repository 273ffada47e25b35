// Package guess finds the size, the time and the series of a benchmark table whose column names do not settle them.
//
// Names propose columns, and values decide: a size is a count that varies, a time is a positive duration, and
// a series is a set of rows whose repeats agree. Every result is a guess, which the user must see and confirm.
package guess

import (
	"math"
	"slices"
	"strings"

	"gonum.org/v1/gonum/stat"

	"github.com/karasu-project/karasu/model/units"
)

// Column is one column of a table. All columns of a call have equally many cells.
type Column struct {
	Name  string
	Cells []string
}

// UndecidedError says that no column, or more than one, fits a role.
type UndecidedError struct {
	// Candidates are the columns whose values fit.
	Candidates []string
}

func (e *UndecidedError) Error() string {
	return "the values do not decide among the columns " + strings.Join(e.Candidates, ", ")
}

// numbers holds the positive values of a column, and 0 for any other cell.
type numbers []float64

// minValidShare is the share of a column's filled cells that must have its type. The rest may be
// units, totals or notes on failed runs, which the import reports by line.
const minValidShare = 0.6

// parse returns nil unless most filled cells have a positive value.
func (c Column) parse(value func(string) float64) numbers {
	values := make(numbers, len(c.Cells))
	filled, valid := 0, 0
	for i, cell := range c.Cells {
		if units.IsNull(cell) || IsOutOfMemory(cell) {
			continue
		}
		filled++
		if v := value(cell); v > 0 && !math.IsInf(v, 0) {
			values[i] = v
			valid++
		}
	}
	if valid == 0 || float64(valid) < minValidShare*float64(filled) {
		return nil
	}
	return values
}

// IsOutOfMemory reports whether a cell has a note such as "OOM" or "CUDA out of memory" in place of a result.
func IsOutOfMemory(cell string) bool {
	const longest = len("(cuda out of memory)")
	if len(cell) < len("oom") || len(cell) > longest || cell[0] >= '0' && cell[0] <= '9' {
		return false
	}
	note := strings.ToLower(strings.Trim(cell, "()*"))
	return units.IsOutOfMemory(strings.TrimPrefix(strings.TrimPrefix(note, "cuda"), "gpu"))
}

// locale returns the notation that the first unambiguous number reveals. The import itself reports ambiguous ones.
func (c Column) locale() units.Locale {
	for _, cell := range c.Cells {
		if mark := units.DecimalOf(cell); mark == units.DecimalComma || mark == units.DecimalPoint {
			return units.Locale{Decimal: mark}
		}
	}
	return units.Locale{Decimal: units.DecimalPoint}
}

// levels returns the distinct values in ascending order.
func (n numbers) levels() []float64 {
	sorted := slices.Compact(slices.Sorted(slices.Values(n)))
	return slices.DeleteFunc(sorted, func(v float64) bool { return v == 0 })
}

// spread is the ratio of the largest value to the smallest, or 1 without values.
func (n numbers) spread() float64 {
	levels := n.levels()
	if len(levels) == 0 {
		return 1
	}
	return levels[len(levels)-1] / levels[0]
}

func (n numbers) varies() bool { return n.spread() > 1 }

// combine applies an operation to the rows in which both columns have a value.
func (n numbers) combine(other numbers, operation func(a, b float64) float64) numbers {
	out := make(numbers, len(n))
	for i := range n {
		if n[i] > 0 && other[i] > 0 {
			out[i] = operation(n[i], other[i])
		}
	}
	return out
}

// isFactorOf reports whether each total has one value, which divides it.
func (n numbers) isFactorOf(totals numbers) bool {
	factors := map[float64]float64{}
	for i, factor := range n {
		if factor == 0 || totals[i] == 0 {
			continue
		}
		earlier, seen := factors[totals[i]]
		if seen && earlier != factor || math.Mod(totals[i], factor) != 0 {
			return false
		}
		factors[totals[i]] = factor
	}
	return len(factors) > 0
}

func quotient(a, b float64) float64 { return a / b }

func product(a, b float64) float64 { return a * b }

// exponent fits y = c * x^e, and returns e. It is 0 if x does not vary.
func exponent(x, y numbers) float64 {
	var logX, logY []float64
	for i := range min(len(x), len(y)) {
		if x[i] > 0 && y[i] > 0 {
			logX, logY = append(logX, math.Log(x[i])), append(logY, math.Log(y[i]))
		}
	}
	if len(logX) == 0 || slices.Min(logX) == slices.Max(logX) {
		return 0
	}
	_, slope := stat.LinearRegression(logX, logY, nil, false)
	return slope
}

// preferring returns the items that meet a condition, or all if none does.
func preferring[T any](items []T, meets func(T) bool) []T {
	if !slices.ContainsFunc(items, meets) {
		return items
	}
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool { return !meets(item) })
}
