package advisor

import (
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
)

// coreRange spans the total [model.Resources.WorkingCores] of some configurations. The zero value is empty.
type coreRange struct{ low, high float64 }

// completedRange returns the range in which jobs of one kind of machine have completed.
func completedRange(jobs []search.Support, accelerated bool) (r coreRange) {
	for i := range jobs {
		for k := range jobs[i].Summary.Points {
			p := &jobs[i].Summary.Points[k]
			if p.Outcome() != model.OK || !p.Resources.MayBeOfKind(accelerated) {
				continue
			}
			cores := float64(p.Configuration.ScaleOut) * p.Resources.WorkingCores()
			if r.low == 0 || cores < r.low {
				r.low = cores
			}
			r.high = max(r.high, cores)
		}
	}
	return r
}

// scaleOuts returns the numbers of nodes of a machine type that cover the range: the powers of two and
// the sizes halfway between them, from the last that is not above the range to the first that is not below it.
func (r coreRange) scaleOuts(m catalog.MachineType) (out []int) {
	if r.high == 0 || m.VCPUs == 0 {
		return nil
	}
	low, high := r.low/m.WorkingCores(), min(math.Ceil(r.high/m.WorkingCores()), model.MaxScaleOut)
	for n := 1; ; n = nextScaleOut(n) {
		if float64(nextScaleOut(n)) > low {
			out = append(out, min(n, model.MaxScaleOut))
		}
		if float64(n) >= high {
			return out
		}
	}
}

// nextScaleOut continues the series 1, 2, 3, 4, 6, 8, 12, 16.
func nextScaleOut(n int) int {
	if isPowerOfTwo := n&(n-1) == 0; isPowerOfTwo {
		return n + max(n/2, 1)
	}
	return n + n/3
}

// covering adds to a space the sizes of its machine types that cover the range.
func (r coreRange) covering(space []catalog.Choice) []catalog.Choice {
	has := map[model.Configuration]bool{}
	for _, c := range space {
		has[c.Configuration] = true
	}
	for _, c := range slices.Clone(space) {
		for _, n := range r.scaleOuts(c.Machine) {
			size := model.Configuration{MachineType: c.Machine.Name, ScaleOut: n}
			if !has[size] && c.Machine.Allows(n) {
				has[size] = true
				space = append(space, catalog.Choice{Configuration: size, Machine: c.Machine})
			}
		}
	}
	return space
}
