// Package machine describes the part of this machine that the process may use.
package machine

import (
	"runtime"
	"sync"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/pbnjay/memory"
)

// Machine is that part.
type Machine struct {
	// CPUs counts those in the process's affinity mask.
	CPUs int
	// Cores is the number of threads that can run at once at full speed: the CPUs, or fewer under a cgroup's quota.
	Cores int
	// MemoryBytes is the physical memory, or the cgroup's limit if that is lower.
	MemoryBytes uint64
}

// This returns the machine as it was at the first call.
var This = sync.OnceValue(func() Machine {
	m := Machine{CPUs: runtime.NumCPU(), MemoryBytes: memory.TotalMemory()}
	// A part of a core would slow down every trial that used it.
	m.Cores = max(int(min(float64(m.CPUs), quota())), 1)
	if limit, err := memlimit.FromCgroup(); err == nil {
		m.MemoryBytes = min(m.MemoryBytes, limit)
	}
	return m
})
