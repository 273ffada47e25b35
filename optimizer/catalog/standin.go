package catalog

import (
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/gpu"
)

// standIns are the machine types of a table that only says what it counts, as in 8xcore.
var standIns = []string{"node", "worker", "gpu", "core", "rank", "unit"}

// standInMemoryGiB is so large that no size is ruled out for memory that is unknown.
const standInMemoryGiB = 1024

// otherGPU begins the stand-in for a model of GPU that has no specification.
const otherGPU = "other-"

// IsStandIn reports whether a machine type only names the unit of a size, or one GPU of some model. Such a type exists only
// under the infrastructure [model.Unlabelled]. It has no price, and nominal resources that serve to compare its own sizes.
func IsStandIn(infrastructure, name string) bool {
	return infrastructure == model.Unlabelled && (IsUnit(name) || ModelOfStandIn(name) != "")
}

// IsUnit reports whether a name is that of a stand-in for a unit, such as core. Unlike the name of a GPU, it is
// hardly ever that of a real machine type.
func IsUnit(name string) bool { return slices.Contains(standIns, name) }

// IsStandInForGPU reports whether a machine type is the stand-in for one model of GPU, such as a100, and not for a unit.
func IsStandInForGPU(infrastructure, name string) bool {
	return IsStandIn(infrastructure, name) && !IsUnit(name)
}

// StandInForGPU returns the stand-in for one GPU in any spelling, such as t4 or other-a100-1g-5gb.
func StandInForGPU(spelling string) string {
	name := gpu.Parse(spelling)
	if _, isKnown := gpu.Lookup(name); isKnown {
		return name
	}
	return otherGPU + name
}

// ModelOfStandIn reverses [StandInForGPU], and returns "" for any other name.
func ModelOfStandIn(name string) string {
	if _, isKnown := gpu.Lookup(name); isKnown {
		return name
	}
	if other, isOther := strings.CutPrefix(name, otherGPU); isOther {
		return other
	}
	return ""
}

func standIn(name string) MachineType {
	m := MachineType{Cloud: model.Unlabelled, Name: name, Resources: model.Resources{VCPUs: 1, MemoryGiB: standInMemoryGiB}, Source: "stand-in"}
	if m.GPUModel = ModelOfStandIn(name); m.GPUModel != "" {
		m.GPUs, m.Accelerators, m.Accelerated = 1, 1, true
	}
	return m
}
