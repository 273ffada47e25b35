// Package cluster describes what a job can run on: configurations, their machines and prices, and
// the platforms that provide them. It knows no job.
package cluster

import (
	"cmp"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

// InExecutors reports whether a configuration counts executors rather than machines.
func InExecutors(c model.Configuration) bool {
	_, shape := model.ParseExecutorShape(c.MachineType)
	return shape
}

// Smaller reports whether a has fewer nodes of b's machine type.
func Smaller(a, b model.Configuration) bool {
	return a.MachineType == b.MachineType && a.ScaleOut < b.ScaleOut
}

// Resized returns a configuration of the same machine type with another number of nodes.
func Resized(c model.Configuration, nodes int) model.Configuration {
	return model.Configuration{MachineType: c.MachineType, ScaleOut: min(max(nodes, 1), model.MaxScaleOut)}
}

// BySize orders configurations by their number of nodes, then by name.
func BySize(a, b model.Configuration) int {
	return cmp.Or(a.ScaleOut-b.ScaleOut, cmp.Compare(a.MachineType, b.MachineType))
}

// Distinct merges lists of configurations, ordered [BySize].
func Distinct(lists ...[]model.Configuration) []model.Configuration {
	return slices.Compact(slices.SortedFunc(slices.Values(slices.Concat(lists...)), BySize))
}

// armTypes matches the names of Arm machines on AWS, Google Cloud and Azure.
var armTypes = lazyregexp.New(`^(?:a1\.|[a-z]+\d+g[a-z-]*\.|(?:t2a|c4a|n4a|a4x)-|Standard_[A-Z]+[\d-]+[a-z]*p[a-z]*_)`)

// OtherArchitecture reports whether one configuration's CPU cannot run the native code of the other's.
func OtherArchitecture(a, b model.Configuration) bool {
	return a.MachineType != b.MachineType && armTypes.MatchString(a.MachineType) != armTypes.MatchString(b.MachineType)
}
