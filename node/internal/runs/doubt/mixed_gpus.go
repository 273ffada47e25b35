package doubt

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// WithMixedGPUs puts a doubt before the others if the runs have several models of GPU on one machine type, since
// every answer would take their difference for noise or for scaling. If the runs already state that doubt, it keeps
// its ID, and so its approval.
func WithMixedGPUs(doubts []Doubt, runs []model.Run) []Doubt {
	finding := FindMixedGPUs(runs)
	if finding == "" {
		return doubts
	}
	mixed := Doubt{Kind: MixedGPUs}
	if at := slices.IndexFunc(doubts, func(d Doubt) bool { return d.Reason() == ReasonMixedGPUs }); at >= 0 {
		mixed, doubts = doubts[at], slices.Concat(doubts[:at], doubts[at+1:])
	}
	mixed.Finding = finding
	return append([]Doubt{mixed}, doubts...)
}

// FindMixedGPUs describes the first run that mixes models, or returns "".
func FindMixedGPUs(runs []model.Run) string {
	const shortID = 8 // as in the lists of runs
	firstModel := map[string]string{}
	for i := range runs {
		r := &runs[i]
		if r.GPUModel == "" {
			continue
		}
		if strings.Contains(r.GPUModel, "+") {
			return fmt.Sprintf("they mix several models of GPU: the run %s had %s at once", r.ID()[:shortID], r.GPUModel)
		}
		// A node and its parts have the same GPUs, and stand-ins such as gpu and node do not differ in them either.
		hardware := catalog.NodeOf(r.Configuration.MachineType)
		if catalog.IsUnit(hardware) && r.Workload.Infrastructure == model.Unlabelled {
			hardware = ""
		}
		if firstModel[hardware] = cmp.Or(firstModel[hardware], r.GPUModel); firstModel[hardware] != r.GPUModel {
			return fmt.Sprintf("they mix several models of GPU, such as %s and %s, without a machine type for each", firstModel[hardware], r.GPUModel)
		}
	}
	return ""
}
