package calc

import "github.com/karasu-project/karasu/model/stats"

// Filter returns the elements to keep.
func Filter[T any](all []T, keep func(T) bool) (out []T) {
	for _, v := range all {
		if keep(v) {
			out = append(out, v)
		}
	}
	return out
}

// Count returns the number of elements that match.
func Count[T any](all []T, matches func(T) bool) (n int) {
	for _, v := range all {
		if matches(v) {
			n++
		}
	}
	return n
}

// All reports whether every element matches.
func All[T any](all []T, matches func(T) bool) bool { return Count(all, matches) == len(all) }

// Map applies a function to each element.
func Map[T, U any](all []T, f func(T) U) []U {
	out := make([]U, len(all))
	for i, v := range all {
		out[i] = f(v)
	}
	return out
}

// MinBy returns the first element with the minimum key, or the zero value if there is none.
func MinBy[T any](all []T, key func(T) float64) (best T) {
	minimum := 0.0
	for i, v := range all {
		if k := key(v); i == 0 || k < minimum {
			best, minimum = v, k
		}
	}
	return best
}

// Median returns the median of the elements' values.
func Median[T any](all []T, value func(T) float64) float64 { return stats.Median(Map(all, value)) }

// First returns up to n elements from the start.
func First[T any](all []T, n int) []T { return all[:min(len(all), n)] }

// Last returns up to n elements from the end.
func Last[T any](all []T, n int) []T { return all[max(0, len(all)-n):] }
