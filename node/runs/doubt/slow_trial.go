package doubt

import (
	"fmt"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// MaxColdStart is how many times as long as its repeat a first trial may take, because it finds nothing in memory.
const MaxColdStart = params.MaxColdSlowdown

// OfFirstTrial judges a trial that does not count, because it was slower than the runs that do. If it was the job's first, and a
// repeat was far faster, the repeat may have found most of its work done. The runtimes cannot show which of the two production will have.
func OfFirstTrial(slow *model.Run, counted []model.Run) []Doubt {
	var repeat *model.Run
	for i := range counted {
		r := &counted[i]
		if r.Outcome == model.OK && r.Trial && r.Start.Before(slow.Start) {
			return nil
		}
		isRepeat := r.Outcome == model.OK && r.Trial && r.Configuration == slow.Configuration && r.Workload.InputBytes == slow.Workload.InputBytes
		if isRepeat && (repeat == nil || r.RuntimeSeconds > repeat.RuntimeSeconds) {
			repeat = r
		}
	}
	hasOtherCause := slow.Outcome != model.OK || slow.Doubts.Has(model.DoubtBusyMachine)
	if repeat == nil || hasOtherCause || slow.RuntimeSeconds <= MaxColdStart*repeat.RuntimeSeconds {
		return nil
	}
	finding := fmt.Sprintf("the first trial, on %s, took %.1f times as long as its repeat", slow.Configuration, slow.RuntimeSeconds/repeat.RuntimeSeconds)
	return []Doubt{{Kind: FirstTrial, Finding: finding}}
}

// minCurveSizes is the number of sizes from which a curve outweighs one trial that contradicts it.
const minCurveSizes = 3

// OfSlowTrial judges a trial that does not count, because it was implausibly slow beside the runs that do. It may
// instead be the only one that did the job's work, since a crash confirms itself when it is repeated. The trial is
// taken for a hang only if its own size has another run, or if a curve of several sizes reaches beyond it.
func OfSlowTrial(slow *model.Run, counted []model.Run) []Doubt {
	var fastest *model.Run
	sizes, hasLargerSize := map[model.Configuration]bool{}, false
	for i, r := range counted {
		if r.Outcome != model.OK {
			continue
		}
		sizes[r.Configuration] = true
		hasLargerSize = hasLargerSize || r.Configuration.MachineType == slow.Configuration.MachineType && r.Configuration.ScaleOut > slow.Configuration.ScaleOut
		if fastest == nil || r.RuntimeSeconds < fastest.RuntimeSeconds {
			fastest = &counted[i]
		}
	}
	if isHang := sizes[slow.Configuration] || hasLargerSize && len(sizes) >= minCurveSizes; isHang || fastest == nil {
		return nil
	}
	finding := fmt.Sprintf("a trial contradicts the others: %s took %.1f times as long as %s", slow.Configuration, slow.RuntimeSeconds/fastest.RuntimeSeconds, fastest.Configuration)
	return []Doubt{{Kind: SlowTrial, Finding: finding, Provisional: true}}
}
