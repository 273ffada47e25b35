package job

import (
	"math"
	"slices"
	"strconv"

	"github.com/karasu-project/karasu/model"
)

const (
	// minGap is the ratio between two neighbouring input sizes from which a memory cliff may lie between them.
	minGap = 1.4
	// The prior standard deviations of a gap's effect on ln(runtime): on all configurations, and on a single one.
	gapSD, configurationGapSD = 0.5, 0.1
)

// gap is a wide range of input sizes, in bytes, with runs only at its ends.
type gap struct{ low, high float64 }

// position is 0 below the gap and 1 above it, and rises with the logarithm of the input in between.
func (g gap) position(inputBytes float64) float64 {
	return min(max(math.Log(inputBytes/g.low)/math.Log(g.high/g.low), 0), 1)
}

// findGaps prepares a design for [Options.CliffsInInput]. The runs are chronological.
func (d *design) findGaps(runs []*model.Run) {
	var sizes []float64
	d.firstInput = map[model.Configuration]float64{}
	for _, r := range slices.Backward(runs) {
		if bytes := r.Workload.InputBytes; bytes > 0 {
			sizes = append(sizes, bytes)
			d.firstInput[r.Configuration] = bytes
		}
	}
	slices.Sort(sizes)
	for i := 1; i < len(sizes); i++ {
		if sizes[i] >= minGap*sizes[i-1] {
			d.gaps = append(d.gaps, gap{sizes[i-1], sizes[i]})
		}
	}
}

// addGaps adds the effects of the gaps. A configuration has an effect of its own for each gap between an input and
// the first one that it had. The outermost is the row's own feature, which takes any surprise of its first run.
func (d *design) addGaps(x *row, c model.Configuration, inputBytes float64, argumentsKey string) {
	first, isTried := d.firstInput[c]
	hasCrossed := false
	for i, g := range d.gaps {
		position := g.position(inputBytes)
		d.add(x, feature{kind: gapFeature, number: i}, gapSD*(position-g.position(d.input)))
		if !isTried || position == g.position(first) {
			continue
		}
		name := c.MachineType + argumentsKey + "\x00" + strconv.Itoa(i)
		own := d.add(x, feature{configurationGapFeature, name, c.ScaleOut}, configurationGapSD*math.Abs(position-g.position(first)))
		if isOutermost := inputBytes > first || !hasCrossed; isOutermost {
			x.own, hasCrossed = own, true
		}
	}
}
