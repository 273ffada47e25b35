package cmdutil

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
)

// NodeCounts is a sorted list of numbers of nodes: 2-20, or 2,4,8, or both. A repeated flag adds to it.
type NodeCounts []uint32

// maxNodeCounts bounds how many numbers a range may stand for.
const maxNodeCounts = 1000

// UnmarshalText implements [encoding.TextUnmarshaler].
func (r *NodeCounts) UnmarshalText(text []byte) error {
	for part := range strings.SplitSeq(string(text), ",") {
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
			return fmt.Errorf("must be node counts between 1 and %d, such as 2-20 or 2,4,8: %q", model.MaxScaleOut, text)
		}
		if isRange && len(*r)+high-low+1 > maxNodeCounts {
			return fmt.Errorf("lists more than %d node counts: %q", maxNodeCounts, text)
		}
		for n := low; n <= high; n++ {
			*r = append(*r, uint32(n))
		}
	}
	slices.Sort(*r)
	*r = slices.Compact(*r)
	return nil
}
