package doubt

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
)

// minWeakSizes is the number of sizes from which their growing inputs are no chance.
const minWeakSizes = 3

// OfInputs doubts a workload in which every size has its own input, which grows with the size. Its speed-up would be
// computed from an assumed effect of the input, and not measured.
func OfInputs(runs []model.Run) []Doubt {
	inputs := map[int]float64{}
	for i := range runs {
		r := &runs[i]
		if r.Outcome != model.OK {
			continue
		}
		size, input := r.Configuration.ScaleOut, r.Workload.InputBytes
		if hasSeveral := cmp.Or(inputs[size], input) != input; hasSeveral || input == 0 || r.HeldShare > 0 {
			return nil
		}
		inputs[size] = input
	}
	sizes := slices.Sorted(maps.Keys(inputs))
	if len(sizes) < minWeakSizes {
		return nil
	}
	for i, size := range sizes[1:] {
		smaller := sizes[i]
		if growsWithSize := inputs[size]/inputs[smaller] >= math.Sqrt(float64(size)/float64(smaller)); !growsWithSize {
			return nil
		}
	}
	return []Doubt{{Kind: WeakScaling, Finding: "every size has its own input, which grows with it, so the runs show weak scaling and no measured speed-up", Provisional: true}}
}
