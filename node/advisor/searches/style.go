package searches

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// StyleOf returns the style by which a search chooses its trials. A program of no known framework whose sizes count
// ranks or cores is searched as one of MPI is, from a small size. Its records are still judged by the framework's style.
func StyleOf(framework model.Framework, settings *karasuv1.SearchSettings) model.Style {
	if framework.Known() {
		return framework.Style
	}
	countsRanks := func(machineType string) bool {
		return CountsRanks(settings.GetWorkload().GetInfrastructure(), machineType)
	}
	hasRanks := func(c *karasuv1.Configuration) bool { return countsRanks(c.GetMachineType()) }
	listsRanks := slices.ContainsFunc(settings.GetMachineTypes(), countsRanks) || slices.ContainsFunc(settings.GetConfigurations(), hasRanks)
	if listsRanks {
		return model.ComputeBound
	}
	return framework.Style
}

// CountsRanks reports whether the sizes of a machine type count a program's ranks or threads, and not machines.
func CountsRanks(infrastructure, machineType string) bool {
	if catalog.IsStandIn(infrastructure, machineType) {
		return machineType == "rank" || machineType == "core"
	}
	part, isPart := catalog.ParsePart(machineType)
	return isPart && part.GPUs == 0
}
