package history

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// MixedGPUsRemedy has sentences on how to correct the runs that [FindMixedGPUs] describes.
const MixedGPUsRemedy = "To keep the models apart, import the job's runs again. Any table but a dump of sacct must have all of them, and needs --replace. " +
	"A partition in the catalog first needs a machine type for each model, which karasu catalog slurm adds. " +
	"Remove a run on several models at once with karasu runs delete --id ID."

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
