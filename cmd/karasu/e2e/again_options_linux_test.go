package e2e

import (
	"flag"
	"fmt"
	"strings"
	"testing"
)

var optionJourneys = flag.Uint64("option-journeys", 2, "number of generated journeys in which an option changes ten times")

// TestChangingAnOption holds the law that each answer is that of an empty home, or says that it is not measured.
// Most values leave the work as it is, so that they use up the limit on trials.
func TestChangingAnOption(t *testing.T) {
	t.Parallel()
	for i := range *optionJourneys {
		seed := *againSeed + i
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			c := &career{changingJob: drawChangingJob(t, seed)}
			c.isStudy = true
			c.setNoise(0)
			flags := []string{"", "", fmt.Sprint("--max-runs ", 7+c.random.IntN(9))}[seed%3]
			c.search(flags)
			want, _ := c.answer()
			for value := range 10 {
				if value >= 3 && c.random.IntN(3) == 0 {
					c.change(1.3)
					want = c.answerOfEmptyHome()
				}
				searched := c.types(fmt.Sprint(c.searchLine(flags), " --solver ", value), "", 0)
				advised := c.line("recommend --job md")
				size, _ := c.answer()
				isUnmeasured := strings.Contains(searched, "is not measured") && strings.Contains(advised, "is not measured")
				isUndecided := strings.Contains(searched, "have not decided") && strings.Contains(advised, "is being measured again")
				t.Logf("value %d: %d nodes, want %d; marked: %t", value, size, want, isUnmeasured || isUndecided)
				mayLackTrials := flags != "" || value >= 5
				if isUnmeasured || isUndecided {
					if !mayLackTrials {
						t.Fatalf("value %d got no fresh trials:\n%s", value, searched)
					}
				} else if c.checkedSize() != want {
					t.Fatalf("value %d gets %d nodes, but %d in an empty home:\n%s%s", value, size, want, searched, advised)
				}
			}
		})
	}
}

func (c *career) answerOfEmptyHome() int {
	fresh := *c.changingJob
	fresh.enterEmptyHome(c.t, c.work())
	fresh.search("")
	size, _ := fresh.answer()
	fresh.stop()
	return size
}
