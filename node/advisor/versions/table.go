package versions

import (
	"cmp"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// typicalRuns returns the median completed run of each size, from the smallest size.
func typicalRuns(runs []model.Run) (typical []model.Run) {
	for _, onSize := range bySize(slices.DeleteFunc(slices.Clone(runs), func(r model.Run) bool { return r.Outcome != model.OK })) {
		slices.SortFunc(onSize, func(a, b model.Run) int { return cmp.Compare(a.RuntimeSeconds, b.RuntimeSeconds) })
		typical = append(typical, onSize[len(onSize)/2])
	}
	slices.SortFunc(typical, func(a, b model.Run) int {
		return cmp.Or(a.Configuration.ScaleOut-b.Configuration.ScaleOut, cmp.Compare(a.Configuration.MachineType, b.Configuration.MachineType))
	})
	return typical
}

// rowsPerSize returns the fewest and the most rows that a size has.
func rowsPerSize(table []model.Run) (fewest, most int) {
	fewest = len(table)
	for _, onSize := range bySize(table) {
		fewest, most = min(fewest, len(onSize)), max(most, len(onSize))
	}
	return fewest, most
}

// IsCurve reports whether a table is a benchmark of several sizes. A history of production has most runs on one size,
// and its changes are followed over time.
func IsCurve(table []model.Run) bool {
	_, most := rowsPerSize(table)
	return len(typicalRuns(table)) >= history.CurveSizes && 2*most < len(table)
}

// CanReplace reports whether the rows of a table are figures for their sizes, rather than further runs of a history.
func CanReplace(table []model.Run) bool {
	fewest, most := rowsPerSize(table)
	if slices.ContainsFunc(table, func(r model.Run) bool { return !r.Start.IsZero() }) {
		return IsCurve(table) && fewest == most
	}
	return most == 1 || 2*most <= len(table)
}

// IsSameSetup reports whether two runs have the same size, and state no other input or arguments.
func IsSameSetup(a, b *model.Run) bool {
	return a.Configuration == b.Configuration && history.MayBeSame(a.Workload, b.Workload, params.SameInput)
}

// Contradiction returns a clause on how a table that is a curve disagrees with a job's other runs, or "" if it does not.
func Contradiction(table, others []model.Run) string {
	// Runs with another input, other arguments or another GPU on their machine type state their difference, and stay beside the table.
	differs := func(r model.Run) bool {
		hasOtherGPU := func(row model.Run) bool {
			namesBoth := row.GPUModel != "" && r.GPUModel != ""
			return namesBoth && row.GPUModel != r.GPUModel && row.Configuration.MachineType == r.Configuration.MachineType
		}
		return !history.MayBeSame(r.Workload, table[0].Workload, params.SameInput) || slices.ContainsFunc(table, hasOtherGPU)
	}
	if !IsCurve(table) || slices.ContainsFunc(table, differs) {
		return ""
	}
	allowed := leeway{factor: history.SameWorkFactor}
	if isRounded(table) || isRounded(others) {
		allowed.seconds = 1
	}
	compared := compare(slices.DeleteFunc(slices.Clone(others), differs), typicalRuns(table), allowed)
	if shown, found := compared.change(trusted); found {
		return shown.String()
	}
	// A change in scaling hardly shows on the small sizes, so they must not outvote the two largest.
	if n := len(compared.pairs); n >= 2 {
		if largest := compared.pairs[n-1]; largest.disagrees() && largest.difference == compared.pairs[n-2].difference {
			return largest.String()
		}
	}
	return ""
}

func isRounded(runs []model.Run) bool {
	return !slices.ContainsFunc(runs, func(r model.Run) bool { return r.RuntimeSeconds != math.Round(r.RuntimeSeconds) })
}
