package sharing

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// hasKnownUnit reports whether all of a workload's sizes count cores, ranks or GPUs, so that its hours need no machine type.
func (s *Service) hasKnownUnit(ctx context.Context, w model.Workload) bool {
	_, runs, err := s.runsOf(ctx, w)
	countsOther := func(r model.Run) bool {
		name := r.Configuration.MachineType
		return name != "core" && name != "rank" && name != "gpu" && catalog.IsUnit(name)
	}
	return err == nil && !slices.ContainsFunc(runs, countsOther)
}
