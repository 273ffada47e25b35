package clitest

import (
	"slices"
	"strconv"
	"strings"
)

// CompareVersions orders versions such as 0.9.0 and 0.10.0 by their numbers. It panics on any other form.
func CompareVersions(a, b string) int { return slices.Compare(numbersOf(a), numbersOf(b)) }

func numbersOf(version string) (numbers []int) {
	for part := range strings.SplitSeq(version, ".") {
		n, err := strconv.Atoi(part)
		if err != nil {
			panic(err)
		}
		numbers = append(numbers, n)
	}
	return numbers
}
