package doubt

import (
	"fmt"

	"github.com/karasu-project/karasu/model"
)

// minSlowdown is how many times as long as a smaller size a larger one must take. Communication rarely costs that much.
const minSlowdown = 3

// OfSlowdown doubts a curve on which a size is several times as slow as a smaller one, as it is if the job crashes on
// that one without an exit code. A quarter of the machine types suffices, since the others may have enough memory
// on any size. Among dozens of types, one such run is chance.
func OfSlowdown(points []model.Point) []Doubt {
	curves := curvesOf(points)
	var found []Doubt
	for _, c := range curves {
		if d, isRising := c.rising(); isRising {
			found = append(found, d)
		}
	}
	if len(found) == 0 || 4*len(found) < len(curves) {
		return nil
	}
	return found[:1]
}

func (c curve) rising() (_ Doubt, doubtful bool) {
	fast, slow := 0, 0
	for smaller := range c {
		for larger := smaller + 1; larger < len(c) && c[smaller].OK > 0; larger++ {
			if c.speedUp(larger, smaller) > c.speedUp(slow, fast) {
				fast, slow = smaller, larger
			}
		}
	}
	slowdown := c.speedUp(slow, fast)
	finding := fmt.Sprintf("a larger size is far slower: %s takes %.1f times as long as %s", c[slow].Configuration, slowdown, c[fast].Configuration)
	return Doubt{Kind: Rising, Finding: finding}, slowdown >= minSlowdown
}
