package slurm

import (
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// Grant returns what Slurm allocates for a size with a request for memory, on the fewest nodes. That can be more than
// the job asks for: Slurm adds CPUs to stay within MaxMemPerCPU, and hands out whole cores or whole nodes.
func (l Layout) Grant(size int, memory Memory, node catalog.Partition, a Allowance) Grant {
	g := Grant{Nodes: l.FewestNodes(size), CPUs: size * max(l.CPUs, 1), GPUs: size * l.GPUs}
	if l.SiteChoosesCPUs {
		g.CPUs = max(g.CPUs, g.GPUs*a.DefaultCPUsPerGPU)
	}
	needed := ceilDiv(memory.MiB, a.MaxMiBPerCPU)
	switch {
	case memory.Per == PerCPU && needed > 1:
		g.CPUs *= needed
		memory.MiB = ceilDiv(memory.MiB, needed)
	case memory.Per == PerNode:
		g.CPUs = max(g.CPUs, g.Nodes*needed)
	}
	threads := max(node.Threads, 1)
	g.CPUs = ceilDiv(g.CPUs, threads) * threads
	if fillsNodes := l.CPUs == node.VCPUs && l.CPUs > 0; fillsNodes {
		g.CPUs = g.Nodes * node.VCPUs
	}
	if l.HoldsNodes && node.VCPUs > 0 {
		g.CPUs, g.GPUs = g.Nodes*node.VCPUs, g.Nodes*node.GPUs
	}
	switch memory.Per {
	case PerCPU:
		g.MiB = memory.MiB * g.CPUs
	case PerGPU:
		g.MiB = memory.MiB * g.GPUs
	default:
		g.MiB = memory.MiB * g.Nodes
	}
	return g
}
