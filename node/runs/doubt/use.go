package doubt

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// Idle cores are evidence, and busy ones are not, because ranks that wait for each other spin.

// minWorkSeconds is the runtime from which a job's use of its cores is believed. A failure that a pipe hides is equally quick, and
// equally idle, on every size.
const minWorkSeconds = 10

// FixedBusyCores returns the number of cores that a job has kept busy on every size, if that explains why its size makes no
// difference. Otherwise it returns 0. Each completed run must have done the same work, and the sizes must have doubled.
// The largest must have left cores idle, or the smallest must have used more than it was given.
func FixedBusyCores(runs []model.Run, nodeOf func(model.Configuration) model.Resources) float64 {
	var busy, cores []float64
	for i := range runs {
		r := &runs[i]
		if r.Outcome != model.OK {
			continue
		}
		if r.RuntimeSeconds < minWorkSeconds || r.BusyCores() == 0 {
			return 0
		}
		node := nodeOf(r.Configuration)
		busy = append(busy, r.BusyCoresOfOneNode(node))
		cores = append(cores, float64(r.Configuration.ScaleOut)*cmp.Or(node.VCPUs, 1))
	}
	if len(busy) == 0 || slices.Max(busy) > EqualRatio*slices.Min(busy) || !didSameWork(runs) || slices.Max(cores) < 2*slices.Min(cores) {
		return 0
	}
	most := slices.Max(busy)
	if leavesIdle, ignoresSize := most <= maxBusyShare*slices.Max(cores), most > EqualRatio*slices.Min(cores); !leavesIdle && !ignoresSize {
		return 0
	}
	return most
}

// maxContention is how many times the CPU time threads may need if they take turns at one lock, as Python's do.
const maxContention = 2

// didSameWork reports whether completed runs have needed about the same CPU time. A smaller size of a cluster has less memory,
// so less CPU time there may be a crash. Threads on one's own machine all have the same, and more of them may contend.
func didSameWork(runs []model.Run) bool {
	completed := slices.DeleteFunc(slices.Clone(runs), func(r model.Run) bool { return r.Outcome != model.OK })
	byCPU := func(a, b model.Run) int { return cmp.Compare(a.Use.CPUSeconds, b.Use.CPUSeconds) }
	least, most := slices.MinFunc(completed, byCPU), slices.MaxFunc(completed, byCPU)
	machineType, limit := most.Configuration.MachineType, EqualRatio
	if catalog.SharesMemory(machineType) && most.Configuration.ScaleOut > least.Configuration.ScaleOut {
		limit = maxContention
	}
	return most.Use.CPUSeconds <= limit*least.Use.CPUSeconds
}

// CoresFor returns the whole cores that a number of busy ones needs. A serial program's helper threads need no core of their own.
func CoresFor(busyCores float64) float64 {
	const helpers = 0.2
	return math.Ceil(busyCores - helpers)
}

// Explain replaces the doubts about a curve's shape by their cause, if the runs have measured one. Either cause leaves the answer
// standing, and holds the runs for approval: peers would take a forgotten option or a busy machine for the program's scaling.
// work may be nil. A size that is far too fast remains in doubt.
func Explain(doubts []Doubt, work *Work, fixedBusyCores float64) []Doubt {
	wasBusy := slices.ContainsFunc(doubts, func(d Doubt) bool { return d.Reason() == model.DoubtBusyMachine })
	if !wasBusy && fixedBusyCores == 0 || work != nil && len(work.Suspects) > 0 {
		return doubts
	}
	doubts = slices.DeleteFunc(doubts, func(d Doubt) bool { return d.Kind.IsAboutShape() })
	if fixedBusyCores == 0 {
		return doubts
	}
	finding := fmt.Sprintf("the job kept at most %.1f cores busy on every size, so more do not help", fixedBusyCores)
	return append(doubts, Doubt{Kind: SameCores, Finding: finding})
}
