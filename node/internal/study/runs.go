package study

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
)

// Runs returns those of a job's runs that form its curve. A study usually times a short benchmark, so once
// it has a completed trial, production runs are omitted. Other runs may be imported measurements of the
// same study, and count on the sizes that have no completed trial.
func Runs(all []model.Run) []model.Run {
	hasTrial := map[model.Configuration]bool{}
	for i := range all {
		if r := &all[i]; r.Trial && r.Outcome == model.OK {
			hasTrial[r.Configuration] = true
		}
	}
	if len(hasTrial) == 0 {
		return all
	}
	return slices.DeleteFunc(slices.Clone(all), func(r model.Run) bool {
		return !r.Trial && (hasTrial[r.Configuration] || job.IsProduction(r.Origin))
	})
}
