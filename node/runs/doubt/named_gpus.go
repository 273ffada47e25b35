package doubt

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/gpu"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// NamedGPUs has the model of GPU that a job's runs state for each of their machine types, or else the one in its name.
// It lets a comparison be checked if the catalog has no models. That is too weak a source for advice or for a record.
type NamedGPUs map[string]string

// NamedGPUsOf returns those of a workload's runs.
func NamedGPUsOf(runs []model.Run) NamedGPUs {
	named := NamedGPUs{}
	for i := range runs {
		machineType := runs[i].Configuration.MachineType
		named[machineType] = cmp.Or(named[machineType], runs[i].GPUModel)
	}
	for machineType, stated := range named {
		if stated == "" {
			named[machineType] = modelInName(catalog.NodeOf(machineType))
		}
	}
	return named
}

// modelInName returns the known model that a name is, or that one of its words is, as in dgx-a100. Otherwise it returns "".
func modelInName(name string) string {
	if gpu.IsKnown(name) {
		return gpu.Parse(name)
	}
	words := strings.FieldsFunc(name, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	if words = slices.DeleteFunc(words, func(word string) bool { return !gpu.IsKnown(word) }); len(words) != 1 || gpu.IsSlice(name) {
		return ""
	}
	return gpu.Parse(words[0])
}

// ModelOf returns the catalog's model of a machine type, or else the named one. It is "" for a machine without GPUs.
func (n NamedGPUs) ModelOf(machineType string, listed model.Resources) string {
	if listed.Accelerators == 0 {
		return listed.GPUModel
	}
	return cmp.Or(listed.GPUModel, n[machineType])
}

// Complete returns a copy of some points with their models. They must have the names of the job's own machine types.
func (n NamedGPUs) Complete(points []model.Point) []model.Point {
	points = slices.Clone(points)
	for i := range points {
		p := &points[i]
		p.Resources.GPUModel = n.ModelOf(p.Configuration.MachineType, p.Resources)
	}
	return points
}
