package model

import (
	"cmp"

	"github.com/karasu-project/karasu/model/gpu"
)

// vcpusPerAccelerator is typical of GPU servers. It aligns a node whose accelerators are counted with one whose are not.
const vcpusPerAccelerator = 12

// WorkingCores measures how much of a job a node can do at once, in vCPUs; 0 is unknown. Accelerators do the work of a
// node that has them, so their number replaces its vCPUs: one GPU counts the same on a small host and on a large one.
//
// Whatever compares the sizes of configurations uses this. What is billed or divided among tasks uses VCPUs.
func (r Resources) WorkingCores() float64 {
	return cmp.Or(vcpusPerAccelerator*float64(r.Accelerators), r.VCPUs)
}

// GPU returns the specification of a node's GPUs, if their model is in the built-in table.
func (r Resources) GPU() (_ gpu.Spec, isKnown bool) {
	if !r.Accelerated || r.GPUModel == "" {
		return gpu.Spec{}, false
	}
	return gpu.Lookup(r.GPUModel)
}

// GPUMemoryGiB returns the memory of all of a node's GPUs, or 0 if it is unknown.
func (r Resources) GPUMemoryGiB() float64 {
	spec, _ := r.GPU()
	return float64(max(r.Accelerators, 1)) * spec.MemoryGiB
}
