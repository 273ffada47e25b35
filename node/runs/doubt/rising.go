package doubt

import (
	"fmt"

	"github.com/karasu-project/karasu/model"
)

// minSlowdown is how many times as long as a smaller size a larger one must take. Communication rarely costs that much.
const minSlowdown = 3

// OfSlowdown doubts a curve on which a size is several times as slow as a smaller one, as it is if the job crashes on
// that one without an exit code. One machine type suffices, since the others may have enough memory on any size.
func OfSlowdown(points []model.Point) []Doubt {
	worst, finding := 0.0, ""
	for _, c := range curvesOf(points) {
		for smaller := range c {
			for larger := smaller + 1; larger < len(c) && c[smaller].OK > 0; larger++ {
				if slowdown := c.speedUp(larger, smaller); slowdown > worst {
					worst = slowdown
					finding = fmt.Sprintf("a larger size is far slower: %s takes %.1f times as long as %s", c[larger].Configuration, slowdown, c[smaller].Configuration)
				}
			}
		}
	}
	if worst < minSlowdown {
		return nil
	}
	return []Doubt{{Kind: Rising, Finding: finding}}
}
