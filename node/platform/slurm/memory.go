package slurm

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// MemoryScope is what an amount of memory is granted for.
type MemoryScope string

// The scopes.
const (
	PerNode MemoryScope = "node"
	PerCPU  MemoryScope = "cpu"
	PerGPU  MemoryScope = "gpu"
)

// Option returns the name of the option that asks for such memory.
func (s MemoryScope) Option() string {
	switch s {
	case PerCPU:
		return "mem-per-cpu"
	case PerGPU:
		return "mem-per-gpu"
	}
	return "mem"
}

// Memory is a request for memory. The zero value is none, and 0 MiB in a scope are all of a node. It can be stored as JSON.
type Memory struct {
	Per MemoryScope
	MiB int
	// IsTyped is true for an option on the command line.
	IsTyped bool `json:",omitempty"`
}

// Value returns the amount as an option has it. Without a suffix, the unit would depend on the site.
func (m Memory) Value() string { return strconv.Itoa(m.MiB) + "M" }

// String returns the option as --NAME=VALUE.
func (m Memory) String() string { return "--" + m.Per.Option() + "=" + m.Value() }

// Memory returns the request that takes effect. Each of the three options replaces the others.
func (c *Command) Memory() Memory {
	for i, o := range slices.Backward(slices.Concat(c.inherited, c.typed)) {
		for _, scope := range []MemoryScope{PerNode, PerCPU, PerGPU} {
			if o.name == scope.Option() {
				return Memory{Per: scope, MiB: parseMiB(o.value), IsTyped: i >= len(c.inherited)}
			}
		}
	}
	return Memory{}
}

// WithMemory returns the command with another amount of memory.
func (c *Command) WithMemory(m Memory) *Command { return c.with(m.Per.Option(), m.Value()) }

// MemoryWithinCPUs returns the most memory that the job can have on a number of nodes before Slurm adds CPUs to stay
// within MaxMemPerCPU, and whether that is less than it asks for.
func (c *Command) MemoryWithinCPUs(nodes int, a Allowance) (_ Memory, isLess bool) {
	own, r := cmp.Or(c.Memory(), a.DefaultMemory), c.request()
	most := Memory{Per: own.Per}
	switch own.Per {
	case PerCPU:
		most.MiB = a.MaxMiBPerCPU
	case PerNode:
		most.MiB = a.MaxMiBPerCPU * r.cpusPerTask * max(r.tasks/nodes, 1)
	}
	return most, most.MiB > 0 && most.MiB < own.MiB
}

var memoryAmount = lazyregexp.New(`^(\d{1,9})(?:([KMGT])B?)?$`)

// parseMiB returns 0 for a value that Slurm rejects.
func parseMiB(text string) int {
	m := memoryAmount.FindStringSubmatch(strings.ToUpper(text))
	if m == nil {
		return 0
	}
	factors := map[string]float64{"K": 1.0 / 1024, "": 1, "M": 1, "G": 1024, "T": 1024 * 1024}
	return int(math.Ceil(float64(positive(m[1])) * factors[m[2]]))
}
