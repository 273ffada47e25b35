// Package nodecounts parses lists of sizes for flags and forms.
package nodecounts

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
)

// maxCounts bounds how many numbers a range may stand for.
const maxCounts = 1000

// Append adds the numbers of a text such as 2-20, 2,4,8 or both to a list. The result is sorted, and has each once.
func Append(counts []uint32, text string) ([]uint32, error) {
	for part := range strings.SplitSeq(text, ",") {
		if part == "" {
			continue
		}
		first, last, isRange := strings.Cut(strings.TrimSpace(part), "-")
		if !isRange {
			last = first
		}
		low, errLow := strconv.Atoi(first)
		high, errHigh := strconv.Atoi(last)
		if errLow != nil || errHigh != nil || low < 1 || high < low || high > model.MaxScaleOut {
			return nil, fmt.Errorf("must be node counts between 1 and %d, such as 2-20 or 2,4,8: %q", model.MaxScaleOut, text)
		}
		if isRange && len(counts)+high-low+1 > maxCounts {
			return nil, fmt.Errorf("lists more than %d node counts: %q", maxCounts, text)
		}
		for n := low; n <= high; n++ {
			counts = append(counts, uint32(n))
		}
	}
	slices.Sort(counts)
	return slices.Compact(counts), nil
}
