package clitest

import (
	"os"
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

// TakesAllReleases reports whether the tests run under make compat-all.
func TakesAllReleases() bool { return os.Getenv("KARASU_ALL_RELEASES") != "" }

// ChooseReleases returns the first and the last of the sorted releases to which a test applies, so that CI
// does not grow with each release. Under make compat-all, it returns all of them.
func ChooseReleases[R any](releases []R) []R {
	if TakesAllReleases() || len(releases) <= 2 {
		return releases
	}
	return []R{releases[0], releases[len(releases)-1]}
}
