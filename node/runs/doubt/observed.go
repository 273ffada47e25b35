package doubt

import (
	"slices"

	"github.com/karasu-project/karasu/model"
)

// aboutAsFast is the factor by which the overhead of idle workers may separate two sizes of a job that does not scale.
const aboutAsFast = 1.5

// observed has the runtimes of each size as they were measured, in ascending order. Those of stopped runs are lower bounds.
//
// A curve can misstate a size: its fit may credit it with the effect of an input or an argument, and tuning gives a
// job's peaks to its larger size. An early crash shows in the runs themselves, so a suspicion is checked against them.
type observed map[model.Configuration][]float64

func observe(runs []model.Run) observed {
	o := observed{}
	for i := range runs {
		if r := &runs[i]; r.Outcome != model.Failed {
			o[r.Configuration] = append(o[r.Configuration], r.RuntimeSeconds)
		}
	}
	for _, seconds := range o {
		slices.Sort(seconds)
	}
	return o
}

// keepsUp reports whether one size has repeatedly run about as fast as another usually does. A size with a single run needs no repeat.
func (o observed) keepsUp(size, other model.Configuration) bool {
	own, others := o[size], o[other]
	if len(own) == 0 || len(others) == 0 {
		return false
	}
	const oddExits = 20 // one run in so many may be quick for another reason
	quick := min((len(own)+oddExits-1)/oddExits, len(own)-1)
	return own[quick] <= aboutAsFast*others[len(others)/2]
}
